package todo

import (
	"cmp"

	"todod/fsm/internal/rule"
)

// This file finds out which entries an undo can reverse. undo.go reverses them.

// noEffect is the effectIndex of an entry that the undo has not changed.
const noEffect = -1

// netChange is the net effect of a rev on one entry.
type netChange struct {
	list                       string
	id                         uint64
	existedBefore, existsAfter bool    // whether it was in the list before and after the rev
	origin                     Ref     // where the rev moved it from
	home                       Ref     // where it was before the rev, which may have moved it several times; zero if the rev added it
	trace                      Trace   // if it was in the list before
	trashed                    Trashed // if it was in the list before, but not after
	unchanged                  bool    // all fields are as the rev left them, not only those that it changed
	effectIndex                int     // the index of its change in Txn.sideEffects, or noEffect

	skipReason Code // why the undo skips the entry; OK if it is not skipped
	conflict   Item // with skipReason: the entry in conflict, if there is one
}

// added reports whether the rev brought the entry into its list.
func (n *netChange) added() bool { return !n.existedBefore && n.existsAfter }

// removed reports whether the rev took the entry out of its list.
func (n *netChange) removed() bool { return n.existedBefore && !n.existsAfter }

// edited reports whether the entry was in its list both before and after the rev.
func (n *netChange) edited() bool { return n.existedBefore && n.existsAfter }

// moved reports whether the rev moved the entry here.
func (n *netChange) moved() bool { return n.origin != Ref{} }

// skipped reports whether the undo leaves the entry as it is.
func (n *netChange) skipped() bool { return n.skipReason != OK }

// skipWith skips the entry if another one is skipped, for the same reason.
func (n *netChange) skipWith(with *netChange) {
	if !n.skipped() && with.skipped() {
		n.skipReason, n.conflict = with.skipReason, with.conflict
	}
}

// planUndo returns the net effect on each entry of the rev to undo, whose changes are items. indexOf finds an entry in
// changes. An entry that cannot be reverted gets a skipReason. The lists in items get their current names.
func (tx *Txn) planUndo(items []Item, undoneRev uint64) (changes []netChange, indexOf map[Ref]int, code Code) {
	for i := range items {
		item := &items[i]
		if item.Kind == PatchList && item.Left().List != "" { // Left has the former name of a renamed list
			return nil, nil, Renames // the rev renamed a list, which cannot be undone
		}
		item.List = tx.currentName(item.List)
		item.Origin.List = tx.currentName(item.Origin.List)
	}

	changes, indexOf, code = netChanges(items)
	if code != OK {
		return nil, nil, code
	}
	if code := tx.checkUndoBounds(changes, undoneRev); code != OK {
		return nil, nil, code
	}

	// If the rev was itself the undo of a move, its Delete and Untrash count as one move, from version 4 on.
	if tx.follows(rule.UndoFollowsMoves) {
		tx.pairReturned(items, changes, indexOf)
	}
	for i := range changes {
		change := &changes[i]
		change.conflict, change.skipReason = tx.checkUndo(change, undoneRev)
	}
	return changes, indexOf, OK
}

// netChanges returns the net effect of a rev on each entry, in the order of their first changes, and the index of each entry.
func netChanges(items []Item) (changes []netChange, indexOf map[Ref]int, code Code) {
	const absent, present = false, true
	indexOf = map[Ref]int{}
	record := func(entry Ref, existedBefore, existsAfter bool) *netChange {
		n, ok := indexOf[entry]
		if !ok {
			n = len(changes)
			indexOf[entry] = n
			changes = append(changes, netChange{list: entry.List, id: entry.ID, existedBefore: existedBefore})
		}
		changes[n].existsAfter = existsAfter
		return &changes[n]
	}

	for i := range items {
		item := &items[i]
		entry := Ref{item.List, item.Entry.ID}
		switch item.Kind {
		case Add, Copy, Untrash:
			record(entry, absent, present)
		case Put, Patch, Arrange:
			record(entry, present, present)
		case Delete:
			record(entry, present, absent)
		case Move:
			// A batch may move an entry several times. origin is its previous place, and home its place before the rev.
			from := *record(item.Origin, present, absent)
			if from.existedBefore {
				from.home = item.Origin
			}
			to := record(entry, absent, present)
			to.origin, to.home = item.Origin, from.home
		case Purge: // a purged entry no longer exists, so it cannot come back
			return nil, nil, UndoExpired
		case PatchList: // changes no entry; undoLists reverses it
		default:
			return nil, nil, Final // the other kinds cannot be undone
		}
	}
	return changes, indexOf, OK
}

// pairReturned prepares the undo of a rev that itself undid or redid moves. Such a rev lists each move as a Delete in
// one list and an Untrash in another. This function pairs the two, and marks the restored entry as moved, so that both
// are undone or skipped together.
func (tx *Txn) pairReturned(items []Item, changes []netChange, indexOf map[Ref]int) {
	markMoved := func(to, from Ref) {
		i, ok := indexOf[to]
		if !ok || to.List == from.List { // a move needs two lists
			return
		}
		if changes[i].added() && !changes[i].moved() {
			changes[i].origin, changes[i].home = from, from
		}
	}
	type identity struct {
		created int64
		uid     string // "" for a generated UID, which cannot be computed if the entry's first list is gone
	}

	// A deleted entry left a copy in the trash that points to the restored one.
	withoutCopy := map[identity]Ref{}
	for i := range items {
		from := Ref{items[i].List, items[i].Entry.ID}
		if items[i].Kind != Delete || !changes[indexOf[from]].removed() {
			continue
		}
		if t, ok := tx.trashed(tx.list(from.List).Num, from.ID); !ok {
			withoutCopy[identity{items[i].Entry.Created, items[i].Entry.More.Get().UID}] = from
		} else if t.Kind == MovedAway {
			markMoved(Ref{cmp.Or(tx.nameOf(t.Num), t.List), t.ID}, from)
		}
	}

	// Without that copy, the two have the same time of creation and UID.
	for i := range items {
		if items[i].Kind != Untrash || len(withoutCopy) == 0 {
			continue
		}
		e := &items[i].Entry
		list := tx.list(items[i].List)
		from, ok := withoutCopy[identity{e.Created, list.UID(e)}]
		if !ok && e.More.Get().UID != "" { // the deleted entry may have had the same UID as a generated one
			from, ok = withoutCopy[identity{e.Created, ""}]
		}
		if ok {
			markMoved(Ref{items[i].List, e.ID}, from)
		}
	}
}

// keepTogether makes an undo reverse a move entirely or not at all. A move has two changes: the entry in its new list,
// and the original (its origin) in the old one. If either is skipped, so is the other. A moved subtask is also skipped
// with its moved parent. a.skipWith(b) skips a if b is skipped.
func (tx *Txn) keepTogether(changes []netChange, indexOf map[Ref]int) {
	for i := range changes { // parents come before their subtasks
		change := &changes[i]
		if !change.moved() {
			continue
		}
		e, _ := tx.view.Entry(tx.view.List(change.list).Num, change.id)
		parent, ok := indexOf[Ref{change.list, e.More.Get().Parent}]
		if ok && changes[parent].moved() {
			change.skipWith(&changes[parent])
		}
		change.skipWith(&changes[indexOf[change.origin]])
	}

	// The original of a skipped entry must not come back, or the entry would exist twice.
	for i := len(changes) - 1; i >= 0; i-- { // backwards, to follow a chain of moves to its start
		if change := &changes[i]; change.moved() {
			changes[indexOf[change.origin]].skipWith(change)
		}
	}
}

// currentName returns the current name of a list given a former name.
func (tx *Txn) currentName(name string) string {
	l := tx.list(name)
	if was := l.More.Get().Was; !l.exists() && was != 0 {
		return cmp.Or(tx.nameOf(was), name)
	}
	return name
}

// checkUndo checks that an entry is still as the rev left it, and that the data for the undo still exists. Later
// changes of other fields do not matter. It stores that data in change: the row of the history, and for a removed entry
// the row of the trash.
func (tx *Txn) checkUndo(change *netChange, rev uint64) (Item, Code) {
	listNum := tx.list(change.list).Num
	e, live := tx.entry(listNum, change.id)
	item := Item{}
	if live {
		item = Item{Kind: Undo, List: change.list, Entry: e}
	}

	trace, hasTrace := tx.view.Trace(listNum, change.id, rev)
	change.trace = trace
	change.unchanged = !change.existsAfter // an absent entry has no fields that could differ
	if change.existsAfter != live {        // it was deleted, moved or restored since
		return item, UndoConflict
	}
	if live {
		change.unchanged = tx.unchangedSince(listNum, change.id, e.Rev, rev)
	}
	if !change.unchanged {
		onlyOtherFields := change.existedBefore && hasTrace && trace.newValuesStillIn(&e)
		if !onlyOtherFields {
			return item, UndoConflict
		}
	}

	if change.existedBefore && !hasTrace { // the history no longer has the old values
		return item, UndoExpired
	}
	if !change.removed() {
		return item, OK
	}
	t, ok := tx.trashed(listNum, change.id)
	// The entry comes back from its row in the trash, which must still have its text and stem from this rev.
	if !ok || t.Erased() || !tx.unchangedSince(listNum, change.id, t.Rev, rev) {
		return item, UndoExpired
	}
	if tx.lifetimeEnded(&t, change.trace.revert(t.Entry)) {
		return item, LifetimeEnded
	}
	change.trashed = t
	return item, OK
}

// unchangedSince reports whether an entry, last changed by the rev last, is in the state in which rev left it. That is so if
// all later changes were undone.
func (tx *Txn) unchangedSince(listNum, id, last, rev uint64) bool {
	for range MaxTraces {
		if last <= rev {
			break
		}
		t, _ := tx.view.Trace(listNum, id, last)
		last = t.As
	}
	return last == rev
}
