package todo

import "todod/fsm/internal/rule"

// CalDAV clients send one to-do at a time, in any order. Since version 2 these rules make the result independent of that order.

// keepFile gives a moved entry its file name again, unless that name is taken in its new list.
func (tx *Txn) keepFile(to *List, moved *Entry, file string) {
	if !tx.follows(rule.MoveKeepsFileName) || file == "" {
		return
	}
	named := *moved
	m := *moved.More
	m.File = file
	named.More = &m
	if tx.checkUnique(to, &named, nil) == OK {
		*moved = named
	}
}

// adoptAfterMove attaches the entries that were waiting for one of the last n entries of a list.
func (tx *Txn) adoptAfterMove(list *List, n int, now int64, rev uint64) {
	for id := list.LastID - uint64(n) + 1; tx.follows(rule.LateAdoption) && id <= list.LastID; id++ {
		e, _ := tx.entry(list.Num, id)
		tx.adoptWaiting(list, &e, now, rev)
	}
}

// adoptAfterCycle retries a parent link that was refused as a cycle. When a subtask leaves its tree, the root of that
// tree may be waiting to go below it. old and e are the subtask before and after the change.
func (tx *Txn) adoptAfterCycle(list *List, old, e *Entry, now int64, rev uint64) {
	if parent := old.More.Get().Parent; !tx.follows(rule.LateAdoption) || parent == 0 || parent == e.More.Get().Parent {
		return
	}
	top := *old
	for depth := 0; depth < MaxDepth && top.More.Get().Parent != 0; depth++ {
		top, _ = tx.entry(list.Num, top.More.Parent)
	}
	if above := top.More.Get().Above; above != "" {
		if parent, ok := tx.entry(list.Num, tx.idByUID(list, above, top.ID)); ok {
			tx.adoptWaiting(list, &parent, now, rev)
		}
	}
}

// A subtask that returns from the trash before its parent waits for it in the same way.

// uidOfDeletedParent returns the UID for which a restored subtask waits, or "" if its parent is not in the trash.
func (tx *Txn) uidOfDeletedParent(list *List, parentID uint64) string {
	if !tx.follows(rule.RestoredFindsParent) {
		return ""
	}
	parent, inTrash := tx.trashed(list.Num, parentID)
	if !inTrash || parent.Kind != Deleted {
		return ""
	}
	return list.UID(&parent.Entry)
}

// adoptRestored attaches the subtasks that this command has restored before their parent. The stored index lacks them.
func (tx *Txn) adoptRestored(list *List, parent *Entry, now int64, rev uint64) {
	if !tx.follows(rule.RestoredFindsParent) {
		return
	}
	var waiting []uint64
	uid := list.UID(parent)
	for i := range tx.Entries {
		if staged := &tx.Entries[i]; staged.Num == list.Num && staged.Entry.More.Get().Above == uid {
			waiting = append(waiting, staged.Entry.ID)
		}
	}
	tx.adopt(list, uid, waiting, now, rev)
}

// adoptAfterUndo attaches the entries that wait for one whose deletion an undo has reversed.
func (tx *Txn) adoptAfterUndo(changes []netChange, now int64, rev uint64) {
	if !tx.follows(rule.RestoredFindsParent) {
		return
	}
	for i := range changes {
		if change := &changes[i]; change.removed() && !change.skipped() && change.trashed.Kind == Deleted {
			list := tx.list(change.list)
			parent, _ := tx.entry(list.Num, change.id)
			tx.adoptWaiting(&list, &parent, now, rev)
		}
	}
}
