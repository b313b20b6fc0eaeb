package todo

import (
	"cmp"
	"fmt"
	"strings"
)

// TrashPrefix begins the names of lists in the trash. No request can name them. Such a list keeps its internal number, so its
// entries, its own trash and its history stay where they are.
const TrashPrefix = "\x00"

// TrashedNames returns the name prefix of all trashed lists that had the given name. The most recently deleted list
// sorts first, because its last ID is the highest.
func TrashedNames(name string) string { return TrashPrefix + name + TrashPrefix }

// trashedName returns a list's name in the trash. The rev breaks ties, since an unused list does not raise the last ID.
func trashedName(l *List, rev uint64) string {
	return fmt.Sprintf("%s%016x%016x", TrashedNames(l.Name), ^l.LastID, ^rev)
}

// InTrash reports whether the list is in the trash.
func (l *List) InTrash() bool { return strings.HasPrefix(l.Name, TrashPrefix) }

// OwnName returns the name that the list has, or had before it was deleted.
func (l *List) OwnName() string {
	name, _, _ := strings.Cut(strings.TrimPrefix(l.Name, TrashPrefix), TrashPrefix)
	return name
}

// deleteList moves a list to the trash in constant time. The name keeps the last ID.
func (tx *Txn) deleteList(op *Op, now int64, rev uint64) (Item, Code) {
	list := tx.list(op.List)
	if list.Num == 0 {
		return Item{}, NoList
	}
	if !tx.holds(op.If, true, list.Rev) {
		return Item{}, Precondition
	}
	tx.setList(List{Name: list.Name, LastID: list.LastID})
	more := list.More.Get()
	more.Deleted = now
	list.Name, list.Rev, list.More = trashedName(&list, rev), rev, &more
	tx.setList(list)
	return Item{Kind: DeleteList, List: op.List, Entry: Entry{Rev: rev}, Changed: true}, OK
}

// untrashList restores a deleted list under its old name or an unused one. It reads the trash as it was before the
// command, so it must be the only operation. Check enforces that.
func (tx *Txn) untrashList(op *Op, rev uint64) (Item, Code) {
	list := tx.view.TrashedList(op.List)
	if list.Num == 0 {
		return Item{}, NoTrashedList
	}
	if !tx.holds(op.If, true, list.Rev) {
		return Item{}, Precondition
	}

	to := tx.list(cmp.Or(op.To, op.List))
	if to.Num != 0 || to.LastID != 0 && to.Name != op.List && to.More.Get().Was != list.Num {
		return Item{}, NameTaken
	}

	tx.setList(List{Name: list.Name})
	if to.Name != op.List {
		tx.Renamed = append(tx.Renamed, Renaming{Num: list.Num, To: to.Name})
	}

	more := list.More.Get()
	more.Deleted = 0
	if address := list.Address(); tx.hasAddress(address) {
		more.Address = tx.freeAddress(to.Name, list.Num)
	} else if address != to.Name {
		more.Address = address
	}

	list.Name, list.LastID, list.Rev, list.More = to.Name, max(list.LastID, to.LastID), rev, more.orNil()
	tx.setList(list)
	return Item{Kind: UntrashList, List: list.Name, Entry: Entry{Rev: rev}, Changed: true}, OK
}

// purgeList deletes a list permanently. Its rows stay under a number that no list has, until they are swept. It must be the
// only operation, like untrashList.
func (tx *Txn) purgeList(op *Op, rev uint64) (Item, Code) {
	list, kind := tx.list(op.List), DeleteList
	if list.Num == 0 {
		list, kind = tx.view.TrashedList(op.List), PurgeList
	}
	if list.Num == 0 {
		return Item{}, NoList
	}
	if !tx.holds(op.If, true, list.Rev) {
		return Item{}, Precondition
	}
	tx.Unlinked = append(tx.Unlinked, list.Num)
	tx.setList(List{Name: list.Name, LastID: list.LastID})
	return Item{Kind: kind, List: op.List, Entry: Entry{Rev: rev}, Changed: true}, OK
}

// undoWhole undoes a rev that only deleted a list, restored one or created an empty one. ok is false for any other rev.
func (tx *Txn) undoWhole(items []Item, undone uint64, now int64, rev uint64) (is Item, code Code, ok bool) {
	if len(items) != 1 {
		return is, OK, false
	}
	op := &Op{List: items[0].List}
	switch items[0].Kind {
	case DeleteList:
		if tx.view.TrashedList(op.List).Rev != undone {
			return is, UndoExpired, true
		}
		is, code = tx.untrashList(op, rev)
	case UntrashList, AddList:
		if tx.list(op.List).Rev != undone {
			return is, UndoConflict, true
		}
		is, code = tx.deleteList(op, now, rev)
	default:
		return is, OK, false
	}
	return is, code, true
}
