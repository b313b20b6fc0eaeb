package fsm

import (
	"slices"

	"todod/fsm/todo"
)

// goneKeys returns the sorted keys (custom UIDs) of the entries that left a list at the given revs, unless the list has the
// key again. As in the events, a guest gets none from a time when the list was not shared with that guest.
func (v *View) goneKeys(l *todo.List, names *listNames, revs []uint64) (keys []string) {
	filter := changeFilter{view: v, listEvents: &listEvents{}, followed: names, listsChosen: true}
	for _, rev := range revs {
		change := decodeChange(rev, v.rows.Get(numKey(tabChange, rev)))
		items := change.Items
		for i := range items {
			from := placeLeftBy(&items[i])
			key := items[i].Entry.More.Get().UID
			// Skip an item that removes no entry, whose entry has no key, or that is about another list.
			if from.ID == 0 || key == "" || !names.has(rev, from.List) {
				continue
			}
			// Check the right to the list that the entry left: the origin of a move, or the item's own list for a
			// deletion.
			side := originList
			if items[i].Kind == todo.Delete {
				side = ownList
			}
			if permitted, inScope := filter.access(&change, i, side); !permitted || !inScope {
				continue
			}
			// A move stores the entry's automatic UID in the entry. That UID is no custom key.
			derived := key == todo.MakeUID(l.Identity, from.ID, items[i].Entry.Created)
			if !derived && v.rows.Get(uidKey(l.Num, key)) == nil {
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// placeLeftBy returns the place that an entry left by a delete or a move. Its ID is 0 for other items.
func placeLeftBy(it *todo.Item) todo.Ref {
	if it.Kind == todo.Delete {
		return todo.Ref{List: it.List, ID: it.Entry.ID}
	}
	return it.Left()
}
