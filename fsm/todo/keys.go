package todo

import "todod/fsm/internal/rule"

// A to-do's key is its UID. An operation with Op.Key is resolved here, in Apply, so that racing requests agree on whether the
// to-do exists.

// Key checks the key of a to-do, which is any UID that is not empty.
func Key(key string) error {
	if key == "" {
		return invalid("key", "must not be empty")
	}
	return withFieldName(UID(key), "key")
}

// checkKey validates an operation that names its to-do by key, which is the to-do's UID. A UID among the fields must
// equal the key, and is removed. Otherwise, naming a to-do by its generated UID would store that UID as a custom one.
func (op *Op) checkKey() error {
	if op.Key == "" {
		return nil
	}
	if err := Key(op.Key); err != nil {
		return err
	}
	if op.ID != 0 || op.IDOf != 0 {
		return invalid("key", "must not be given with id or id_of")
	}
	if !op.takesKey() {
		return invalid("key", "belongs to put, patch, delete and check")
	}

	uid := op.Fields.More.Get().UID
	if uid == "" && op.Fields.Set&FieldUID == 0 {
		return nil
	}
	if uid != op.Key {
		return invalid("uid", "must be the same as the key, or be left out")
	}
	op.Fields.Set &^= FieldUID
	op.Fields.More = op.Fields.More.withUID("")
	return nil
}

// titleIsKey reports whether an entry has the title that the put of a value gives it.
func (e *Entry) titleIsKey() bool { return e.Title != "" && e.Title == e.More.Get().UID }

// takesKey reports whether the operation may name its to-do by key.
func (op *Op) takesKey() bool {
	return op.Kind == Put || op.Kind == Delete || op.Kind == Check || op.Kind == Patch && op.Action == 0
}

// hasKeyIn reports whether the command names a to-do of a list by key.
func (c *Command) hasKeyIn(list string) bool {
	for i := range c.Ops {
		if c.Ops[i].Key != "" && c.Ops[i].List == list {
			return true
		}
	}
	return false
}

// MayCreate reports whether the operation creates its to-do if the key is missing.
func (op *Op) MayCreate() bool {
	if op.Key == "" {
		return false
	}
	return op.Kind == Put || op.Create && op.Fields.Set&FieldTitle != 0
}

// NewFields returns the fields of the to-do that an Add, or an operation with a key, creates.
func (op *Op) NewFields() Fields {
	f := op.Fields
	if op.Kind == Patch {
		e := new(Entry).With(&f)
		f = Fields{Set: f.Set, Title: e.Title, Date: e.Date, Done: e.Done, More: e.More}
	}
	isOwnCopy := f.More != nil && f.More != op.Fields.More
	switch {
	case op.Key == "":
	case isOwnCopy: // With has made it
		f.More.UID = op.Key
	default:
		f.More = f.More.withUID(op.Key)
	}
	return f
}

func (m *More) withUID(uid string) *More {
	c := *m.Get()
	c.UID = uid
	return c.Normalized()
}

// byKey runs an operation that names its to-do by key. Its conditions compare with that to-do, never with the list.
func (tx *Txn) byKey(op *Op, now int64, rev uint64) (Item, Code) {
	list := tx.list(op.List)
	if e, ok := tx.entryByUID(&list, op.Key, 0); ok {
		return tx.onEntry(op, list, e, now, rev)
	}

	// No to-do has the key.
	switch {
	case len(op.If.Match) > 0: // a missing to-do never satisfies If-Match
		return Item{}, Precondition
	case op.At != 0: // the to-do that the receiving node read is gone
		return Item{}, Outdated
	case op.MayCreate(): // a Put, or a Patch with Create and a title
		add := Op{Kind: Add, List: op.List, Fields: op.NewFields(), Made: op.Made}
		add.DefaultReminder = op.Create && op.DefaultReminder // only a Patch can ask for the default reminder
		return tx.add(&add, now, rev)
	case !list.exists():
		return op.onMissing(Item{}, NoList) // a refusal, unless op accepts a missing to-do
	}
	return op.onMissing(Item{}, NoEntry)
}

// IsStoreStep reports whether the operation is one that a key-value store has: the put of a value, a check, or a delete by key.
func (op *Op) IsStoreStep() bool {
	return op.isMeantAsValue() || op.Kind == Check || op.Kind == Delete && op.Key != ""
}

// usesFormerName reports whether a step of a store names a list that has another name now. Its keys must not count as
// missing, and a put must not create a new list, because either would free every lock.
func (tx *Txn) usesFormerName(op *Op) bool {
	if !op.IsStoreStep() {
		return false
	}
	name := tx.list(op.List)
	return tx.renamedFrom(&name).Num != 0
}

// isReserved reports whether a name is the former one of a list of values. Only AddList creates a list under such a name,
// because the programs that still use it would find their keys missing and their locks free.
func (tx *Txn) isReserved(name *List) bool {
	return tx.renamedFrom(name).More.Get().Values
}

// renamedFrom returns the living list that once had a name which is now unused. Its Num is 0 if there is none.
func (tx *Txn) renamedFrom(name *List) List {
	if name.exists() || !tx.follows(rule.FormerNamesStay) {
		return List{}
	}
	was := name.More.Get().Was
	if was == 0 {
		return List{}
	}
	if list := tx.list(tx.nameOf(was)); list.Num == was { // else it was deleted since
		return list
	}
	return List{}
}

// ListToCreate returns the name of the list that the operation creates if it is missing, or "".
func (op *Op) ListToCreate() string {
	switch {
	case op.Kind == Move, op.Kind == Copy:
		return op.To
	case op.Kind == Add, op.Kind == AddList, op.Kind == Share && op.May != NoRight, op.MayCreate():
		return op.List
	}
	return ""
}

// entryByUID returns the entry of a list that has a UID. It ignores the entry with ID except.
func (tx *Txn) entryByUID(list *List, uid string, except uint64) (Entry, bool) {
	if !list.exists() {
		return Entry{}, false
	}
	id := tx.idByUID(list, uid, except)
	if id == 0 {
		return Entry{}, false
	}
	return tx.entry(list.Num, id)
}

// conflictItem returns the item to report for an operation that was refused for its result e. After UIDTaken that is
// the other entry with the UID. Any other refusal keeps the given item.
func (tx *Txn) conflictItem(code Code, item Item, list *List, e *Entry) Item {
	if code != UIDTaken || !tx.follows(rule.ConflictNamesHolder) {
		return item
	}
	other, _ := tx.entryByUID(list, list.UID(e), e.ID)
	return Item{Kind: Put, List: list.Name, Entry: other}
}
