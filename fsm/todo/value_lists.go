package todo

import (
	"slices"

	"todod/fsm/internal/rule"
)

// A list of values has the mark ListMore.Values, and views of several lists skip it. Its first entry sets the mark (list_kind.go),
// and so may the owner. A marked list never holds a to-do: the command that brings one clears the mark.

// ValueListsSince is the cluster version that the mark needs.
const ValueListsSince = uint64(rule.ListsOfValues)

// MaxMarkBytes limits the stored size of a list that the owner can mark, because Apply reads all its entries.
const MaxMarkBytes = 128 << 20

// IsPlainValue reports whether an entry is a value, and not a person's to-do. Its title is its key, and it has no date, start,
// priority, reminder, assignee, parent or comment. It may be done, and may have tags. The entry does not tell whether it has
// subtasks, which are to-dos themselves.
func (e *Entry) IsPlainValue() bool {
	more := e.More.Get()
	isPlanned := more.Start != "" || more.Priority != 0 || len(more.Remind) > 0 || more.Assignee != ""
	return e.HasOnlyValueFields() && !isPlanned && more.Parent == 0
}

// MarkToDo tells the put of a to-do whose title is its key from the put of a value, which is otherwise equal.
// The mark is a TTL of 0. Values get no mark, because that would change the fingerprints of their idempotency keys.
func (op *Op) MarkToDo() {
	if op.putsValue() {
		op.Fields.Set |= FieldTTL
	}
}

// isMeantAsValue reports whether the operation puts a value, and lacks the mark of MarkToDo.
func (op *Op) isMeantAsValue() bool {
	return op.putsValue() && (op.Fields.Set&FieldTTL == 0 || op.setsTTL())
}

// noteAdded follows an operation that has added an entry. In version 10, a value marks only the list that it has created. Any other
// entry counts as a to-do even if its title is its key, except in an import, which adds values and to-dos alike.
func (tx *Txn) noteAdded(cmd *Command, op *Op, createdList bool) {
	list := &tx.Lists[tx.listIndex[op.List]]
	switch {
	case !op.isMeantAsValue():
		if list.More.Get().Values && !cmd.Quiet {
			tx.gotToDo = append(tx.gotToDo, list.Num)
		}
	case createdList && tx.follows(rule.ListsOfValues):
		more := list.More.Get()
		more.Values = true
		list.More = &more
	}
}

// checkMark refuses to mark a list that has a to-do, and returns that to-do. It reads the list as it was before the command.
// unmarkLists sees to the to-dos that the command adds.
func (tx *Txn) checkMark(list *List, more *ListMore) (item Item, code Code) {
	if !more.Values || list.More.Get().Values {
		return Item{}, OK
	}
	return tx.findToDo(list, nil)
}

// findToDo refuses a list that had a to-do before the command, except those whose IDs are in gone, or that is too large to read.
func (tx *Txn) findToDo(list *List, gone map[uint64]bool) (item Item, code Code) {
	readBytes := 0
	tx.view.Scan(list.Num, func(e *Entry, rowSize int) bool {
		readBytes += rowSize
		if !e.IsPlainValue() && !gone[e.ID] {
			item = Item{Kind: Put, List: list.Name, Entry: e.Clone()}
			code = HasToDo
		} else if readBytes > MaxMarkBytes {
			code = TooLargeToMark
		}
		return code == OK
	})
	return item, code
}

// unmarkLists clears the mark of each list to which the command gave a to-do. It returns a change for each, so that clients show
// the list. It asks for no rule, because a command of an older version may arrive after the first list was marked.
func (tx *Txn) unmarkLists(rev uint64) (changes []Item) {
	for i := range tx.Lists {
		list := &tx.Lists[i]
		more := list.More.Get()
		if !more.Values || !tx.gaveToDo(list.Num) {
			continue
		}
		more.Values = false
		more.Undecided = false
		list.More = more.orNil()

		if tx.isNew(list) || list.InTrash() { // no client has hidden it
			continue
		}
		changes = append(changes, markChange(list, rev))
	}
	return changes
}

// markAgain follows the undo of a rev whose changes are items. If a to-do of that rev cleared the mark of a list, and the undo has
// left only values there, the mark returns. As with any mark, the sender must own the list.
func (tx *Txn) markAgain(items []Item, rev uint64) {
	if !tx.follows(rule.MarksReturn) {
		return
	}
	for i := range items {
		if items[i].ListChange == nil {
			continue
		}
		list := tx.list(items[i].List)
		more := list.More.Get()
		isMarkChange := *items[i].ListChange == ListChange{Num: list.Num}
		if !isMarkChange || more.Values || tx.gaveToDo(list.Num) || !tx.senderOwns(list.Name) {
			continue
		}
		gone := tx.removedToDos(list.Num)
		if len(gone) == 0 { // the rev has set the mark, or its to-do stays
			continue
		}
		if _, code := tx.findToDo(&list, gone); code != OK {
			continue
		}

		more.Values = true
		list.More = &more
		tx.setList(list)
		tx.sideEffects = append(tx.sideEffects, markChange(&list, rev))
	}
}

// removedToDos returns the IDs of the to-dos that the command has taken out of a list.
func (tx *Txn) removedToDos(listNum uint64) map[uint64]bool {
	ids := map[uint64]bool{}
	for i := range tx.Entries {
		if e := &tx.Entries[i]; e.Num == listNum && e.Gone && !e.Entry.IsPlainValue() {
			ids[e.Entry.ID] = true
		}
	}
	return ids
}

// senderOwns reports whether a list belongs to the command's sender.
func (tx *Txn) senderOwns(list string) bool { return tx.Owners == nil || tx.Owners.SenderOwns(list) }

// isNew reports whether the command has created a list.
func (tx *Txn) isNew(list *List) bool { return list.Num >= tx.view.NextNum() }

// markChange returns the change that tells clients of a list's new mark.
func markChange(list *List, rev uint64) Item {
	return Item{
		Kind:       PatchList,
		List:       list.Name,
		Entry:      Entry{Rev: rev},
		Origin:     Ref{List: list.Name},
		Changed:    true,
		ListChange: &ListChange{Num: list.Num}, // names no field, so that a guest may undo it; see markAgain
	}
}

// gaveToDo reports whether the command gave a list a to-do, or made one of a value.
func (tx *Txn) gaveToDo(listNum uint64) bool {
	for i := range tx.Entries {
		if e := &tx.Entries[i]; e.Num == listNum && !e.Gone && !e.Entry.IsPlainValue() {
			return true
		}
	}
	return slices.Contains(tx.gotToDo, listNum)
}
