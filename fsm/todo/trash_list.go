package todo

import (
	"cmp"
	"fmt"
	"strings"

	"todod/fsm/internal/rule"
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

// deleteList moves a list to the trash in constant time, by giving it a hidden name. The old name keeps the last ID, so
// that a new list of that name reuses no ID.
func (tx *Txn) deleteList(op *Op, now int64, rev uint64) (Item, Code) {
	list := tx.list(op.List)
	if !list.exists() {
		return Item{}, NoList
	}
	if !tx.conditionHolds(op.If, targetExists, list.Rev) {
		return Item{}, Precondition
	}
	tx.setList(List{Name: list.Name, LastID: list.LastID})
	more := list.More.Get()
	more.Deleted = now
	list.Name = trashedName(&list, rev)
	list.Rev = rev
	list.More = &more
	tx.setList(list)
	return Item{Kind: DeleteList, List: op.List, Entry: Entry{Rev: rev}, Changed: true}, OK
}

// untrashList restores a deleted list under its old name or an unused one. It reads the trash as it was before the
// command, so it must be the only operation. Check enforces that.
func (tx *Txn) untrashList(op *Op, now int64, rev uint64) (Item, Code) {
	list := tx.view.TrashedList(op.List)
	if !list.exists() {
		return Item{}, NoTrashedList
	}
	if !tx.conditionHolds(op.If, targetExists, list.Rev) {
		return Item{}, Precondition
	}

	// A name that was ever used keeps its LastID, and after a rename Was has the number of the renamed list. A name
	// that another list once had stays taken.
	target := tx.list(cmp.Or(op.To, op.List))
	ownFormerName := target.Name == op.List || target.More.Get().Was == list.Num
	usedByOther := target.LastID != 0 && !ownFormerName
	if target.exists() || usedByOther {
		return Item{}, NameTaken
	}

	tx.setList(List{Name: list.Name}) // frees the list's hidden name in the trash
	if target.Name != op.List {
		tx.Renamed = append(tx.Renamed, Renaming{Num: list.Num, To: target.Name})
	}

	more := list.More.Get()
	more.Deleted = 0
	if address := list.Address(); tx.hasAddress(address) { // another list has taken its CalDAV address
		more.Address = tx.freeAddress(target.Name, list.Num)
	} else if address != target.Name { // the default address is the name, so store any other
		more.Address = address
	}

	hadSuccessor := target.LastID > list.LastID // another list has had entries under the name, and perhaps its locks
	list.Name = target.Name
	list.LastID = max(list.LastID, target.LastID) // no ID is used twice under one name
	list.Rev = rev
	list.More = more.orNil()
	tx.setList(list)
	if hadSuccessor && tx.follows(rule.EndedLifetimes) {
		tx.endLifetimes(&list, now, rev)
	}
	return Item{Kind: UntrashList, List: list.Name, Entry: Entry{Rev: rev}, Changed: true}, OK
}

// purgeList permanently deletes the list with a name, or else the last deleted list of that name. Its rows stay under a
// number that no list has, until they are swept. It must be the only operation, like untrashList.
func (tx *Txn) purgeList(op *Op, rev uint64) (Item, Code) {
	// To clients, purging a list outside the trash is a deletion.
	list := tx.list(op.List)
	kind := DeleteList
	if !list.exists() {
		list = tx.view.TrashedList(op.List)
		kind = PurgeList
	}
	if !list.exists() {
		return Item{}, NoList
	}
	if !tx.conditionHolds(op.If, targetExists, list.Rev) {
		return Item{}, Precondition
	}
	tx.Unlinked = append(tx.Unlinked, list.Num)
	tx.setList(List{Name: list.Name, LastID: list.LastID}) // a new list of this name must reuse no ID
	return Item{Kind: kind, List: op.List, Entry: Entry{Rev: rev}, Changed: true}, OK
}

// undoWholeList undoes a rev that only deleted a list, restored one or created an empty one. ok is false for any other rev.
func (tx *Txn) undoWholeList(items []Item, undoneRev uint64, now int64, rev uint64) (item Item, code Code, ok bool) {
	if len(items) != 1 {
		return item, OK, false
	}
	op := &Op{List: items[0].List}
	switch items[0].Kind {
	case DeleteList:
		if tx.view.TrashedList(op.List).Rev != undoneRev { // the last deleted list of the name is gone, or is another one
			return item, UndoExpired, true
		}
		item, code = tx.untrashList(op, now, rev)
	case UntrashList, AddList:
		if tx.list(op.List).Rev != undoneRev { // the list was changed since
			return item, UndoConflict, true
		}
		item, code = tx.deleteList(op, now, rev)
	default:
		return item, OK, false
	}
	return item, code, true
}
