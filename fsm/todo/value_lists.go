package todo

import (
	"slices"

	"todod/fsm/internal/rule"
)

// A list that puts of values create is marked with ListMore.Values. It loses the mark with its first to-do, so the mark
// never hides one.

// IsPlainValue reports whether an entry is a value that no person has made a to-do.
func (e *Entry) IsPlainValue() bool {
	more := e.More.Get()
	return e.HasOnlyValueFields() && more.Parent == 0 && more.Assignee == "" && len(more.Remind) == 0
}

// MarkToDo tells the put of a to-do whose title is its key from the put of a value, which is otherwise equal.
// The mark is a TTL of 0. Values get no mark, because that would change the fingerprints of their idempotency keys.
func (op *Op) MarkToDo() {
	if op.putsValue() {
		op.Fields.Set |= FieldTTL
	}
}

func (op *Op) namesValue() bool {
	return op.putsValue() && (op.Fields.Set&FieldTTL == 0 || op.setsTTL())
}

// markValueLists sets or clears the mark of each list that the command changed. It returns a change for each cleared mark,
// so that clients show the list.
func (tx *Txn) markValueLists(cmd *Command, rev uint64) (changes []Item) {
	if !tx.follows(rule.ListsOfValues) {
		return nil
	}
	for i := range tx.Lists {
		list := &tx.Lists[i]
		more := list.More.Get()
		switch {
		case !list.exists() || list.InTrash():
		case more.Values && tx.gotToDo(cmd, list):
			more.Values = false
			list.More = more.orNil()
			changes = append(changes, Item{
				Kind: PatchList, List: list.Name, Entry: Entry{Rev: rev}, Origin: Ref{List: list.Name}, Changed: true,
				ListChange: &ListChange{Num: list.Num}, // names no field, so an undo leaves the list visible
			})
		case list.Num >= tx.view.NextNum() && list.Entries > 0 && !tx.gotToDo(cmd, list):
			more.Values = true
			list.More = &more
		}
	}
	return changes
}

// gotToDo reports whether the command gave a list a to-do, or made one of a value.
func (tx *Txn) gotToDo(cmd *Command, list *List) bool {
	addsToDo := slices.ContainsFunc(cmd.Ops, func(op Op) bool {
		mayAdd := op.Kind == Add || op.Kind == Put || op.Create
		return op.List == list.Name && mayAdd && !op.namesValue()
	})
	return addsToDo || slices.ContainsFunc(tx.Entries, func(e TxnEntry) bool {
		return e.Num == list.Num && !e.Gone && !e.Entry.IsPlainValue()
	})
}
