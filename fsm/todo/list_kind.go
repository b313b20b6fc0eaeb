package todo

import "todod/fsm/internal/rule"

// A list whose first entry is a value is a list of values, until somebody adds a to-do to it. Its values take none of a
// to-do's fields, comments or subtasks. Nor does a value with a lifetime, in any list.
//
// This file decides the kind of a new list, and keeps values from becoming to-dos. value_lists.go clears the mark.

// decideKind follows an operation, and gives an undecided list the kind of its first entry. A lock marks the list too, but
// leaves it undecided, because locks say nothing about what a list is for.
// It asks for no rule, because a command of an older version may arrive after the list was created.
func (tx *Txn) decideKind(op *Op, item *Item) {
	at, isStaged := tx.listIndex[item.List]
	if !item.Changed || !isStaged || !tx.Lists[at].More.Get().Undecided {
		return
	}
	list := &tx.Lists[at]
	more := list.More.Get()
	hasLifetime := item.Entry.MayExpire()

	isValue := false
	switch item.Kind {
	case Add:
		isValue = op.isMeantAsValue()
		more.Undecided = hasLifetime && len(op.If.NoneMatch) > 0
	case Move, Copy: // an entry from a list of to-dos may be a to-do whose title is its key
		isValue = hasLifetime || tx.list(item.Origin.List).More.Get().Values
		more.Undecided = false
	case Put, Patch: // a lock was renewed, or became permanent
		more.Undecided = hasLifetime
	}

	getsMark := isValue && !more.Values
	more.Values = more.Values || isValue
	list.More = more.orNil()
	if getsMark && !tx.isNew(list) {
		tx.sideEffects = append(tx.sideEffects, markChange(list, list.Rev))
	}
}

// checkValuesStay refuses a change from old to e that would make a to-do of a value, either of old or of e's new parent.
// old is empty for a new entry.
func (tx *Txn) checkValuesStay(list *List, e, old *Entry) Code {
	if !tx.follows(rule.FixedKinds) || e.IsPlainValue() {
		return OK
	}
	if code := tx.checkMayBecomeToDo(list, old); code != OK {
		return code
	}

	parentID := e.More.Get().Parent
	if parentID == 0 || parentID == old.More.Get().Parent {
		return OK
	}
	parent, _ := tx.entry(list.Num, parentID)
	return tx.checkMayBecomeToDo(list, &parent)
}

// checkMayBecomeToDo refuses a value that is in a list of values, or has a lifetime.
func (tx *Txn) checkMayBecomeToDo(list *List, e *Entry) Code {
	switch {
	case !e.IsPlainValue():
		return OK
	case list.More.Get().Values && !tx.gaveToDo(list.Num): // the mark is cleared only at the end of a batch
		return OnlyValues
	case tx.expires(list.Num, e):
		return HasLifetime
	}
	return OK
}
