package importer

import (
	"crypto/sha256"
	"fmt"

	"todod/fsm/todo"
	"todod/server"
)

// entryByUID returns the entry of a list that a UID in a file names. Exports of format 0 made the UID of a to-do from
// the name of its list, not from the identity.
func entryByUID(r *server.Reading, list, uid string) (todo.Entry, bool) {
	e, ok := r.UID(list, uid)
	if id := todo.IDInUID(uid); !ok && id != 0 {
		e, ok = r.Entry(list, id)
		_, name := todo.CutOwner(list)
		sum := sha256.New()
		for _, text := range []string{name, fmt.Sprint(id), fmt.Sprint(e.Created)} {
			fmt.Fprintf(sum, "%d:%s", len(text), text)
		}
		ok = ok && e.More.Get().UID == "" && uid == fmt.Sprintf("%d-%x@todod", id, sum.Sum(nil)[:12])
	}
	return e, ok
}
