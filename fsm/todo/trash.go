package todo

import (
	"cmp"
	"slices"

	"todod/fsm/internal/rule"
)

// TrashKind records how an entry left its list. Kinds are stored: never renumber them.
type TrashKind uint8

// The kinds of rows in the trash.
const (
	Deleted   TrashKind = 1
	MovedAway TrashKind = 2 // to another list. The row holds the new location, for requests that use the old ID
)

// Trashed is a row in the trash of a list.
type Trashed struct {
	Kind   TrashKind
	Rev    uint64   // of the command that removed the entry from the list
	At     int64    // when, Unix ms
	Entry  Entry    // its last state
	Undone bool     // the command that added it was undone. Such entries are the first to leave a full trash
	Root   uint64   // the ancestor whose deletion included it; 0: it was deleted directly
	With   []uint64 // the descendants that were deleted with it, parents first
	List   string   // of MovedAway: the other list, by its name at that time
	ID     uint64   // of the entry there
	Num    uint64   // of that list
}

// Erase removes the text from the copy of a moved entry. It keeps what requests for the old ID or file name need.
func (t *Trashed) Erase() {
	e, m := &t.Entry, t.Entry.More.Get()
	*e = Entry{ID: e.ID, Rev: e.Rev, Created: e.Created, Updated: e.Updated, More: (&More{UID: m.UID, File: m.File}).Normalized()}
}

// Erased reports whether Erase was called. Every other entry has a title.
func (t *Trashed) Erased() bool { return t.Kind == MovedAway && t.Entry.Title == "" }

// TxnTrash is a row of the trash that a command changed.
type TxnTrash struct {
	Num     uint64  // of its list
	Now     Trashed // the new state; if Gone, the last one
	Old     Trashed // the state before the command
	Existed bool    // it was in the trash before the command
	Gone    bool    // it is no longer in the trash
	Purged  bool    // it was deleted permanently, not restored
}

// discard moves an entry and its subtasks into the trash.
func (tx *Txn) discard(list List, e Entry, now int64, rev uint64) Code {
	subtasks, code := tx.descendants(list.Num, e.ID)
	if code != OK || tx.exceedsBatch(len(subtasks)) {
		return TooMany
	}
	root := Trashed{Kind: Deleted, Rev: rev, At: now, Entry: e}
	for i := range subtasks {
		root.With = append(root.With, subtasks[i].ID) // so that they are restored or purged together
	}
	tx.toTrash(&list, root)
	for i := range subtasks {
		tx.toTrash(&list, Trashed{Kind: Deleted, Rev: rev, At: now, Entry: subtasks[i], Root: e.ID})
		tx.sideEffects = append(tx.sideEffects, Item{Kind: Delete, List: list.Name, Entry: subtasks[i], Changed: true})
	}
	tx.setList(list)
	return OK
}

// exceedsBatch reports whether changing one entry plus the given number of others would exceed MaxBatch.
func (tx *Txn) exceedsBatch(others int) bool {
	return others > 0 && len(tx.Entries)+1+others > MaxBatch
}

func (tx *Txn) toTrash(list *List, t Trashed) {
	if tx.follows(rule.RestoredFindsSection) {
		list.forgetRenameOf(t.Entry.More.Get().Section)
	}
	tx.remove(list, t.Entry)
	tx.setTrash(list.Num, t.Entry.ID, t)
}

// findInTrash finds the entry for an Untrash or a Purge, and checks the precondition.
func (tx *Txn) findInTrash(op *Op) (list List, t Trashed, item Item, code Code) {
	list = tx.list(op.List)
	if !list.exists() {
		return list, t, item, NoList
	}
	t, ok := tx.trashed(list.Num, op.ID)
	if !ok || t.Kind != Deleted { // the trash also has rows that only point to moved entries
		return list, t, item, NotInTrash
	}
	item = Item{Kind: op.Kind, List: op.List, Entry: t.Entry}
	if !tx.conditionHolds(op.If, targetExists, t.Entry.Rev) {
		return list, t, item, Precondition
	}
	return list, t, item, OK
}

// untrash takes an entry out of the trash, with its old ID. It also takes out the entries that were deleted with it.
func (tx *Txn) untrash(op *Op, now int64, rev uint64) (Item, Code) {
	list, t, result, code := tx.findInTrash(op)
	if code != OK {
		return result, code
	}
	if tx.lifetimeEnded(&t, t.Entry) {
		return result, LifetimeEnded
	}

	subtaskIDs := tx.deletedWith(list.Num, &t)
	if tx.exceedsBatch(len(subtaskIDs)) {
		return result, TooMany
	}
	if list.Entries+uint64(1+len(subtaskIDs)) > MaxEntries {
		return result, ListFull
	}

	list.Rev = rev
	for _, id := range append([]uint64{op.ID}, subtaskIDs...) {
		t, _ := tx.trashed(list.Num, id)
		item := Item{Kind: Untrash, List: op.List, Entry: restoredEntry(&t, now, rev), Changed: true}
		if item, code = tx.checkRestored(&list, item); code != OK {
			return item, code
		}
		tx.fromTrash(&list, t, item.Entry)
		tx.sideEffects = append(tx.sideEffects, item)
		tx.adoptWaiting(&list, &item.Entry, now, rev) // entries that named its UID as their parent become subtasks
		tx.adoptRestored(&list, &item.Entry, now, rev)
	}

	tx.setList(list)
	// The first restored entry is the one that the operation names.
	result = tx.sideEffects[0]
	tx.sideEffects = tx.sideEffects[1:]
	return result, OK
}

// restoredEntry returns a trashed entry with a new rev and update time.
func restoredEntry(t *Trashed, now int64, rev uint64) Entry {
	e := t.Entry
	e.Rev, e.Updated = rev, now
	return e
}

// deletedWith returns the IDs of the entries that were deleted with t and are still in the trash. It returns nil if the
// command has exceeded a bound.
func (tx *Txn) deletedWith(listNum uint64, t *Trashed) (ids []uint64) {
	candidates := t.With
	if tx.follows(rule.BoundedTrees) { // subtasks that were restored by themselves must not count
		hasLeftTree := func(id uint64) bool { return tx.trashedRoot(listNum, id) != t.Entry.ID }
		candidates = slices.DeleteFunc(slices.Clone(t.With), hasLeftTree)
	}
	if !tx.takeAlong(listNum, candidates...) {
		return nil
	}

	for _, id := range candidates {
		if tx.readTooMuch() {
			return nil
		}
		if along, ok := tx.trashed(listNum, id); ok && along.Root == t.Entry.ID && along.Rev == t.Rev {
			ids = append(ids, id)
		}
	}
	return ids
}

// fromTrash moves an entry out of the trash into its list, in the state e.
func (tx *Txn) fromTrash(list *List, t Trashed, e Entry) {
	tx.dropTrash(list.Num, t, rowRestored)
	list.Entries++
	if !e.Done {
		list.Open++
	}
	tx.setEntry(list.Num, e, t.Entry, newInList)
	tx.staged(list.Num, e.ID).Back = t.Rev
}

// checkRestored checks a restored entry against its list, and gives its section the present name. If its parent is no longer valid,
// it goes to the top level. If its UID is taken, it returns the entry that has the UID.
func (tx *Txn) checkRestored(list *List, item Item) (Item, Code) {
	e := &item.Entry
	if section := e.More.Get().Section; section != "" && tx.follows(rule.RestoredFindsSection) {
		e.More = e.More.inSection(list.More.Get().presentSection(section))
	}

	code := tx.checkEntry(list, e, nil)
	if code == NoParent || code == Cycle || code == TooDeep || code == TooManyDescendants {
		m := *e.More
		m.Above = cmp.Or(tx.uidOfDeletedParent(list, m.Parent), m.Above)
		m.Parent = 0
		e.More = m.Normalized()
		code = tx.checkEntry(list, e, nil)
	}
	if other := tx.idByUID(list, list.UID(e), e.ID); other != 0 {
		item.Entry, _ = tx.entry(list.Num, other)
		code = UIDTaken
	}
	return item, code
}

// purge deletes an entry in the trash permanently, with the subtasks that were deleted with it. The list does not change.
func (tx *Txn) purge(op *Op) (Item, Code) {
	list, t, item, code := tx.findInTrash(op)
	hasSkippedTrash := code == NotInTrash && t.Kind == Deleted && t.Entry.MayExpire() // by an earlier Delete of the command
	if hasSkippedTrash && tx.follows(rule.EndedLifetimes) {
		return Item{Kind: Purge, List: op.List, Entry: t.Entry, Changed: true}, OK
	}
	if code != OK {
		return item, code
	}
	subtaskIDs := tx.deletedWith(list.Num, &t)
	tx.dropTrash(list.Num, t, rowPurged)
	if i, ok := tx.entryIndex[entryKey{list.Num, t.Entry.ID}]; ok { // the same command has deleted it
		tx.Entries[i].KeyPurged = list.HoldsValue(&t.Entry) || t.Entry.MayExpire()
	}
	for _, id := range subtaskIDs {
		child, _ := tx.trashed(list.Num, id)
		tx.dropTrash(list.Num, child, rowPurged)
		tx.sideEffects = append(tx.sideEffects, Item{Kind: Purge, List: op.List, Entry: child.Entry, Changed: true})
	}
	item.Changed = true
	return item, OK
}

func (tx *Txn) trashed(listNum, id uint64) (Trashed, bool) {
	if i, ok := tx.trashIndex[entryKey{listNum, id}]; ok {
		return tx.Trash[i].Now, !tx.Trash[i].Gone
	}
	return tx.view.Trashed(listNum, id)
}

func (tx *Txn) trashedRoot(listNum, id uint64) uint64 {
	if i, ok := tx.trashIndex[entryKey{listNum, id}]; ok {
		return tx.Trash[i].Now.Root
	}
	return tx.view.TrashedRoot(listNum, id)
}

// setTrash records the new state of a row of the trash.
func (tx *Txn) setTrash(listNum, id uint64, t Trashed) *TxnTrash {
	key := entryKey{listNum, id}
	i, ok := tx.trashIndex[key]
	if !ok {
		i = len(tx.Trash)
		tx.trashIndex[key] = i
		old, existed := tx.view.Trashed(listNum, id)
		tx.Trash = append(tx.Trash, TxnTrash{Num: listNum, Old: old, Existed: existed})
	}
	row := &tx.Trash[i]
	row.Now, row.Gone, row.Purged = t, false, false
	return row
}

// The values of dropTrash's parameter purged.
const (
	rowPurged   = true
	rowRestored = false
)

// dropTrash records that a row of the trash was deleted.
func (tx *Txn) dropTrash(listNum uint64, t Trashed, purged bool) {
	row := tx.setTrash(listNum, t.Entry.ID, t)
	row.Gone, row.Purged = true, purged
}
