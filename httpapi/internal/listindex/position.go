// Package listindex lets an index in memory follow the changes of one list. The index for Today and the cache of the search use it.
//
// Such an index catches up when a query needs it, from the changes that the replica keeps for events. So it costs a write nothing,
// and is in no file, snapshot or hash.
package listindex

import (
	"todod/fsm"
	"todod/fsm/todo"
)

// maxRead is how many bytes of changes are read to update an index. With more, reading the list again is cheaper.
const maxRead = 1 << 20

// Key identifies a list across renames. A restore changes the epoch, so no index outlasts it.
type Key struct{ Epoch, Num uint64 }

// Position is the state of a list that an index reflects. The zero value belongs to an index that was never built.
type Position struct {
	listRev uint64
	upto    uint64 // the newest rev of the replica at which the list had listRev
}

// At returns the position of an index that reflects a list as a view has it.
func At(v *fsm.View, l *todo.List) Position {
	return Position{listRev: l.Rev, upto: v.Rev()}
}

// After reports whether p has changes of the list that other lacks. An index is of no use to a view that it is after.
func (p Position) After(other Position) bool { return p.listRev > other.listRev }

// Changes returns the entries of a list that changed or went since p, as a view has them. p must not be after that view.
// ok is false if the changes are too many or no longer kept, so that the index must be built again.
func (p Position) Changes(v *fsm.View, name string, l *todo.List) (d fsm.Delta, ok bool) {
	if p.listRev == 0 {
		return d, false
	}
	if p.listRev == l.Rev {
		return d, true
	}
	d, ok = v.Delta(name, p.upto, todo.MaxBatch, maxRead)
	return d, ok && d.Upto >= l.Rev && !d.Replaced && !d.Cut
}
