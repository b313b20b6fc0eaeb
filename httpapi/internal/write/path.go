package write

import (
	"net/http"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/web"
)

// NoContent applies operations and responds with 204. The first operation targets the list or entry in the path.
func NoContent(req *web.Request, ops ...todo.Op) error {
	if _, err := AtPath(req, ops[0], ops[1:]...); err != nil {
		return err
	}
	return req.SendStatus(http.StatusNoContent)
}

// AtPath applies an operation to the list or entry in the path, subject to the request's preconditions.
func AtPath(req *web.Request, op todo.Op, more ...todo.Op) (fsm.Result, error) {
	cmd, err := CommandAtPath(req, op, more...)
	if err != nil {
		return fsm.Result{}, err
	}
	return Command(req, cmd)
}

// CommandAtPath returns the command that AtPath writes.
func CommandAtPath(req *web.Request, op todo.Op, more ...todo.Op) (todo.Command, error) {
	if err := aimAtPath(req, &op); err != nil {
		return todo.Command{}, err
	}
	op.MarkToDo()
	return todo.Command{Ops: append([]todo.Op{op}, more...)}, nil
}

// aimAtPath gives an operation the list, the entry or key, and the preconditions of the request.
func aimAtPath(req *web.Request, op *todo.Op) (err error) {
	op.List = req.List
	op.ID = req.ID
	op.Key = req.Key
	op.Create = op.Create || req.Query.IsTrue("create")
	op.DefaultReminder = web.PatchOmitsReminders(op) && req.AsksDefaultReminder()
	op.If, err = web.Conditions(req.HTTP.Header)
	return err
}
