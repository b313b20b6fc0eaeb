package todo

import "slices"

// deletePermanently runs a Delete with Op.Purge. Its changes are those of a Delete and a Purge.
func (tx *Txn) deletePermanently(list List, e Entry, now int64, rev uint64) Code {
	if code := tx.discard(list, e, now, rev); code != OK {
		return code
	}
	_, code := tx.purge(&Op{Kind: Purge, List: list.Name, ID: e.ID})
	tx.sideEffects = append(tx.sideEffects, Item{Kind: Purge, List: list.Name, Entry: e, Changed: true})
	return code
}

// withoutPurgeOfToDo returns a Delete with Op.Purge as it is if it names a value, and else one that uses the trash.
func (tx *Txn) withoutPurgeOfToDo(op *Op) *Op {
	list := tx.list(op.List)
	if !list.exists() {
		return op
	}
	var e Entry
	var found bool
	if op.Key != "" {
		e, found = tx.entryByUID(&list, op.Key, 0)
	} else {
		e, found = tx.entry(list.Num, op.ID)
	}
	if !found {
		return op
	}

	if list.HoldsValue(&e) && tx.isValue(list.Num, &e) {
		return op
	}
	toTrash := *op
	toTrash.Purge = false
	return &toTrash
}

// HoldsValue reports whether the deletion of values may destroy an entry of the list, provided that it has no subtasks.
// Outside a list of values, an entry without notes counts as a to-do, because a person may have used its key as the title.
func (l *List) HoldsValue(e *Entry) bool {
	return e.IsPlainValue() && (l.More.Get().Values || e.More.Get().Notes != "")
}

// isDeleteAndPurge reports whether the command only deletes one entry, and purges it.
func (c *Command) isDeleteAndPurge() bool {
	return len(c.Ops) == 2 && c.Ops[0].Kind == Delete && c.purgesLater(0)
}

// purgesLater reports whether a later operation purges the entry of operation i.
func (c *Command) purgesLater(i int) bool {
	op := &c.Ops[i]
	return slices.ContainsFunc(c.Ops[i+1:], func(later Op) bool {
		sameEntry := later.IDOf == uint64(i+1) || op.ID != 0 && later.ID == op.ID
		return later.Kind == Purge && later.List == op.List && sameEntry
	})
}

// OnlyDeletesPermanently reports whether the command stores nothing, not even in the trash. Such a command frees room.
func (c *Command) OnlyDeletesPermanently() bool {
	for i := range c.Ops {
		switch op := &c.Ops[i]; op.Kind {
		case Purge, PurgeList, DeleteComment, Expire, Check:
		case Delete:
			if !op.Purge && !c.purgesLater(i) {
				return false
			}
		default:
			return false
		}
	}
	return true
}
