package todo

import "slices"

// MarkKeptValues returns the command's changes with KeepsValue set. It copies them first, because they may be its result too.
func (tx *Txn) MarkKeptValues(changes []Item) []Item {
	var marked []Item
	for i := range changes {
		if !tx.keepsValue(&changes[i]) {
			continue
		}
		if marked == nil {
			marked = slices.Clone(changes)
		}
		marked[i].KeepsValue = true
	}
	if marked == nil {
		return changes
	}
	return marked
}

// keepsValue reports whether an item edits an entry whose key, value and TTL are the same after the command as before it.
func (tx *Txn) keepsValue(item *Item) bool {
	entersOrLeaves := item.Kind == Move || item.Kind == Delete || item.Kind == Untrash
	if !item.Changed || entersOrLeaves {
		return false
	}
	at, staged := tx.entryIndex[entryKey{tx.list(item.List).Num, item.Entry.ID}]
	if !staged {
		return false
	}

	e := &tx.Entries[at]
	was, is := e.Old.More.Get(), e.Entry.More.Get()
	if was.UID == "" && is.UID == "" { // it has no value. Only a patch could have taken a key away, so only that needs the mark
		return item.Kind == Patch
	}
	return e.Existed && !e.Gone && was.UID == is.UID && was.Notes == is.Notes && was.Bytes == is.Bytes && was.TTL == is.TTL
}
