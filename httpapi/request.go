package httpapi

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/strict"
	"todod/server"
)

// Header values that never change. Sharing them saves an allocation each.
var (
	applicationJSON = []string{"application/json"}
	problemJSON     = []string{"application/problem+json"}
	textPlain       = []string{"text/plain; charset=utf-8"}
	textHTML        = []string{"text/html; charset=utf-8"}
	octets          = []string{"application/octet-stream"}
	eventStream     = []string{"text/event-stream; charset=utf-8"}
	noReferrer      = []string{"no-referrer"}
	noCache         = []string{"no-cache"} // clients revalidate each time, because a read promises freshness
	noStore         = []string{"no-store"}
	privateNoStore  = []string{"private, no-store"}
	noSniff         = []string{"nosniff"}
	isTrue          = []string{"true"}
	isNo            = []string{"no"}
	connectionClose = []string{"close"}
)

// isGetOrHead reports whether the method of a request is GET or HEAD.
func isGetOrHead(r *http.Request) bool {
	return r.Method == http.MethodGet || r.Method == http.MethodHead
}

// request is one HTTP request with its answer.
type request struct {
	s             *Server
	r             *http.Request
	w             recorder
	route         string
	vars          vars
	list          string // the list in the path, in its stored form
	id            uint64 // the entry in the path
	key           string // the key in the path, in place of id
	principal     string // identifies the caller; see server.ReadOptions
	hasPageToken  bool   // it has a page token
	lookupErr     error  // why its page token could be neither confirmed nor refuted
	isAdmin       bool   // the principal is an admin; known for routes that need a person
	personID      string // ID of the caller, on routes for a person or above
	requiredRight right  // the right that its route requires
	staleOK       bool   // the replica has every write from before the request, or the request decides no write
	query         query
	abort         bool                                                        // truncated response: abort the connection
	chooseOps     func(context.Context, *server.Reading, *todo.Command) error // sets the operations of a bulk change; nil for other requests

	bulkByID         bool        // the filter of its bulk change is id=N, so it moves a series as a patch does
	upload           io.ReaderAt // the file of an attachment; nil for other requests
	drainAfterAnswer bool        // the client may still be sending the body of a refused request
	applied          bool        // its command took effect, even if the request fails after that
	headerValues     []string    // backs the headers of the answer
	headerArray      [6]string   // backs headerValues
}

// setHeader sets a header of the answer. All values share one slice, which saves an allocation each.
func (req *request) setHeader(name, value string) {
	if req.headerValues == nil {
		req.headerValues = req.headerArray[:0]
	}
	at := len(req.headerValues)
	req.headerValues = append(req.headerValues, value)
	req.w.Header()[name] = req.headerValues[at : at+1 : at+1]
}

func (req *request) headerSent() bool { return req.w.status != 0 }

func (req *request) control() *http.ResponseController {
	return http.NewResponseController(req.w.ResponseWriter)
}

// readPath validates the variables of the URL path, and sets req.list and req.key or req.id as far as the path has them.
// For example, /v1/lists/bob/entries/7 gives the list "bob" and the ID 7.
func (req *request) readPath(res *resource) (err error) {
	if res.hasList {
		name, err := url.PathUnescape(req.vars.list)
		if err != nil {
			return &todo.Invalid{Field: "list", Reason: "must be escaped as in a URL"}
		}
		if owner, given := req.query.lookup("owner"); given { // ?owner=alice means her list of that name
			name = todo.WithOwner(owner, name)
		}
		if req.list, err = req.listName(name); err != nil {
			return err
		}
	}

	if res.path == keyPath || res.path == valuePath { // in these two routes, the variable id holds a key
		req.key, err = parseKey(req.vars.id)
		return err
	}

	// The web page gives a to-do a negative ID until the server has stored it. Such an ID is not parsed.
	provisional := strings.HasPrefix(req.vars.id, "-") && strings.HasPrefix(res.path, "/list/")
	if res.hasEntry && !provisional {
		if req.id, err = strict.Number(req.vars.id); err != nil {
			reason := err.Error()
			if res.path == "/v1/lists/{list}/entries/{id}" {
				reason += ": for a key of your own, use " + keyPath
			}
			return &todo.Invalid{Field: "id", Reason: reason}
		}
	}
	return nil
}

// listName validates a list name. A signed-in caller refers to another person's list as OWNER/NAME.
func (req *request) listName(text string) (string, error) {
	owner, name := todo.CutOwner(text)
	if owner == "" || req.principal == "" {
		return todo.ListName(text)
	}
	owner, err := todo.PersonName(owner)
	if err != nil {
		return "", &todo.Invalid{Field: "owner", Reason: err.(*todo.Invalid).Reason}
	}
	name, err = todo.ListName(name)
	return todo.WithOwner(owner, name), err
}

// timeoutContext returns a context that ends after timeLimit.
func (req *request) timeoutContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(req.r.Context(), req.timeLimit())
}

// prefers reports whether the header Prefer has a preference without a value.
func (req *request) prefers(name string) bool {
	for _, value := range req.r.Header["Prefer"] {
		for pref := range strings.SplitSeq(value, ",") {
			if strings.EqualFold(trim(pref), name) {
				return true
			}
		}
	}
	return false
}

// timeLimit returns the time that the request may take: the node's limit, or less if the client sent Prefer: wait=N (RFC 7240,
// section 4.3).
func (req *request) timeLimit() time.Duration {
	limit := req.s.cfg.RequestTimeout
	if wait := preferredTime(req.r.Header["Prefer"], "wait"); wait > 0 && wait < limit {
		limit = wait
	}
	return limit
}

// preferredTime returns the duration of the first preference named want in the Prefer headers. For "wait", the header
// "list-ids, wait=2" gives 2 s. It returns 0 if the preference is absent or unreadable, which RFC 7240 says to ignore.
func preferredTime(headers []string, want string) time.Duration {
	for _, value := range headers {
		for pref := range strings.SplitSeq(value, ",") {
			name, argument, _ := strings.Cut(pref, "=")
			if !strings.EqualFold(trim(name), want) {
				continue
			}
			argument, _, _ = strings.Cut(argument, ";") // drops the parameters of the preference
			seconds, err := strconv.ParseUint(strings.Trim(argument, " \t\""), 10, 16)
			if err != nil {
				return 0
			}
			return time.Duration(seconds) * time.Second
		}
	}
	return 0
}

// send answers with a complete body, compressed if that helps.
func (req *request) send(status int, contentType []string, body []byte) error {
	if len(body) >= minGzip {
		buf := req.s.buffer()
		defer req.s.release(buf)
		body = req.compress(buf, contentType, body)
	}
	return req.sendBytes(status, contentType, body)
}

// sendBytes answers with exactly these bytes.
func (req *request) sendBytes(status int, contentType []string, body []byte) error {
	h := req.w.Header()
	h["Content-Type"] = contentType
	h["X-Content-Type-Options"] = noSniff
	req.setHeader("Content-Length", strconv.Itoa(len(body)))
	if _, ok := h["Cache-Control"]; !ok {
		h["Cache-Control"] = noCache
	}
	req.w.WriteHeader(status)
	_, _ = req.w.Write(body) // an error means that the client is gone
	return nil
}

// sendStatus answers without a body.
func (req *request) sendStatus(status int) error {
	req.w.WriteHeader(status)
	return nil
}

// sendPiece sends the next part of an answer.
func (req *request) sendPiece(contentType []string, b []byte) error {
	if !req.headerSent() {
		req.w.Header()["Content-Type"] = contentType
		req.w.Header()["X-Content-Type-Options"] = noSniff
		req.w.Header()["Cache-Control"] = noCache
	}
	_, err := req.w.Write(b)
	return err
}

// plainOK is the plain-text body of a successful response.
var plainOK = []byte("OK")
