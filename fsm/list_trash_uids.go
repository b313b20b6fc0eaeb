package fsm

import "runtime/debug"

// TrashedUIDs calls visit with the UID and the ID of each entry that was deleted from a list or moved to another one, by ID. It leaves
// out entries whose addition was undone. uid is valid only during the call.
func (v *View) TrashedUIDs(list string, visit func(uid string, id uint64)) {
	defer v.guard(debug.SetPanicOnFault(true))
	l := v.list(list)
	if l.Num == noList {
		return
	}
	sharedSince := v.viewer.sharedSince(l.Num)
	v.rows.Scan(numKey(tabTrash, l.Num, 0), prefixEnd(numKey(tabTrash, l.Num)), func(_ string, payload []byte) bool {
		if t := decodeTrashed(payload); !t.Undone && t.Rev >= sharedSince {
			visit(l.UID(&t.Entry), t.Entry.ID)
		}
		return true
	})
}
