package httpapi

import (
	"net/http"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/openapi"
	"todod/httpapi/strict"
	"todod/server"
)

var purgeRoutes = []route{
	{http.MethodDelete, "/v1/lists/{list}/moved", accept(eraseMoved), nil, about{
		id: "eraseMoved", who: writer, does: "Erase the copies that moved entries left in a list",
		more: "A copy has the text and the history of the entry as it left the list. " +
			"It serves the activity and an undo of the move, and counts towards the quota. " +
			"Requests for the old id still learn where the entry is. Send this when you empty the trash.",
		how: forwarded, fails: []api.Code{api.CodeNotFound, api.CodeVersion},
	}},
	{http.MethodDelete, "/v1/lists/{list}/deleted/{rev}", accept(purgeDeletedList), nil, about{
		id:    "purgeDeletedList",
		who:   owner,
		does:  "Delete a list in the trash permanently",
		more:  "A live list of the same name stays as it is.",
		how:   forwarded,
		fails: []api.Code{api.CodeNotFound, api.CodeVersion},
		words: openapi.Words{"rev": {
			Description: "The rev that the list has in `/v1/lists?deleted=true`.",
			Minimum:     openapi.Int(1),
			Examples:    []any{42},
		}},
	}},
}

// eraseMoved erases the copies in parts, so that no command takes long.
func eraseMoved(req *request, _ *nothing) (none nothing, err error) {
	for after := uint64(0); ; {
		ids, err := req.movedCopies(after)
		if err != nil || len(ids) == 0 {
			return none, err
		}
		if _, err := req.changeAccounts(fsm.EraseMoved{List: req.list, IDs: ids}, req.principal); err != nil {
			req.applied = after > 0 // earlier parts were erased
			return none, err
		}
		after = ids[len(ids)-1]
	}
}

func (req *request) movedCopies(after uint64) ([]uint64, error) {
	view, err := req.openTimedView(server.ReadOptions{Level: server.Linearizable})
	if err != nil {
		return nil, err
	}
	defer view.Close()
	if _, ok := view.List(req.list); !ok {
		return nil, problem.NoList(view.View, req.list)
	}
	if view.May(req.list) < todo.Write {
		return nil, problem.Refusal(fsm.Forbidden)
	}
	return view.MovedCopies(req.list, after), nil
}

func purgeDeletedList(req *request, _ *nothing) (none nothing, err error) {
	rev, err := strict.Number(req.vars.id)
	if err != nil {
		return none, &todo.Invalid{Field: "rev", Reason: err.Error()}
	}
	_, err = req.changeAccounts(fsm.PurgeDeleted{List: req.list, Rev: rev}, req.principal)
	return none, err
}

// wasPurged reports whether the entry of an operation that was refused at rev has moved, and was then deleted permanently. The
// refusal has its last text until the copy is swept.
func (req *request) wasPurged(op *todo.Op, rev uint64) bool {
	r, err := req.openTimedView(server.ReadOptions{Level: server.Stale, MinRev: rev})
	if err != nil {
		return false
	}
	defer r.Close()
	return r.Purged(todo.NFC(op.List), op.ID)
}
