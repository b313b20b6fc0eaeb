package web

import (
	"todod/fsm/todo"
	"todod/httpapi/internal/problem"
	"todod/server"
)

// WithKey reads the entry with the key in the path, checks the conditions of the request, and calls send.
func (req *Request) WithKey(send func(*server.Reading, *todo.Entry) error) error {
	view, err := req.Read(server.Linearizable)
	if err != nil {
		return err
	}
	defer view.Close()

	entry, ok := view.UID(req.List, req.Key) // a key is stored as the entry's UID
	if !ok {
		return req.missingKey(view)
	}
	if err := req.CheckPreconditions(view, true, entry.Rev); err != nil { // true: the entry exists
		return err
	}
	return send(view, &entry)
}

// missingKey returns the error for a read of a key that names no to-do.
func (req *Request) missingKey(view *server.Reading) error {
	condition, err := Conditions(req.HTTP.Header)
	if err != nil {
		return err
	}
	if condition.Match != nil { // If-Match fails for a missing key
		return problem.Refusal(todo.Precondition)
	}
	if _, exists := view.List(req.List); !exists {
		return problem.NoList(view.View, req.List)
	}
	refusal := problem.Refusal(todo.NoEntry)
	refusal.Detail = problem.NoKey
	return refusal
}
