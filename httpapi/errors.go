package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/wire"
	"todod/server"
	"todod/server/nodeerr"
)

// failure is an error in the form in which the client sees it.
type failure struct {
	code    api.Code
	outcome nodeerr.Outcome // of a write
	leader  string
	detail  string            // one sentence for a person
	reason  string            // see refusalReasons
	field   string            // of CodeInvalid
	command *int              // the index of the refused command of a batch
	allow   string            // the Allow header of CodeMethod
	current *todo.Item        // the current entry
	epoch   uint64            // of current
	report  *api.ImportReport // of an interrupted import
	after   time.Duration     // when to try again
	cause   error             // for the log only
}

func (f *failure) Error() string { return f.detail }

func fail(code api.Code, format string, args ...any) *failure {
	return &failure{code: code, detail: fmt.Sprintf(format, args...)}
}

// kindCodes maps the errors of a node to codes.
var kindCodes = [...]api.Code{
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

// refusals has the code and the sentence for each refusal of a command.
var refusals = [...]struct {
	code   api.Code
	detail string
}{
	todo.NoList:             {api.CodeNotFound, "there is no list of that name"},
	todo.NoEntry:            {api.CodeNotFound, "the list has no to-do with this id"},
	todo.Precondition:       {api.CodePrecondition, "If-Match or If-None-Match does not hold: read the current state, then decide again"},
	todo.ListFull:           {api.CodeConflict, "the list is full: it has 1,000,000 to-dos"},
	todo.NoParent:           {api.CodeConflict, "the list has no to-do with the id of the parent"},
	todo.Cycle:              {api.CodeConflict, "a to-do cannot be below itself"},
	todo.TooDeep:            {api.CodeConflict, "subtasks can be at most 5 levels deep"},
	todo.Moved:              {api.CodeMoved, "the to-do is in another list now"},
	todo.UndoConflict:       {api.CodeConflict, "all of it was changed again since then, so it stays as it is"},
	todo.NameTaken:          {api.CodeConflict, "another list has or had that name: choose a new one"},
	todo.TooManyDescendants: {api.CodeConflict, "at most 999 to-dos may be below another one"},
	todo.TooMany:            {api.CodeConflict, "it would change more than 1,000 to-dos: do it in parts"},
	todo.UndoExpired:        {api.CodeGone, "that change is too old to be undone, or its to-dos were deleted permanently"},
	todo.Outdated:           {api.CodeOverloaded, "other requests kept changing the same to-dos: try again"},
	todo.NoNeighbor:         {api.CodeConflict, "the to-do that the place names is not in the list"},
	todo.NotInTrash:         {api.CodeNotFound, "the trash of the list has no to-do with this id"},
	todo.NoTrashedList:      {api.CodeNotFound, "the trash has no list of that name"},
	todo.FileTaken:          {api.CodeConflict, "another to-do of the list has that file name in CalDAV"},
	todo.UIDFixed:           {api.CodeConflict, "a to-do keeps its uid for life: copy it to get another one"},
	todo.AddressTaken:       {api.CodeConflict, "another list has that address in CalDAV"},
	todo.OrderFull:          {api.CodeConflict, "there is no room at that place: move some of the neighbouring to-dos first"},
	todo.Inconsistent:       {api.CodeConflict, "the fields do not fit together: a time needs a date, a time zone a time, and a repeat or a relative reminder a date"},
	todo.UIDTaken:           {api.CodeConflict, "another to-do of the list has that uid"},
	todo.Final:              {api.CodeConflict, "a change that shared a list, or deleted one and did more, is not undone"},
	todo.Renames:            {api.CodeConflict, "a rename is not undone: rename the list with PATCH"},
	todo.NoRev:              {api.CodeNotFound, "no change has that rev"},
	todo.TooLarge:           {api.CodeConflict, "it would change more than 2 MiB of to-dos, or search through too many: do it in parts"},
	todo.BadAssignee:        {api.CodeConflict, "the assignee must have an account and the right to write the list: check the name, or share the list first"},
	todo.BadRotation:        {api.CodeConflict, "the rotation must name different people who have an account and the right to write the list: check the names, or share the list first"},
	todo.NoRepeat:           {api.CodeConflict, "a rotation needs a repeat: give the to-do one"},
	fsm.OverQuota:           {api.CodeConflict, "the owner of the list has used up their storage quota: delete to-dos and empty the trash, or ask an admin for more"},
	fsm.TooManyGrants:       {api.CodeConflict, "you have reached the limit of 1,000 new shares, tokens and names a day: try again in a few minutes"},
	fsm.KeyReused:           {api.CodeKeyReused, "the idempotency key was used with another request: use a new one"},
	fsm.KeysFull:            {api.CodeKeysFull, "too many new idempotency keys in the last minute: try again later"},
	fsm.SessionClosed:       {api.CodeOverloaded, "the node restarted while it sent the write: try again"},
	fsm.NumberClosed:        {api.CodeTimeout, "the write arrived too late to know whether it was applied"},
	fsm.MemberKnown:         {api.CodeConflict, "the cluster already has that node or data folder"},
	fsm.TokenInvalid:        {api.CodeConflict, "the join token has ended or is used up"},
	fsm.SignedOut:           {api.CodeSignedOut, "sign in first: nobody is signed in, or the session has ended"},
	fsm.Forbidden:           {api.CodeForbidden, "you may not do that"},
	fsm.NoPerson:            {api.CodeNotFound, "there is nobody else of that name"},
	fsm.PersonKnown:         {api.CodeConflict, "somebody else has that name: choose another one"},
	fsm.LinkInvalid:         {api.CodeGone, "the link has ended or was used already: ask for a new one"},
	fsm.LastAdmin:           {api.CodeConflict, "nobody else is an admin: make somebody else an admin first"},
	fsm.PeopleFull:          {api.CodeConflict, "there are 1,000 people already"},
	fsm.NoMember:            {api.CodeNotFound, "the cluster has no such node: 'todod members' lists them"},
	fsm.NoTarget:            {api.CodeNotFound, "there is no such target: 'todo reminders' shows yours"},
	fsm.TargetsFull:         {api.CodeConflict, "you have 16 targets for reminders already: remove one first"},
	fsm.TargetBusy:          {api.CodeConflict, "the target has had five messages in this minute: try again in a minute"},
	fsm.NoLink:              {api.CodeNotFound, "you have no link or feed with that id there"},
	fsm.LinksFull:           {api.CodeConflict, "a list has at most 10 links, and a person 200: revoke one first"},
	fsm.FeedsFull:           {api.CodeConflict, "you have 10 feeds already: revoke one first"},
	fsm.NoMessage:           {api.CodeNotFound, "the message was delivered or deleted meanwhile"},
	fsm.SnoozeTime:          {api.CodeInvalid, errSnoozeTime.Error()},
	fsm.SnoozeOfDone:        {api.CodeConflict, "the to-do is done, so there is nothing to remind you of"},
	fsm.SnoozesFull:         {api.CodeConflict, "you have snoozed 100 to-dos already: end one snooze first"},
	fsm.TokensFull:          {api.CodeConflict, "you have 100 tokens already: end one first"},
	fsm.NotOwnersZone:       {api.CodeForbidden, "only the owner sets the time zone of a list: ask the owner, or give the to-do a time zone"},
	fsm.SharesFull:          {api.CodeConflict, "others share 1,000 lists with that person already"},
}

// refused returns the error for a refused write. Nothing was changed, with one exception: after NumberClosed an
// earlier copy of the command may have been applied.
func refused(res *fsm.Result, batch bool) *failure {
	if int(res.Code) >= len(refusals) || refusals[res.Code].code == "" {
		return &failure{code: api.CodeInternal, outcome: nodeerr.NotApplied, cause: fmt.Errorf("refused with code %d", res.Code)}
	}
	f := refusal(res.Code)
	if len(res.Items) > 0 {
		f.current, f.epoch = &res.Items[0], res.Epoch
	}
	if batch && res.Code < fsm.KeyReused {
		f.detail, f.command = fmt.Sprintf("commands[%d]: %s", res.At, f.detail), new(int(res.At))
	}
	if res.Code == fsm.NumberClosed {
		f.outcome = nodeerr.Unknown
	}
	return f
}

// noList returns the error for a missing list, with its new name if it was renamed.
func noList(v *fsm.View, list string) *failure {
	f := refusal(todo.NoList)
	f.detail += renameHint(v, list)
	return f
}

// renameHint returns ": it is called NAME now" if list is the former name of a list, or else "".
func renameHint(v *fsm.View, list string) string {
	now, ok := v.Renamed(list)
	if !ok {
		return ""
	}
	return fmt.Sprintf(": it is called %q now", now)
}

// renameHint returns the hint for a write that was refused at rev, or "" if this node does not reach rev in time.
func (req *request) renameHint(list string, rev uint64) string {
	ctx, cancel := req.bounded()
	defer cancel()
	r, err := req.open(ctx, server.ReadOptions{Level: server.Stale, MinRev: rev})
	if err != nil {
		return ""
	}
	defer r.Close()
	return renameHint(r.View, list)
}

// asFailure converts any error to its client-facing form.
func asFailure(err error) *failure {
	if f, ok := errors.AsType[*failure](err); ok {
		return f
	}
	if inv, ok := errors.AsType[*todo.Invalid](err); ok {
		return invalidField(inv)
	}
	e := nodeerr.As(err)
	f := &failure{code: api.CodeInternal, outcome: e.Outcome, leader: e.Leader, detail: e.Detail}
	if int(e.Kind) < len(kindCodes) && kindCodes[e.Kind] != "" {
		f.code = kindCodes[e.Kind]
	}
	if f.code == api.CodeInternal {
		f.cause = err
	}
	return f
}

// alignWithOutcome makes the code consistent with the outcome of a write. 504 means that the outcome is unknown. 429 and 503 mean that
// nothing was applied.
func (f *failure) alignWithOutcome() {
	status := api.Statuses[f.code]
	busy := status == http.StatusServiceUnavailable || status == http.StatusTooManyRequests
	switch {
	case f.outcome == nodeerr.Unknown && busy:
		f.code = api.CodeTimeout
	case f.outcome == nodeerr.NotApplied && f.code == api.CodeTimeout:
		f.code = api.CodeOverloaded // time ran out before it was proposed
	}
}

// fail answers with an error: a problem under /v1, one line of text elsewhere.
func (req *request) fail(err error) {
	f := asFailure(err)
	write := req.r.Method != http.MethodGet && req.r.Method != http.MethodHead
	if write {
		copied := *f
		f = &copied
		if req.applied {
			f.outcome = nodeerr.Applied
		}
		f.alignWithOutcome()
	}
	if f.code == api.CodeInternal {
		req.s.log.Error("request failed", "method", req.r.Method, "route", req.route, "err", f.cause)
		f.detail = "something went wrong in the node: see its log"
	}
	if req.started() {
		return // the status was sent already
	}
	if f.code == api.CodeNoLeader && slices.Contains(req.query.known, "consistency") {
		copied := *f
		f = &copied
		f.detail += ", or read at consistency=stale"
	}
	status := api.Statuses[f.code]
	h := req.w.Header()
	if status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable {
		h["Retry-After"] = []string{retryAfter}
		if f.after > 0 {
			h["Retry-After"] = []string{strconv.FormatInt(int64(f.after/time.Second)+1, 10)}
		}
	}
	if status == http.StatusUnauthorized && req.r.Header["Sec-Fetch-Mode"] == nil { // avoid the browser's login dialog
		h["Www-Authenticate"] = []string{`Basic realm="todod"`}
	}
	if f.allow != "" {
		h["Allow"] = []string{f.allow}
	}
	if !isV1(req.r.URL.Path) {
		req.send(status, textPlain, []byte(oneLine(f.detail)))
		return
	}
	p := api.Problem{Type: "about:blank", Title: http.StatusText(status), Status: status,
		Detail: f.detail, Code: string(f.code), Leader: f.leader, Reason: f.reason, Field: f.field, Command: f.command}
	if write {
		p.Outcome = f.outcome.String()
	}
	if f.current != nil && f.current.Entry.ID != 0 {
		e := wire.Entry(f.epoch, f.current.List, &f.current.Entry)
		p.Current = &e
	}
	p.Import = f.report
	req.sendJSON(status, problemJSON, p)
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

// missing returns the error for an entry that is not in its list. For a moved entry, the error includes the new location.
func missing(v *fsm.View, list string, id uint64) error {
	item, ok := v.Moved(list, id)
	if !ok {
		if _, there := v.List(list); !there {
			return noList(v, list)
		}
		return refusal(todo.NoEntry)
	}
	f := fail(api.CodeMoved, "%s", refusals[todo.Moved].detail)
	f.current, f.epoch = &item, v.Epoch()
	return f
}
