package todo

// A Txn reads lists and entries through these methods, so that each operation sees the changes of the earlier ones.

func (tx *Txn) list(name string) List {
	if i, ok := tx.listAt[name]; ok {
		return tx.Lists[i]
	}
	return tx.view.List(name)
}

func (tx *Txn) setList(l List) {
	if i, ok := tx.listAt[l.Name]; ok {
		tx.Lists[i] = l
		return
	}
	tx.listAt[l.Name] = len(tx.Lists)
	tx.Lists = append(tx.Lists, l)
}

// Pending returns the new state of an entry that the command changed.
func (tx *Txn) Pending(at Ref) *Entry { return &tx.staged(tx.list(at.List).Num, at.ID).Entry }

// staged returns an entry that the command changed.
func (tx *Txn) staged(num, id uint64) *TxnEntry { return &tx.Entries[tx.entryAt[entryKey{num, id}]] }

func (tx *Txn) entry(num, id uint64) (Entry, bool) {
	if i, ok := tx.entryAt[entryKey{num, id}]; ok {
		return tx.Entries[i].Entry, !tx.Entries[i].Gone
	}
	e, ok := tx.stored[entryKey{num, id}]
	if !ok {
		if e, ok = tx.view.Entry(num, id); ok {
			tx.stored[entryKey{num, id}] = e
		}
	}
	return e, ok
}

// setEntry records the new state of an entry. old is its previous state.
func (tx *Txn) setEntry(num uint64, e, old Entry, existed bool) {
	key := entryKey{num, e.ID}
	if uid := e.More.Get().UID; uid != "" {
		tx.uidAt[uidKey{num, uid}] = e.ID
	}
	if file := e.More.Get().File; file != "" {
		tx.fileAt[uidKey{num, file}] = e.ID
	}
	i, staged := tx.entryAt[key]
	parent := uint64(0)
	if staged && !tx.Entries[i].Gone {
		parent = tx.Entries[i].Entry.More.Get().Parent
	} else if !staged && existed {
		parent = old.More.Get().Parent
	}
	tx.relink(num, e.ID, parent, e.More.Get().Parent)
	if staged {
		tx.Entries[i].Entry, tx.Entries[i].Gone = e, false // Old stays the state before the command
		return
	}
	tx.entryAt[key] = len(tx.Entries)
	tx.Entries = append(tx.Entries, TxnEntry{Num: num, Entry: e, Old: old, Existed: existed})
}
