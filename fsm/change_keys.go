package fsm

import (
	"slices"

	"todod/fsm/todo"
)

// goneKeys returns the stored keys that left a list at some revs, and that it does not have now. They are sorted.
// As in the events, a guest gets none from a time when the list was not shared with them.
func (v *View) goneKeys(l *todo.List, names *Names, revs []uint64) (keys []string) {
	s := sight{v: v, past: &listEvents{}, followed: names, chosen: true}
	for _, rev := range revs {
		c := decodeChange(rev, v.rows.Get(numKey(tabChange, rev)))
		items := c.Items
		for i := range items {
			from := leftBy(&items[i])
			key := items[i].Entry.More.Get().UID
			if from.ID == 0 || key == "" || !names.Has(rev, from.List) {
				continue
			}
			side := originList
			if items[i].Kind == todo.Delete {
				side = ownList
			}
			if shared, scoped := s.access(&c, i, side); !shared || !scoped {
				continue
			}
			derived := key == todo.MakeUID(l.Identity, from.ID, items[i].Entry.Created) // a move stores that one
			if !derived && v.rows.Get(uidKey(l.Num, key)) == nil {
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// leftBy returns the place that an entry left by a delete or a move. Its ID is 0 for other items.
func leftBy(it *todo.Item) todo.Ref {
	if it.Kind == todo.Delete {
		return todo.Ref{List: it.List, ID: it.Entry.ID}
	}
	return it.Left()
}
