package fsm

import (
	"bytes"
	"runtime/debug"
	"strings"

	"todod/fsm/todo"
)

// maxTrashSearch limits the bytes that TrashedFile reads. A full trash of ordinary to-dos is smaller.
const maxTrashSearch = 64 << 20

// TrashedFile returns the entry with a file name that left a list last, by deletion or by a move. The trash has no index of
// names, so it is searched.
func (v *View) TrashedFile(list, file string) (last todo.Trashed, ok bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	l := v.list(list)
	if l.Num == 0 {
		return last, false
	}
	stem := strings.TrimSuffix(file, ".ics")
	text, id, left := []byte(stem), todo.IDInUID(stem), maxTrashSearch
	v.rows.Scan(numKey(tabTrash, l.Num, 0), after(numKey(tabTrash, l.Num)), func(key string, payload []byte) bool {
		if lastNum(key) == id || bytes.Contains(payload, text) {
			if t := decodeTrashed(payload); l.File(&t.Entry) == file && t.Rev >= last.Rev {
				last, ok = t, true
			}
		}
		left -= len(payload)
		return left > 0
	})
	v.nameEntry(list, &last.Entry, nil)
	return last, ok
}

// Trashed returns the row of an entry in the trash of a list.
func (v *View) Trashed(list string, id uint64) (todo.Trashed, bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	t, ok := v.rows.trashed(v.list(list).Num, id)
	v.nameEntry(list, &t.Entry, nil)
	return t, ok
}
