package todos

import (
	"todod/fsm/todo"
	"todod/httpapi/internal/web"
	"todod/httpapi/internal/write"
)

// DeleteByPrefix moves the entries whose keys begin with prefix to the trash as one bulk change, and sends the result.
// With purge it deletes them permanently.
func DeleteByPrefix(req *web.Request, prefix string, purge bool) error {
	// A retry may find other entries, so an idempotency key covers the request instead of its operations.
	request := []any{req.List, prefix}
	if purge { // stored idempotency keys have fingerprints without it
		request = append(request, "purge")
	}
	requestHash, err := write.Fingerprint(request...)
	if err != nil {
		return err
	}
	change := &bulk{server: req.Server, list: req.List, kind: todo.Delete, prefix: prefix, purge: purge}
	res, err := write.With(req, todo.Command{Batch: true, Choice: requestHash}, write.Options{ChooseOps: change.chooseOps})
	if err != nil {
		return err
	}
	return sendResult(req, &res, change.result)
}
