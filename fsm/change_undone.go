package fsm

import (
	"slices"

	"todod/fsm/todo"
)

// The stored change of an undo does not suit a client that keeps a copy by key. This file mends it when it is read, so it
// also covers the changes of earlier versions.

// lostKey reports whether an item of a rev may have taken a key from its entry, as the undo of a patch that set the UID does.
// The item does not name that key. Its list must have its stored name.
func (r rows) lostKey(rev uint64, item *todo.Item) bool {
	if item.Kind != todo.Patch || item.KeepsValue || item.Entry.More.Get().UID != "" {
		return false
	}
	stored, isKept := r.traceAt(tracePlace{rev: rev, listNum: r.listNum(item.List), entryID: item.Entry.ID})
	return !isKept || stored.decode().From.More.Get().UID != ""
}

// deleteBeforeRestore moves the deletion of a key before the item that gives the key back to another entry. An undo stores them
// the other way round.
func deleteBeforeRestore(items []todo.Item) {
	if len(items) == 1 {
		return
	}

	type listKey struct{ list, key string }
	var restored map[listKey]uint64 // the ID of the entry that got the key, if that is the last item with the key
	for i := range items {
		item := items[i]
		key := listKey{item.List, item.Entry.More.Get().UID}
		holder, isRestored := restored[key]
		switch {
		case key.key == "", item.Kind == todo.Purge:
		case item.Kind == todo.Untrash, item.Kind == todo.Patch:
			if restored == nil {
				restored = map[listKey]uint64{}
			}
			restored[key] = item.Entry.ID
		case item.Kind == todo.Delete && isRestored && holder != item.Entry.ID:
			at := slices.IndexFunc(items, func(other todo.Item) bool { return other.List == item.List && other.Entry.ID == holder })
			copy(items[at+1:], items[at:i])
			items[at] = item
		default:
			delete(restored, key)
		}
	}
}
