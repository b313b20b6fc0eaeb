package format0

import (
	"cmp"
	"slices"

	"todod/fsm/todo"
)

// The rules of format 0. Those of package todo would give other results: they refuse to change a UID, limit subtasks,
// reopen the subtasks of a repeating to-do, keep deleted lists, and undo in part.

// The limits of format 0.
const (
	maxEntries = 1_000_000
	maxBatch   = 1000
	maxDepth   = 5
)

// trashVersion is the cluster version of format 0 that brought the trash. Format 1 counts its versions anew.
const trashVersion = 2

// hasTrash reports whether the cluster had trash, history and completion times.
func (r *replica) hasTrash() bool { return r.meta.version >= trashVersion }

// rev is the rev that the current command takes if it changes something.
func (r *replica) rev() uint64 { return r.meta.Rev + 1 }

// stamped returns an entry as changed by the current command.
func (r *replica) stamped(e todo.Entry) todo.Entry {
	e.Rev, e.Updated = r.rev(), r.meta.Time
	return e
}

// with returns an entry with some optional fields changed.
func with(e todo.Entry, change func(*todo.More)) todo.Entry {
	m := *e.More.Get()
	change(&m)
	e.More = m.Normalized()
	return e
}

// report records a change of the current operation.
func (r *replica) report(kind todo.Kind, list string, e todo.Entry) *todo.Item {
	r.also = append(r.also, todo.Item{Kind: kind, List: list, Entry: e, Changed: true})
	return &r.also[len(r.also)-1]
}

// write stores an entry, or removes it if gone is set, and updates its list.
func (r *replica) write(list string, e todo.Entry, gone bool) *todo.TxnEntry {
	l := r.List(list)
	old, existed := r.Entry(l.Num, e.ID)
	if existed {
		for _, k := range append(indexKeys(l.Num, &old), key(tabEntry, l.Num, e.ID)) {
			r.set(k, nil)
		}
		l.Entries--
		if !old.Done {
			l.Open--
		}
	}

	if !gone {
		r.putEntry(l.Num, &e)
		l.Entries++
		if !e.Done {
			l.Open++
		}
	}

	l.LastID, l.Rev = max(l.LastID, e.ID), r.rev()
	r.putList(l)

	at := [2]uint64{l.Num, e.ID}
	t := cmp.Or(r.touched[at], &todo.TxnEntry{Num: l.Num, Old: old, Existed: existed})
	t.Entry, t.Gone, r.touched[at] = e, gone, t
	return t
}

func (r *replica) toTrash(list string, t todo.Trashed) {
	t.Rev, t.At = r.rev(), r.meta.Time
	if num := r.write(list, t.Entry, true).Num; r.hasTrash() {
		r.put(key(tabTrash, num, t.Entry.ID), &t)
	}
}

func (r *replica) fromTrash(list string, t todo.Trashed, e todo.Entry) {
	touched := r.write(list, e, false)
	touched.Back = t.Rev
	if t.Rev != r.rev() { // otherwise this command deleted it
		touched.Old = t.Entry
	}
	r.set(key(tabTrash, touched.Num, e.ID), nil)
	r.report(todo.Untrash, list, e)
}

// create returns a list, which it creates if it does not exist.
func (r *replica) create(name string) todo.List {
	l := r.List(name)
	if l.Num == 0 {
		l.Num, l.More = r.meta.nextList, nil
		r.meta.nextList++
		r.putList(l)
	}
	return l
}

// holds evaluates a precondition. A rev of 0 means that the list does not exist.
func (r *replica) holds(c todo.Condition, rev uint64) bool {
	at := todo.ETag{Epoch: r.meta.Epoch, Rev: rev}
	return (len(c.Match) == 0 || rev != 0 && todo.Matches(c.Match, at)) && (rev == 0 || !todo.Matches(c.NoneMatch, at))
}

// op runs an operation and reports its changes, first that of the entry or list that it names.
func (r *replica) op(op *todo.Op) todo.Code {
	l := r.List(op.List)
	switch {
	case op.Kind == todo.Undo:
		return r.undo(op.Rev)
	case l.Num == 0 && op.Kind != todo.Add:
		return todo.NoList
	case op.Kind == todo.Untrash || op.Kind == todo.Purge:
		return r.trashOp(op, l)
	case op.Kind != todo.Add && op.Kind != todo.DeleteList && op.Kind != todo.PatchList:
		return r.entryOp(op, l)
	case !r.holds(op.If, l.Rev):
		return todo.Precondition
	case op.Kind == todo.PatchList:
		return r.patchList(l, cmp.Or(op.To, l.Name), cmp.Or(op.ListFields, new(todo.ListFields)))
	case op.Kind == todo.DeleteList:
		r.putList(todo.List{Name: l.Name, LastID: l.LastID})
		r.report(op.Kind, l.Name, todo.Entry{Rev: r.rev()})
		return todo.OK
	case l.Entries >= maxEntries:
		return todo.ListFull
	}

	e := todo.Added(r.stamped(todo.Entry{ID: l.LastID + 1, Done: op.Fields.Done, Created: r.meta.Time}), &op.Fields)
	return r.save(op.Kind, r.create(l.Name), e, nil)
}

// save stores an entry if it fits into its list. old are its optional fields so far.
func (r *replica) save(kind todo.Kind, l todo.List, e todo.Entry, old *todo.More) todo.Code {
	if !r.hasTrash() {
		e.More = nil
	}
	code := r.fits(l.Num, &e, old)
	r.write(l.Name, e, false)
	r.report(kind, l.Name, e)
	return code
}

func (r *replica) entryOp(op *todo.Op, l todo.List) todo.Code {
	old, ok := r.Entry(l.Num, op.ID)
	computedFrom := old.Rev
	if t := r.touched[[2]uint64{l.Num, op.ID}]; t != nil {
		computedFrom = t.Old.Rev
	}

	switch {
	case !ok:
		return todo.NoEntry
	case !r.holds(op.If, old.Rev):
		return todo.Precondition
	case (op.At != 0 || op.Next != nil) && op.At != computedFrom:
		return todo.Outdated
	case op.Kind == todo.Put || op.Kind == todo.Patch:
		return r.change(op, l, old)
	case op.Kind == todo.Arrange:
		return r.arrange(op)
	case op.Kind == todo.Move && op.To == op.List:
		r.also = append(r.also, todo.Item{Kind: op.Kind, List: l.Name, Entry: old, Origin: todo.Ref{List: l.Name, ID: old.ID}})
		return todo.OK
	}

	ids, _ := r.subtree(l.Num, old.ID)
	switch {
	case len(ids) > maxBatch, op.Kind == todo.Delete && r.tooMany(len(ids)):
		return todo.TooMany
	case op.Kind != todo.Delete:
		return r.move(op, l, ids)
	}

	t := todo.Trashed{Kind: todo.Deleted, With: ids[1:]}
	for _, id := range ids {
		t.Entry, _ = r.Entry(l.Num, id)
		r.toTrash(l.Name, t)
		r.report(op.Kind, l.Name, t.Entry)
		t.With, t.Root = nil, old.ID
	}
	return todo.OK
}

// tooMany reports whether a to-do with its subtasks, n in all, would exceed the size of a command.
func (r *replica) tooMany(n int) bool { return n > 1 && len(r.touched)+n > maxBatch }

func (r *replica) change(op *todo.Op, l todo.List, old todo.Entry) todo.Code {
	patch := todo.Op{Kind: todo.Patch, Fields: op.Fields}
	if op.Kind == todo.Put {
		patch.Fields.Set = allFields
	}
	e := todo.Changed(&patch, &old, r.meta.Time)
	if e.Done && !old.Done && e.More.Get().Repeat != "" {
		if op.Next == nil {
			return todo.Outdated
		}
		if op.Next.Date != "" {
			e = with(e, func(m *todo.More) { m.Repeat = op.Next.Repeat })
			e.Done, e.Date = false, op.Next.Date
		}
	}
	if e.Same(&old) {
		r.report(op.Kind, l.Name, old).Changed = false
		return todo.OK
	}
	return r.save(op.Kind, l, r.stamped(e), old.More.Get())
}

// arrange uses the rule of version 1, which is that of format 0.
func (r *replica) arrange(op *todo.Op) todo.Code {
	tx := todo.NewTxn(r)
	out := tx.Do(todo.Command{Ops: []todo.Op{{Kind: op.Kind, List: op.List, ID: op.ID, Where: op.Where}}}, r.meta.Time, r.rev())
	for _, e := range tx.Entries {
		r.write(op.List, e.Entry, false)
	}
	r.also = out.Items
	return out.Code
}

// move moves or copies a to-do with its subtasks.
func (r *replica) move(op *todo.Op, from todo.List, ids []uint64) todo.Code {
	to, newID := r.create(op.To), map[uint64]uint64{}
	if to.Entries+uint64(len(ids)) > maxEntries {
		return todo.ListFull
	}
	for _, id := range ids {
		old, _ := r.Entry(from.Num, id)
		e := with(r.stamped(old), func(m *todo.More) { m.Place, m.Parent = todo.Place{}, newID[m.Parent] })
		to.LastID++
		e.ID, newID[id] = to.LastID, to.LastID
		if op.Kind == todo.Copy {
			e = with(e, func(m *todo.More) { m.UID = "" })
			e.Created = r.meta.Time
		} else {
			r.toTrash(from.Name, todo.Trashed{Kind: todo.MovedAway, Entry: old, List: to.Name, ID: e.ID, Num: to.Num})
		}
		if r.uidTaken(to.Num, &e) {
			return todo.UIDTaken
		}
		r.write(to.Name, e, false)
		r.report(op.Kind, to.Name, e).Origin = todo.Ref{List: from.Name, ID: id}
	}
	return todo.OK
}

// trashOp restores or purges an entry and those that were deleted with it.
func (r *replica) trashOp(op *todo.Op, l todo.List) todo.Code {
	root, _ := r.Trashed(l.Num, op.ID)
	all := []todo.Trashed{root}
	for _, id := range root.With {
		if t, _ := r.Trashed(l.Num, id); t.Root == op.ID && t.Rev == root.Rev {
			all = append(all, t)
		}
	}

	switch {
	case root.Kind != todo.Deleted:
		return todo.NotInTrash
	case !r.holds(op.If, root.Entry.Rev):
		return todo.Precondition
	case op.Kind == todo.Purge:
		for _, t := range all {
			r.set(key(tabTrash, l.Num, t.Entry.ID), nil)
			r.report(op.Kind, l.Name, t.Entry)
		}
		return todo.OK
	case r.tooMany(len(all)):
		return todo.TooMany
	case l.Entries+uint64(len(all)) > maxEntries:
		return todo.ListFull
	}

	for _, t := range all {
		e := r.stamped(t.Entry)
		if code := r.settle(l.Num, &e); code != todo.OK {
			return code
		}
		r.fromTrash(l.Name, t, e)
	}
	return todo.OK
}

// settle is fits for a restored entry, which moves to the top level if its parent does not take it.
func (r *replica) settle(num uint64, e *todo.Entry) todo.Code {
	code := r.fits(num, e, nil)
	if slices.Contains([]todo.Code{todo.NoParent, todo.Cycle, todo.TooDeep}, code) {
		*e = with(*e, func(m *todo.More) { m.Parent = 0 })
		return todo.OK
	}
	return code
}

// fits checks an entry against its list. old are its optional fields so far, nil if it is new.
func (r *replica) fits(num uint64, e *todo.Entry, old *todo.More) todo.Code {
	m := e.More.Get()
	switch _, ok := todo.Consistent(e); {
	case !ok:
		return todo.Inconsistent
	case m.UID != old.Get().UID && r.uidTaken(num, e):
		return todo.UIDTaken
	case m.Parent == 0 || m.Parent == old.Get().Parent:
		return todo.OK
	}

	depth := 1
	for id := m.Parent; id != 0; depth++ {
		above, ok := r.Entry(num, id)
		switch {
		case id == e.ID:
			return todo.Cycle
		case depth == maxDepth:
			return todo.TooDeep
		case !ok && id == m.Parent:
			return todo.NoParent
		}
		id = above.More.Get().Parent
	}

	switch ids, height := r.subtree(num, e.ID); {
	case old != nil && len(ids) > maxBatch:
		return todo.TooMany
	case old != nil && depth+height > maxDepth:
		return todo.TooDeep
	}
	return todo.OK
}

// uidTaken reports whether another entry of the list has the UID of e.
func (r *replica) uidTaken(num uint64, e *todo.Entry) bool {
	uid, id := e.More.Get().UID, uint64(0)
	if uid == "" {
		return false
	}
	for _, t := range r.touched {
		if t.Num == num && !t.Gone && t.Entry.ID != e.ID && t.Entry.More.Get().UID == uid {
			return true
		}
	}
	r.get(key(tabUID, num)+uid, &id)
	other, _ := r.Entry(num, id)
	return id != e.ID && other.More.Get().UID == uid
}

// subtree returns an ID and those of its subtasks, level by level, and the number of levels below it.
func (r *replica) subtree(num, id uint64) (ids []uint64, height int) {
	ids = []uint64{id}
	for level := ids; height < maxDepth && len(ids) <= maxBatch; height++ {
		known := len(ids)
		for _, parent := range level {
			for k := range each(r.store.Rows(), tabParent, num, parent) {
				ids = append(ids, numberIn(k, 2))
			}
		}
		if level = ids[known:]; len(level) == 0 {
			break
		}
	}
	return ids, height
}

// patchList sets fields of a list, and its name.
func (r *replica) patchList(l todo.List, name string, f *todo.ListFields) todo.Code {
	was, item := l.More.Get(), r.report(todo.PatchList, name, todo.Entry{Rev: l.Rev})
	more := setFields(was, f.Set, f.ListMore)
	if item.Origin.List, item.Changed = l.Name, more != was || name != l.Name; !item.Changed {
		return todo.OK
	}
	if to := r.List(name); name != l.Name {
		if to.Num != 0 || to.LastID != 0 && to.More.Get().Was != l.Num {
			return todo.NameTaken
		}
		r.putList(todo.List{Name: l.Name, LastID: l.LastID, More: &todo.ListMore{Was: l.Num}})
		var n names
		r.get(key(tabNames, l.Num), &n)
		n.Now, n.Was = name, append(n.Was, formerName{l.Name, r.rev()})
		r.put(key(tabNames, l.Num), &n)
		l.Name, l.LastID = name, max(l.LastID, to.LastID)
	}
	l.More, l.Rev = &more, r.rev()
	r.putList(l)
	item.Entry.Rev, item.ListChange = l.Rev, &todo.ListChange{Num: l.Num, From: was, To: more}
	return todo.OK
}

// setFields returns m with some fields copied from another list.
func setFields(m todo.ListMore, set todo.ListSet, from todo.ListMore) todo.ListMore {
	if set&todo.ListTitle != 0 {
		m.Title = from.Title
	}
	if set&todo.ListColour != 0 {
		m.Colour = from.Colour
	}
	if set&todo.ListArchived != 0 {
		m.Archived = from.Archived
	}
	if set&todo.ListSort != 0 {
		m.Sort = from.Sort
	}
	return m
}
