// Package problem has errors in the form in which clients see them, and the table of refusals. Package httpapi sends them.
package problem

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server/nodeerr"
)

// Error is an error in the form in which the client sees it.
type Error struct {
	Code    api.Code
	Outcome nodeerr.Outcome // of a write
	Leader  string
	Detail  string            // one sentence for a person
	Reason  string            // see refusals
	Field   string            // of CodeInvalid
	Command *int              // the index of the refused command of a batch
	Allow   string            // the Allow header of CodeMethod
	Current *todo.Item        // the current entry
	Epoch   uint64            // of Current
	Report  *api.ImportReport // of an interrupted import
	After   time.Duration     // when to try again
	Cause   error             // for the log only
}

func (f *Error) Error() string { return f.Detail }

// New returns an error with a code and a formatted sentence.
func New(code api.Code, format string, args ...any) *Error {
	return &Error{Code: code, Detail: fmt.Sprintf(format, args...)}
}

// SkippedRev returns the error for a rev that only lost changes can have had. advice says what to do next.
func SkippedRev(rev uint64, advice string) *Error {
	err := New(api.CodeGone, "the cluster has lost the changes up to rev %d, as when a machine is restored from an image: %s", rev, advice)
	err.Reason = api.ReasonSkippedRev
	return err
}

// KindCodes maps the errors of a node to codes.
var KindCodes = [...]api.Code{
	nodeerr.NoLeader:    api.CodeNoLeader,
	nodeerr.Overloaded:  api.CodeOverloaded,
	nodeerr.MailboxFull: api.CodeMailboxFull,
	nodeerr.Behind:      api.CodeBehind,
	nodeerr.Timeout:     api.CodeTimeout,
	nodeerr.Clock:       api.CodeClock,
	nodeerr.Conflict:    api.CodeConflict,
	nodeerr.NotFound:    api.CodeNotFound,
	nodeerr.Joining:     api.CodeJoining,
	nodeerr.DiskFull:    api.CodeStorage,
	nodeerr.Stopping:    api.CodeStopping,
	nodeerr.Invalid:     api.CodeInvalid,
	nodeerr.Internal:    api.CodeInternal,
	nodeerr.DiskStalled: api.CodeStalled,
	nodeerr.Version:     api.CodeVersion,
	nodeerr.SignedOut:   api.CodeSignedOut,
	nodeerr.Forbidden:   api.CodeForbidden,
}

// From converts any error to its client-facing form.
func From(err error) *Error {
	if f, ok := errors.AsType[*Error](err); ok {
		return f
	}
	if invalid, ok := errors.AsType[*todo.Invalid](err); ok {
		return invalidField(invalid)
	}
	nodeErr := nodeerr.As(err)
	f := &Error{Code: api.CodeInternal, Outcome: nodeErr.Outcome, Leader: nodeErr.Leader, Detail: nodeErr.Detail}
	if int(nodeErr.Kind) < len(KindCodes) && KindCodes[nodeErr.Kind] != "" {
		f.Code = KindCodes[nodeErr.Kind]
	}
	if f.Code == api.CodeInternal {
		f.Cause = err
	}
	return f
}

// invalidField returns the error for a field that is wrong in itself.
func invalidField(inv *todo.Invalid) *Error {
	f := New(api.CodeInvalid, "%s", inv.Error())
	f.Field, _, _ = strings.Cut(inv.Field, ",") // a filter adds its column
	var at int
	var name string
	if _, err := fmt.Sscanf(f.Field, "commands[%d].%s", &at, &name); err == nil {
		f.Command, f.Field = &at, name
	}
	if name, err := strconv.Unquote(f.Field); err == nil { // the sentence quotes an unknown name
		f.Field = name
	}
	return f
}

// MarkApplied records that the write took effect before the error. A sentence that asks to try again is replaced, except that of an
// import, which does go on when it is sent again.
func (f *Error) MarkApplied() {
	f.Outcome = nodeerr.Applied
	if api.Statuses[f.Code] == http.StatusServiceUnavailable && f.Report == nil {
		f.Detail = "the change was applied, but this node cannot read the result now: read it later, or at another node"
	}
}

// AlignWithOutcome makes the code consistent with the outcome of a write. 504 means that the outcome is unknown. 429 and 503 mean that
// it is known.
func (f *Error) AlignWithOutcome() {
	status := api.Statuses[f.Code]
	busy := status == http.StatusServiceUnavailable || status == http.StatusTooManyRequests
	switch {
	case f.Outcome == nodeerr.Unknown && busy:
		f.Code = api.CodeTimeout
	case f.Outcome == nodeerr.NotApplied && f.Code == api.CodeTimeout:
		f.Code = api.CodeOverloaded // time ran out before it was proposed
	}
}

// ErrTooMuch ends a request that has scanned for too long.
var ErrTooMuch = New(api.CodeOverloaded,
	"this node is searching too many entries: narrow the request to a date or a list, or try again later")

// ErrSnoozeTime refuses the end of a snooze.
var ErrSnoozeTime = &todo.Invalid{
	Field:  "until",
	Reason: fmt.Sprintf("must be in the future, and at most %d days from now", fsm.SnoozeDays),
}
