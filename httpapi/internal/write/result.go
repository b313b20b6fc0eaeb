package write

import (
	"strconv"
	"strings"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/web"
	"todod/server"
)

// setResultHeaders reports the rev of a result, and whether the result is that of an earlier request.
func setResultHeaders(req *web.Request, res *fsm.Result) {
	h := req.W.Header()
	req.SetHeader("Todod-Index", strconv.FormatUint(res.Rev, 10))
	if res.Code == todo.OK && (todo.Decision{Items: res.Items}).Changed() {
		h["Todod-Rev"] = h["Todod-Index"]
	}
	if res.Replayed {
		req.SetHeader("Idempotency-Replayed", "true")
	}
}

// explainRefusal returns the problem for a refused command. If a moved entry was purged since, it changes res to say that the
// entry is missing.
func explainRefusal(req *web.Request, cmd *todo.Command, res *fsm.Result) error {
	// At is the index of the refused operation. cmd may lack it, as when the server chose the operations of a bulk
	// change.
	if res.At >= len(cmd.Ops) {
		return problem.Refused(res, cmd.Batch)
	}
	op := &cmd.Ops[res.At]
	// The refusal Moved has the entry's last text, which must not be shown after a permanent deletion.
	if res.Code == todo.Moved && wasPurged(req, op, res.Rev) {
		res.Code = todo.NoEntry
		res.Items = nil
	}

	refusal := problem.Refused(res, cmd.Batch)
	if res.Code == todo.NoEntry && op.Key != "" { // speak of the key, since the client named no ID
		refusal.Detail = strings.Replace(refusal.Detail, problem.Refusal(todo.NoEntry).Detail, problem.NoKey, 1)
	}
	if res.Code == todo.NoList { // the list may have a new name
		refusal.Detail += req.RenameHint(op.List, res.Rev)
	}
	return refusal
}

// wasPurged reports whether the entry of an operation that was refused at rev has moved, and was then deleted permanently. The
// refusal has its last text until the copy is swept.
func wasPurged(req *web.Request, op *todo.Op, rev uint64) bool {
	r, err := req.OpenTimedView(server.ReadOptions{Level: server.Stale, MinRev: rev})
	if err != nil {
		return false
	}
	defer r.Close()
	return r.Purged(todo.NFC(op.List), op.ID)
}
