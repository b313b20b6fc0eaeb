package todos

import (
	"encoding/json"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/web"
	"todod/server"
)

// origin has the read-only fields that say which state of which to-do a client has read, and now sends back.
type origin struct {
	List string `json:"list"`
	ID   uint64 `json:"id"`
	ETag string `json:"etag"`
}

const changedSinceRead = "the to-do has changed since the etag in the body was read: read it again, or leave out etag to overwrite that change"

// originOf returns the origin of a body. A field of the wrong type counts as missing.
func originOf(body []byte) (from origin) {
	_ = json.Unmarshal(body, &from)
	return from
}

// editEntry applies a put or a patch to the entry in the path, and responds with the entry.
func editEntry(req *web.Request, op todo.Op, from origin) error {
	if from.ETag == "" || req.HTTP.Header["If-Match"] != nil {
		return changeEntry(req, op)
	}
	res, err := writeBack(req, op, from)
	if err != nil {
		return err
	}
	return sendChanged(req, op.Kind, &res)
}

// writeBack writes a to-do that was read before. If it goes back to where it came from, its etag is the condition.
func writeBack(req *web.Request, op todo.Op, from origin) (res fsm.Result, err error) {
	cmd, err := req.CommandAtPath(op)
	if err != nil {
		return res, err
	}
	// A retry may get another condition, so an idempotency key covers the request instead of its operation.
	if cmd.Choice, err = web.Fingerprint(cmd.Ops[0], from); err != nil {
		return res, err
	}
	condition := &cmd.Ops[0].If
	if condition.Match, err = from.condition(req); err != nil {
		return res, err
	}

	res, err = req.Write(cmd)
	if res.Code == todo.Precondition && condition.NoneMatch == nil {
		refusal := *problem.From(err)
		refusal.Detail = changedSinceRead
		return res, &refusal
	}
	return res, err
}

// condition returns the ETag that the entry in the path must still have. It is nil if the body is a copy of another
// to-do, is from another cluster or from before a restore, or puts a deleted to-do back.
func (from origin) condition(req *web.Request) ([]todo.ETag, error) {
	tags, err := web.ParseETags("etag", from.ETag)
	if err != nil {
		return nil, nil // todod has not made it
	}

	view, err := req.Latest()
	if err != nil {
		return nil, err
	}
	defer view.Close()
	if tags[0].Epoch != view.Epoch() || !from.isTarget(req, view) {
		return nil, nil
	}
	return tags, nil
}

// isTarget reports whether the entry in the path exists, and is the one that was read.
func (from origin) isTarget(req *web.Request, view *server.Reading) bool {
	// Each list counts its own IDs. A name that no list has may be the target's name before it was renamed.
	target, _ := view.List(req.List)
	if source, exists := view.List(from.List); exists && source.Num != target.Num {
		return false
	}

	if req.Key != "" {
		entry, exists := view.UID(req.List, req.Key)
		return exists && entry.ID == from.ID
	}
	_, exists := view.Entry(req.List, req.ID)
	return exists && req.ID == from.ID
}
