package todo

import (
	"slices"

	"todod/fsm/internal/rule"
)

// checkParent checks whether an entry may become a subtask of parent. If the entry existed before, its descendants count too.
func (tx *Txn) checkParent(num uint64, e *Entry, parent uint64, existed bool) Code {
	depth, top := 1, parent // the level of e, and its top-level ancestor
	for id := parent; id != 0; depth++ {
		top = id
		if id == e.ID {
			return Cycle
		}
		if depth == MaxDepth {
			return TooDeep
		}
		above, ok := tx.entry(num, id)
		if !ok && id == parent {
			return NoParent
		}
		id = above.More.Get().Parent
	}

	size := 1
	if existed {
		found, height, code := tx.below(num, e.ID)
		if code != OK {
			return code
		}
		if depth+height > MaxDepth {
			return TooDeep
		}
		size += len(found)
	}

	was, live := tx.entry(num, e.ID)
	if tx.follows(rule.UndoCountsOnce) {
		existed = live // an undo has put the entry back already, so it must not be counted twice
	}
	key, elsewhere := entryKey{num, top}, existed && was.More.Get().Parent != 0
	count, counted := tx.belowTop[key]
	if !counted || elsewhere {
		count = tx.countBelow(num, top, e.ID)
	}
	if count+size > MaxDescendants {
		return TooManyDescendants
	}

	if elsewhere {
		clear(tx.belowTop)
	} else {
		tx.belowTop[key] = count + size
	}
	return OK
}

// countBelow counts the descendants of id, excluding the subtree rooted at without. It stops above MaxDescendants.
func (tx *Txn) countBelow(num, id, without uint64) int {
	count := 0
	for level := []uint64{id}; len(level) > 0 && count <= MaxDescendants; {
		var next []uint64
		for _, parent := range level {
			for _, child := range tx.children(num, parent, MaxDescendants+1-count) {
				if child != without {
					next = append(next, child)
					count++
				}
			}
		}
		level = next
	}
	return count
}

// below returns all descendants of id, level by level, and the number of levels. The code is TooMany if they and the
// entry itself are more than MaxBatch.
func (tx *Txn) below(num, id uint64) (found []Entry, height int, code Code) {
	for level := []uint64{id}; height < MaxDepth; height++ {
		var next []uint64
		for _, parent := range level {
			next = append(next, tx.children(num, parent, MaxBatch-len(found)-len(next))...)
			if len(found)+len(next) >= MaxBatch {
				return nil, 0, TooMany
			}
		}
		if len(next) == 0 {
			break
		}
		for _, id := range next {
			if tx.readTooMuch() {
				return nil, 0, TooLarge
			}
			e, _ := tx.entry(num, id)
			found = append(found, e)
		}
		level = next
	}
	return found, height, OK
}

// children returns the IDs of the direct subtasks of parent, including the changes of this command. most limits their
// number. The result is valid until an entry gets or loses that parent.
func (tx *Txn) children(num, parent uint64, most int) []uint64 {
	ids, ok := tx.subtasks[entryKey{num, parent}]
	if !ok {
		ids = tx.view.Children(num, parent, MaxEntries)
		tx.subtasks[entryKey{num, parent}] = ids
	}
	tx.cost.read += idBytes
	return ids[:min(len(ids), most)]
}

// relink records for children that the parent of an entry changes. 0 stands for none.
func (tx *Txn) relink(num, id, from, to uint64) {
	if from == to {
		return
	}
	if from != 0 {
		ids := tx.children(num, from, MaxEntries)
		if i, ok := slices.BinarySearch(ids, id); ok {
			tx.subtasks[entryKey{num, from}] = slices.Delete(ids, i, i+1)
		}
	}
	if to != 0 {
		ids := tx.children(num, to, MaxEntries)
		i, _ := slices.BinarySearch(ids, id)
		tx.subtasks[entryKey{num, to}] = slices.Insert(ids, i, id)
	}
}

// resolveParent resolves an entry's pending parent UID (More.Above) to an ID, if the parent is in the list. It returns the
// resolved UID, or "" if it changed nothing.
func (tx *Txn) resolveParent(list *List, e *Entry) string {
	above := e.More.Get().Above
	if above == "" {
		return ""
	}
	id := tx.uid(list, above, e.ID)
	if id == 0 {
		return ""
	}
	m := *e.More
	m.Parent, m.Above = id, ""
	e.More = &m
	return above
}

// checkResolvedParent is checkEntry for an entry after resolveParent. If the parent is not allowed, the entry goes to the
// top level and keeps the parent's UID. Refusing it would make CalDAV clients retry forever.
func (tx *Txn) checkResolvedParent(list *List, e, old *Entry, above string) Code {
	code := tx.checkEntry(list, e, old)
	if above == "" || code != Cycle && code != TooDeep && code != TooManyDescendants && code != TooMany {
		return code
	}
	m := *e.More
	m.Parent, m.Above = 0, above
	e.More = &m
	return tx.checkEntry(list, e, old)
}

// adopt attaches the entries that were waiting for a new parent's UID.
func (tx *Txn) adopt(list *List, parent *Entry, now int64, rev uint64) {
	uid := list.UID(parent)
	for _, id := range tx.view.Waiting(list.Num, uid) {
		if tx.readTooMuch() {
			return
		}
		old, ok := tx.entry(list.Num, id)
		if !ok || old.More.Get().Above != uid || tx.tooMany(1) {
			continue
		}
		e := old
		if above := tx.resolveParent(list, &e); above == "" || tx.checkEntry(list, &e, &old) != OK {
			continue
		}
		e.Rev, e.Updated = rev, now
		tx.setEntry(list.Num, e, old, true)
		tx.also = append(tx.also, Item{Kind: Patch, List: list.Name, Entry: e, Changed: true})
	}
}
