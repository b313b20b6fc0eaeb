package httpapi

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/server"
)

// renameHint returns the hint for a write that was refused at rev, or "" if this node does not reach rev in time.
func (req *request) renameHint(list string, rev uint64) string {
	r, err := req.view(server.ReadOptions{Level: server.Stale, MinRev: rev})
	if err != nil {
		return ""
	}
	defer r.Close()
	return problem.RenameHint(r.View, list)
}

// fail answers with an error: a problem under /v1, one line of text elsewhere.
func (req *request) fail(err error) {
	f := problem.From(err)
	write := !isGetOrHead(req.r)
	if write {
		copied := *f
		f = &copied
		if isSignedOut(err) { // the same sentence, whether this node or Apply has noticed
			f.Detail = problem.Refusal(fsm.SignedOut).Detail
		}
		if req.applied {
			f.MarkApplied()
		}
		f.AlignWithOutcome()
	}

	if f.Code == api.CodeInternal {
		req.s.log.Error("request failed", "method", req.r.Method, "route", req.route, "err", f.Cause)
		f.Detail = "something went wrong in the node: see its log"
	}
	if req.started() {
		return // the status was sent already
	}

	if f.Code == api.CodeNoLeader && slices.Contains(req.query.known, "consistency") {
		copied := *f
		f = &copied
		f.Detail += ", or read at consistency=stale"
	}
	if f.Code == api.CodeSignedOut && req.sentPassword() {
		copied := *f
		f = &copied
		f.Detail = needsToken
		req.logPassword()
	}

	status := api.Statuses[f.Code]
	h := req.w.Header()
	if status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable {
		h["Retry-After"] = []string{retryAfter}
		if f.After > 0 {
			h["Retry-After"] = []string{strconv.FormatInt(int64(f.After/time.Second)+1, 10)}
		}
	}
	if status == http.StatusUnauthorized && req.needsChallenge() {
		h["Www-Authenticate"] = []string{`Basic realm="todod"`}
	}
	if f.Allow != "" {
		h["Allow"] = []string{f.Allow}
	}

	if !isV1(req.r.URL.Path) {
		req.send(status, textPlain, []byte(oneLine(f.Detail)))
		return
	}

	p := api.Problem{Type: "about:blank", Title: http.StatusText(status), Status: status,
		Detail: f.Detail, Code: string(f.Code), Leader: f.Leader, Reason: f.Reason, Field: f.Field, Command: f.Command}
	if write {
		p.Outcome = f.Outcome.String()
	}
	if f.Current != nil && f.Current.Entry.ID != 0 {
		e := wire.Entry(f.Epoch, f.Current.List, &f.Current.Entry)
		p.Current = &e
	}
	p.Import = f.Report
	req.sendJSON(status, problemJSON, p)
}

// needsChallenge reports whether a 401 has the Basic challenge. A browser would show its own password box, so a request
// with Sec-Fetch-Mode gets none. Thunderbird sends that header too, and sends its password only after a challenge. So
// the CalDAV methods that a browser's page does not use always get one.
func (req *request) needsChallenge() bool {
	if req.r.Header["Sec-Fetch-Mode"] == nil {
		return true
	}
	if isGetOrHead(req.r) {
		return false
	}
	return slices.ContainsFunc(davRoutes, func(r route) bool { return r.path == req.route && r.method == req.r.Method })
}

// isV1 reports whether a path is under /v1, where errors are RFC 9457 problems.
func isV1(path string) bool { return path == "/v1" || strings.HasPrefix(path, "/v1/") }

// oneLine replaces line breaks with spaces.
func oneLine(s string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || r == '\r' {
			return ' '
		}
		return r
	}, s)
}
