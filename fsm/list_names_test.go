package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
	"todod/fsm/todo"
)

// namedList is a list, under whatever name.
type namedList struct {
	revs    []uint64 // revs sent to its followers, including those of an earlier list with its first name
	renamed []uint64 // the revs of its renames
}

// namesModel is what TestChangesFollowRenamedLists expects.
type namesModel struct {
	lists      map[string]*namedList // by current name
	revsByName map[string][]uint64   // revs by the names in them
	home       string                // current name of the list that is followed throughout
}

func appendUnique(revs []uint64, rev uint64) []uint64 {
	if slices.Contains(revs, rev) {
		return revs
	}
	return append(revs, rev)
}

// touch records that a rev changed the named lists. A new list inherits the earlier revs of its name.
func (m *namesModel) touch(rev uint64, names ...string) {
	for _, name := range names {
		l := m.lists[name]
		if l == nil {
			l = &namedList{revs: slices.Clone(m.revsByName[name])}
			m.lists[name] = l
		}
		l.revs = appendUnique(l.revs, rev)
		m.revsByName[name] = appendUnique(m.revsByName[name], rev)
	}
}

func (m *namesModel) rename(rev uint64, from, to string) {
	m.touch(rev, from)
	l := m.lists[from]
	l.renamed = append(l.renamed, rev)
	delete(m.lists, from)
	m.lists[to] = l
	m.revsByName[to] = appendUnique(m.revsByName[to], rev)
	if m.home == from {
		m.home = to
	}
}

// A client that follows a list gets all of its changes and no others, however lists are renamed. The changes add up to
// the list.
func TestChangesFollowRenamedLists(t *testing.T) {
	testseed.Check(t, func(rt *rapid.T) {
		n := newNode(t)
		n.tb = rt
		m := &namesModel{lists: map[string]*namedList{}, revsByName: map[string][]uint64{}, home: "home"}
		n.do(addCommand("home", "x"))
		m.touch(1, "home") // at rev 1

		// The client follows that list, whose current name is m.home. It syncs a page now and then, and the rest at the end.
		client := syncedCopy{entries: map[uint64]string{}}
		for range rapid.IntRange(1, 60).Draw(rt, "steps") {
			m.writeAtRandom(rt, n)
			if rapid.IntRange(0, 9).Draw(rt, "sync") == 0 {
				client.syncPage(rt, n, m.home)
			}
		}
		for client.syncPage(rt, n, m.home) {
		}

		v := n.view()
		defer v.Close()
		want := map[uint64]string{}
		page, _ := v.Entries(m.home, Query{Limit: todo.MaxPage})
		for _, e := range page {
			want[e.ID] = entryText(e)
		}
		if !maps.Equal(client.entries, want) {
			rt.Fatalf("after all deltas: got %v, want %v", client.entries, want)
		}
		m.checkChanges(rt, v)
		n.flushAndCheck()
	})
}

// writeAtRandom applies a random add, move, rename or deletion of a list to the node. If that changes anything, it
// records the rev in the model for each list that was touched. m.home is the list that the test's client follows.
func (m *namesModel) writeAtRandom(rt *rapid.T, n *node) {
	pool := []string{"home", "a", "b", "c", "ho"} // "ho" is a prefix of another name
	list := rapid.SampledFrom(pool).Draw(rt, "list")
	other := rapid.SampledFrom(pool).Draw(rt, "other")
	ops := []todo.Op{addOp(list, "x")}
	switch rapid.SampledFrom([]string{"move", "rename", "rename", "delete", "add"}).Draw(rt, "what") {
	case "move":
		ops = []todo.Op{{Kind: todo.Move, List: list, ID: rapid.Uint64Range(1, 4).Draw(rt, "id"), To: other}}
	case "rename":
		if list == other {
			return
		}
		ops = []todo.Op{renameListOp(list, other)}
		if rapid.Bool().Draw(rt, "batch") { // also write to the new name, and create a list under the old one
			ops = append(ops, addOp(other, "y"), addOp(list, "begun anew"))
		}
	case "delete":
		ops = []todo.Op{{Kind: todo.DeleteList, List: list}}
		if list == m.home { // the client follows this list to the end
			return
		}
	}

	res := n.do(todoCommand(ops...))[0]
	if res.Code != todo.OK || !res.Items[0].Changed { // refused, or without effect
		return
	}

	switch ops[0].Kind {
	case todo.PatchList: // a rename
		m.rename(res.Rev, list, other)
		if len(ops) > 1 { // the batch
			m.touch(res.Rev, other, list)
		}
	case todo.Move:
		m.touch(res.Rev, list, other)
	case todo.DeleteList:
		m.touch(res.Rev, list)
		delete(m.lists, list)
	default:
		m.touch(res.Rev, list)
	}
}

// syncedCopy is a client's copy of a list, which it builds from deltas.
type syncedCopy struct {
	entries map[uint64]string
	since   uint64
}

// syncPage fetches the next few changes of a list, applies them to the client's copy, and reports whether more are left.
func (c *syncedCopy) syncPage(rt *rapid.T, n *node, list string) (more bool) {
	v := n.view()
	defer v.Close()
	const maxBytes = 1 << 20
	d, ok := v.Delta(list, c.since, rapid.IntRange(1, 4).Draw(rt, "limit"), maxBytes)
	if !ok || d.Replaced { // the followed list is only ever renamed, so no other list may take its place
		rt.Fatalf("Delta gave %+v, %v, want one that does not replace the list", d, ok)
	}
	for _, e := range d.Entries {
		c.entries[e.ID] = entryText(e)
	}
	for _, id := range d.Gone {
		delete(c.entries, id)
	}
	c.since = d.Upto
	return c.since < v.Rev()
}

// checkChanges checks that each list's feed of changes has exactly the revs that the model has recorded for that list.
// It reads the feed from every possible rev.
func (m *namesModel) checkChanges(rt *rapid.T, v *View) {
	const maxChanges, maxBytes = 1000, 1 << 20
	for name, l := range m.lists {
		for since := range v.Rev() + 1 {
			changes, _, ok := v.Changes(name, since, maxChanges, maxBytes)
			want := slices.DeleteFunc(slices.Clone(l.revs), func(rev uint64) bool { return rev <= since })
			// Only maxNames former names are kept. A read from before the last forgotten rename must be refused.
			if forgotten := len(l.renamed) - maxNames; forgotten > 0 && since < l.renamed[forgotten-1] {
				if ok {
					rt.Fatalf("%s after %d: got changes from before its oldest stored name", name, since)
				}
				continue
			}
			if got := revsOf(changes); !ok || got != strings.Trim(fmt.Sprint(want), "[]") {
				rt.Fatalf("%s after %d: got revs %s, %v, want %v", name, since, got, ok, want)
			}
		}
	}
}

// A list keeps only its last maxNames former names. Its changes and names cannot be read from an earlier rev.
func TestFormerNamesAreBounded(t *testing.T) {
	n := newNode(t)
	n.do(addCommand("a", "x"))
	for range maxNames {
		n.do(todoCommand(renameListOp("a", "b"), renameListOp("b", "a")))
	}

	v := n.view()
	defer v.Close()
	rev := v.Rev()
	oldest := rev - maxNames/2 // each rev renamed the list twice
	for since, wantOK := range map[uint64]bool{0: false, oldest - 1: false, oldest: true, rev: true} {
		changes, _, ok := v.Changes("a", since, 1000, 1<<20)
		if ok != wantOK {
			t.Errorf("changes after rev %d of %d: got ok %v, want %v", since, rev, ok, wantOK)
		}
		if wantOK && len(changes) != int(rev-since) {
			t.Errorf("after rev %d of %d: got %d changes, want one for each rev", since, rev, len(changes))
		}
		if _, ok := v.listNames("a", since); ok != wantOK {
			t.Errorf("names after rev %d of %d: got ok %v, want %v", since, rev, ok, wantOK)
		}
	}

	const listNum, bytesPerName = 1, 8
	if size := len(v.rows.Get(numKey(tabNames, listNum))); size > bytesPerName*maxNames {
		t.Errorf("the names take %d bytes, want at most %d", size, bytesPerName*maxNames)
	}
	n.flushAndCheck()
}

// The names of a deleted list are swept.
func TestFormerNamesAreSwept(t *testing.T) {
	n := newNode(t)
	n.do(addCommand("bob", "x"), todoCommand(renameListOp("bob", "rob")))
	if got := nonEmptyTables(n, tabNames); got == "" {
		t.Error("no name is kept")
	}
	n.do(todoCommand(todo.Op{Kind: todo.PurgeList, List: "rob"}), sweepCommand(100))
	if got := nonEmptyTables(n, append(listTables, tabNames)...); got != "" {
		t.Errorf("rows are left in %s", got)
	}
	n.flushAndCheck()
}

// The new place of a moved entry is found after a restore, even if its list is renamed later.
func TestMovedEntriesAreFoundAfterRestore(t *testing.T) {
	n := newCurrentNode(t)
	n.do(addCommand("mid", "a"), addCommand("mid", "b"), addCommand("mid", "c"), addCommand("mid", "d"),
		addCommand("zoe", "z"))
	n.do(todoCommand(
		moveToListOp("mid", 1, "ann"),
		moveToListOp("mid", 2, "zoe"),  // b gets ID 2
		moveToListOp("mid", 3, "gone"), // c gets ID 1
		moveToListOp("ann", 1, "zoe"))) // a moves again, and gets ID 3
	n.do(todoCommand(renameListOp("zoe", "zack"), deleteListOp("gone")))

	// Restore on the same node and on a new one.
	b := n.backup()
	other := newCurrentNode(t)
	for _, n := range []*node{n, other} {
		n.do(new(NewCommand(TypeTerm, Term{"n1", 11}.Encode()))) // in another epoch than the backup, both skip the same revs
		n.stageBackup(b)
		n.do(restoreCommand(b, restoredEpoch))
		n.finishSweeps()
		n.flushAndCheck()

		// where returns "LIST ID TITLE FOUND" for an entry that was in mid.
		where := func(id uint64) string {
			v := n.view()
			defer v.Close()
			item, ok := v.Moved("mid", id)
			return fmt.Sprint(item.List, " ", item.Entry.ID, " ", item.Entry.Title, " ", ok)
		}
		for _, c := range []struct {
			do   todo.Op
			want string
		}{
			{addOp("new", "x"), "zack 3 a true, zack 2 b true, gone 1 c true"},
			{renameListOp("zack", "tom"), "tom 3 a true, tom 2 b true, gone 1 c true"},
			// New lists that take the old names change nothing.
			{addOp("zack", "of another list"), "tom 3 a true, tom 2 b true, gone 1 c true"},
			{addOp("gone", "of another list"), "tom 3 a true, tom 2 b true, gone 1 c true"},
		} {
			res := n.do(todoCommand(c.do))[0]
			if res.Code != todo.OK {
				t.Fatalf("the operation %+v gave %+v, want OK", c.do, res)
			}
			if got := where(1) + ", " + where(2) + ", " + where(3); got != c.want {
				t.Errorf("after %+v: %s, want %s", c.do, got, c.want)
			}
		}
		if got := where(4); got != " 0  false" {
			t.Errorf("unmoved entry: got location %s, want none", got)
		}
	}
	if n.r.Hash().Set != other.r.Hash().Set {
		t.Error("the nodes have different rows")
	}
}

// Former names are stored apart from lists, so they do not slow down a scan of all lists.
func TestFormerNamesAreStoredSeparately(t *testing.T) {
	n := newNode(t)
	// stored returns the row keys of live lists, which begin with l, and of former names, which begin with j.
	stored := func() string {
		v := n.view()
		defer v.Close()
		afterTrash := prefixEnd(textKey(tabList, todo.TrashPrefix))
		lists := v.rows.Keys(afterTrash, prefixEnd(string(tabList)), 10)
		return strings.Join(append(lists, v.rows.Keys(string(tabFormer), prefixEnd(string(tabFormer)), 10)...), " ")
	}

	for _, name := range []string{"ann", "bob", "carl"} {
		n.do(addCommand(name, "x"))
	}
	n.do(todoCommand(deleteListOp("bob")))
	n.do(todoCommand(renameListOp("carl", "dora")))
	if got, want := stored(), "lann ldora jbob jcarl"; got != want {
		t.Errorf("stored %s, want %s", got, want)
	}
	n.flushAndCheck()

	// A new list takes over the row of a former name, and continues its entry IDs.
	res := n.do(addCommand("bob", "anew"))[0]
	if res.Items[0].Entry.ID != 2 {
		t.Errorf("recreated list: got ID %d, want 2", res.Items[0].Entry.ID)
	}
	if got, want := stored(), "lann lbob ldora jcarl"; got != want {
		t.Errorf("stored %s, want %s", got, want)
	}
	n.flushAndCheck()
}
