package todo

import (
	"cmp"

	"todod/fsm/internal/rule"
)

// This file finds out which entries an undo can reverse. undo.go reverses them.

// netChange is the net effect of a rev on one entry.
type netChange struct {
	list    string
	id      uint64
	was, is bool    // whether it was in the list before and after the rev
	origin  Ref     // where the rev moved it from
	home    Ref     // where it was before the rev, which may have moved it several times; zero if the rev added it
	trace   Trace   // if it was in the list before
	trashed Trashed // if it was in the list before, but not after
	exact   bool    // all fields are as the rev left them, not only those that it changed
	change  int     // the index of its change in Txn.also; -1 for none

	stays Code // why the undo skips the entry; OK if it is not skipped
	other Item // with stays: the entry in conflict, if there is one
}

// added reports whether the rev brought the entry into its list.
func (n *netChange) added() bool { return !n.was && n.is }

// removed reports whether the rev took the entry out of its list.
func (n *netChange) removed() bool { return n.was && !n.is }

// edited reports whether the entry was in its list both before and after the rev.
func (n *netChange) edited() bool { return n.was && n.is }

// moved reports whether the rev moved the entry here.
func (n *netChange) moved() bool { return n.origin != Ref{} }

// skipped reports whether the undo leaves the entry as it is.
func (n *netChange) skipped() bool { return n.stays != OK }

// skipWith skips the entry if another one is skipped, for the same reason.
func (n *netChange) skipWith(with *netChange) {
	if !n.skipped() && with.skipped() {
		n.stays, n.other = with.stays, with.other
	}
}

// planUndo returns the net changes of the rev to undo, as netChanges does, and marks those that must be skipped. It gives the
// lists in items their current names.
func (tx *Txn) planUndo(items []Item, undone uint64) (all []netChange, at map[Ref]int, code Code) {
	for i := range items {
		item := &items[i]
		if item.Kind == PatchList && item.Left().List != "" {
			return nil, nil, Renames
		}
		item.List = tx.currentName(item.List)
		item.Origin.List = tx.currentName(item.Origin.List)
	}

	all, at, code = netChanges(items)
	if code != OK {
		return nil, nil, code
	}
	if code := tx.checkUndoBounds(all, undone); code != OK {
		return nil, nil, code
	}

	if tx.follows(rule.UndoFollowsMoves) {
		tx.pairReturned(items, all, at)
	}
	for i := range all {
		n := &all[i]
		n.other, n.stays = tx.checkUndo(n, undone)
	}
	return all, at, OK
}

// netChanges returns the net effect of a rev on each entry, in the order of their first changes, and the index of each entry.
func netChanges(items []Item) (all []netChange, at map[Ref]int, code Code) {
	at = map[Ref]int{}
	record := func(entry Ref, was, is bool) *netChange {
		n, ok := at[entry]
		if !ok {
			n = len(all)
			at[entry] = n
			all = append(all, netChange{list: entry.List, id: entry.ID, was: was})
		}
		all[n].is = is
		return &all[n]
	}

	for i := range items {
		item := &items[i]
		entry := Ref{item.List, item.Entry.ID}
		switch item.Kind {
		case Add, Copy, Untrash:
			record(entry, false, true)
		case Put, Patch, Arrange:
			record(entry, true, true)
		case Delete:
			record(entry, true, false)
		case Move:
			from := *record(item.Origin, true, false)
			if from.was {
				from.home = item.Origin
			}
			to := record(entry, false, true)
			to.origin, to.home = item.Origin, from.home
		case Purge:
			return nil, nil, UndoExpired
		case PatchList: // see undoLists
		default:
			return nil, nil, Final
		}
	}
	return all, at, OK
}

// pairReturned finds the moves that a rev undid or made again, so that its undo is a move too. Its items name each as a restore
// and a deletion. If the copy that links them is gone, the UID tells which restored entries must stay.
func (tx *Txn) pairReturned(items []Item, all []netChange, at map[Ref]int) {
	pair := func(to, from Ref) {
		i, ok := at[to]
		if !ok || to.List == from.List {
			return
		}
		if all[i].added() && !all[i].moved() {
			all[i].origin, all[i].home = from, from
		}
	}
	type identity struct {
		created int64
		uid     string // "" for an entry in its first list, which may be gone: only that knows the UID
	}

	// A deleted entry left a copy in the trash that points to the restored one.
	gone := map[identity]Ref{}
	for i := range items {
		from := Ref{items[i].List, items[i].Entry.ID}
		if items[i].Kind != Delete || !all[at[from]].removed() {
			continue
		}
		if t, ok := tx.trashed(tx.list(from.List).Num, from.ID); !ok {
			gone[identity{items[i].Entry.Created, items[i].Entry.More.Get().UID}] = from
		} else if t.Kind == MovedAway {
			pair(Ref{cmp.Or(tx.nameOf(t.Num), t.List), t.ID}, from)
		}
	}

	// Without that copy, the two have the same time of creation and UID.
	for i := range items {
		if items[i].Kind != Untrash || len(gone) == 0 {
			continue
		}
		e := &items[i].Entry
		list := tx.list(items[i].List)
		from, ok := gone[identity{e.Created, list.UID(e)}]
		if !ok && e.More.Get().UID != "" {
			from, ok = gone[identity{e.Created, ""}]
		}
		if ok {
			pair(Ref{items[i].List, e.ID}, from)
		}
	}
}

// keepTogether skips a moved entry if its original cannot be restored, or if its moved parent is skipped.
func (tx *Txn) keepTogether(all []netChange, at map[Ref]int) {
	for i := range all { // parents come before their subtasks
		n := &all[i]
		if !n.moved() {
			continue
		}
		e, _ := tx.view.Entry(tx.view.List(n.list).Num, n.id)
		parent, ok := at[Ref{n.list, e.More.Get().Parent}]
		if ok && all[parent].moved() {
			n.skipWith(&all[parent])
		}
		n.skipWith(&all[at[n.origin]])
	}

	// The original of a skipped entry must not come back, or the entry would exist twice.
	for i := len(all) - 1; i >= 0; i-- {
		if n := &all[i]; n.moved() {
			all[at[n.origin]].skipWith(n)
		}
	}
}

// currentName returns the current name of a list given a former name.
func (tx *Txn) currentName(name string) string {
	l := tx.list(name)
	if was := l.More.Get().Was; l.Num == 0 && was != 0 {
		return cmp.Or(tx.nameOf(was), name)
	}
	return name
}

// checkUndo checks that an entry is still as the rev left it, and that the data for the undo still exists. Changes of
// other fields do not matter.
func (tx *Txn) checkUndo(n *netChange, rev uint64) (Item, Code) {
	num := tx.list(n.list).Num
	e, live := tx.entry(num, n.id)
	is := Item{}
	if live {
		is = Item{Kind: Undo, List: n.list, Entry: e}
	}

	trace, traced := tx.view.Trace(num, n.id, rev)
	n.trace = trace
	n.exact = !n.is // an absent entry has no fields that could differ
	if n.is != live {
		return is, UndoConflict
	}
	if live {
		n.exact = tx.unchangedSince(num, n.id, e.Rev, rev)
	}
	if !n.exact {
		onlyOtherFields := n.was && traced && trace.stillIn(&e)
		if !onlyOtherFields {
			return is, UndoConflict
		}
	}

	if n.was && !traced {
		return is, UndoExpired
	}
	if !n.removed() {
		return is, OK
	}
	t, ok := tx.trashed(num, n.id)
	if !ok || t.Erased() || !tx.unchangedSince(num, n.id, t.Rev, rev) {
		return is, UndoExpired
	}
	n.trashed = t
	return is, OK
}

// unchangedSince reports whether an entry, last changed by the rev last, is in the state in which rev left it. That is so if
// all later changes were undone.
func (tx *Txn) unchangedSince(num, id, last, rev uint64) bool {
	for range MaxTraces {
		if last <= rev {
			break
		}
		t, _ := tx.view.Trace(num, id, last)
		last = t.As
	}
	return last == rev
}
