package todos

import (
	"net/http"
	"strings"

	"todod/fsm/todo"
)

// checkUncut refuses a value of size bytes that 'todo put --ttl' of release 0.11.0 or earlier has cut short.
// That program reads one byte more than notes can hold, and relies on the node to refuse it. It sends the value as
// text, whereas later releases send application/octet-stream.
func checkUncut(r *http.Request, size int) error {
	if size != todo.MaxNotes+1 {
		return nil
	}
	isTodo := strings.HasPrefix(r.UserAgent(), "todo/")
	isText := strings.HasPrefix(r.Header.Get("Content-Type"), "text/plain")
	if isTodo && isText {
		return &todo.Invalid{Field: "value", Reason: "must be at most 16 KiB long for this release of todo: upgrade todo"}
	}
	return nil
}
