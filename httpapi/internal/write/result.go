package write

import (
	"slices"
	"strconv"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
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
	switch {
	case res.Code == todo.NoEntry && op.Key != "": // speak of the key, since the client named no ID
		refusal.Explain(problem.NoKey)
	case res.Code == todo.NoList:
		explainMissingList(req, op, res.Rev, refusal)
	case cmd.PutsValues() && refusal.Code != api.CodeInternal:
		refusal.Explain(problem.StoreDetail(res.Code))
	}
	return refusal
}

// explainMissingList adds to the refusal of an operation why its list was missing at rev, if this node reaches rev in time.
func explainMissingList(req *web.Request, op *todo.Op, rev uint64, refusal *problem.Error) {
	r, err := req.OpenTimedView(server.ReadOptions{Level: server.Stale, MinRev: rev})
	if err != nil {
		return
	}
	defer r.Close()

	list := todo.NFC(op.List)
	var cause *problem.Error
	if op.IsStoreStep() {
		cause = problem.OutOfReach(r.View, list)
	} else if name := op.ListToCreate(); name != "" {
		cause = problem.ReservedName(r.View, todo.NFC(name))
	}
	if cause == nil {
		refusal.Detail += problem.RenameHint(r.View, list)
		return
	}
	refusal.Code = cause.Code
	refusal.Reason = cause.Reason
	refusal.Explain(cause.Detail)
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

// noteEndedLifetimes says in the Todod-Note header that a delete has skipped the trash, unless the client asked for that.
func noteEndedLifetimes(req *web.Request, cmd *todo.Command, res *fsm.Result) {
	hadLifetime := func(item todo.Item) bool { return item.Kind == todo.Delete && item.Entry.MayExpire() }
	if !slices.ContainsFunc(res.Items, hadLifetime) {
		return
	}
	isBulk := len(cmd.Ops) == 0
	if !isBulk && (cmd.OnlyDeletesPermanently() || cmd.Ops[0].Kind == todo.Undo) {
		return
	}

	r, err := req.OpenTimedView(server.ReadOptions{Level: server.Stale})
	if err != nil {
		return
	}
	defer r.Close()
	if r.Version() >= todo.EndedLifetimesSince {
		req.AddNote("a key with a lifetime skips the trash, so it was deleted permanently")
	}
}
