package todo

// A Txn reads lists and entries through these methods, so that each operation sees the changes of the earlier ones.

func (tx *Txn) list(name string) List {
	if i, ok := tx.listIndex[name]; ok {
		return tx.Lists[i]
	}
	return tx.view.List(name)
}

func (tx *Txn) setList(l List) {
	if i, ok := tx.listIndex[l.Name]; ok {
		tx.Lists[i] = l
		return
	}
	tx.listIndex[l.Name] = len(tx.Lists)
	tx.Lists = append(tx.Lists, l)
}

// Pending returns the new state of an entry that the command changed.
func (tx *Txn) Pending(at Ref) *Entry { return &tx.staged(tx.list(at.List).Num, at.ID).Entry }

// staged returns an entry that the command changed.
func (tx *Txn) staged(num, id uint64) *TxnEntry { return &tx.Entries[tx.entryIndex[entryKey{num, id}]] }

func (tx *Txn) entry(listNum, id uint64) (Entry, bool) {
	if i, ok := tx.entryIndex[entryKey{listNum, id}]; ok {
		return tx.Entries[i].Entry, !tx.Entries[i].Gone
	}
	e, ok := tx.stored[entryKey{listNum, id}]
	if !ok {
		if e, ok = tx.view.Entry(listNum, id); ok {
			tx.stored[entryKey{listNum, id}] = e
		}
	}
	return e, ok
}

// The values of setEntry's parameter existed.
const (
	wasInList = true
	newInList = false
)

// setEntry stages the new state of an entry, and updates the command's indexes of UIDs, file names and subtasks. old is
// the previous state, and existed says whether the entry was in the list. Both count only for its first change in the
// command.
func (tx *Txn) setEntry(listNum uint64, e, old Entry, existed bool) {
	key := entryKey{listNum, e.ID}
	if uid := e.More.Get().UID; uid != "" {
		tx.uidAt[uidKey{listNum, uid}] = e.ID
	}
	if file := e.More.Get().File; file != "" {
		tx.fileAt[uidKey{listNum, file}] = e.ID
	}

	i, staged := tx.entryIndex[key]
	oldParent := uint64(0)
	if staged && !tx.Entries[i].Gone {
		oldParent = tx.Entries[i].Entry.More.Get().Parent
	} else if !staged && existed {
		oldParent = old.More.Get().Parent
	}
	tx.relink(listNum, e.ID, oldParent, e.More.Get().Parent)

	if staged {
		tx.Entries[i].Entry, tx.Entries[i].Gone = e, false // Old stays the state before the command
		return
	}
	tx.entryIndex[key] = len(tx.Entries)
	tx.Entries = append(tx.Entries, TxnEntry{Num: listNum, Entry: e, Old: old, Existed: existed})
}
