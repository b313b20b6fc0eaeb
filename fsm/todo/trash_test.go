package todo

import (
	"fmt"
	"testing"
)

// A deleted entry goes to the trash with its subtasks, and can be restored or purged from there.
// Every case starts with this list: 1, 2 below 1, 3 below 2, and 4.
func TestTrash(t *testing.T) {
	tree := []Op{addUnder(0), addUnder(1), addUnder(2), addUnder(0)}
	for name, c := range map[string]struct {
		ops  []Op
		code Code
		want string // the live IDs, a bar, and the IDs in the trash; 2<1 is 2 below 1
	}{
		"delete":                                {[]Op{remove("bob", 4)}, OK, "1 2<1 3<2|4"},
		"delete a tree":                         {[]Op{remove("bob", 1)}, OK, "4|1 2<1 3<2"},
		"restore a tree":                        {[]Op{remove("bob", 1), restore(1)}, OK, "1 2<1 3<2 4|"},
		"a child comes back under its parent":   {[]Op{remove("bob", 2), restore(2)}, OK, "1 2<1 3<2 4|"},
		"restore only a child":                  {[]Op{remove("bob", 1), restore(3)}, OK, "3 4|1 2<1"},
		"restore a child, then its tree":        {[]Op{remove("bob", 1), restore(3), restore(1)}, OK, "1 2<1 3 4|"},
		"restore a child of a deleted parent":   {[]Op{remove("bob", 2), remove("bob", 1), restore(2)}, OK, "2 3<2 4|1"},
		"a child deleted earlier stays deleted": {[]Op{remove("bob", 3), remove("bob", 1), restore(1)}, OK, "1 2<1 4|3<2"},
		"deleted, restored, deleted":            {[]Op{remove("bob", 4), restore(4), remove("bob", 4)}, OK, "1 2<1 3<2|4"},
		"restore a live entry":                  {[]Op{restore(4)}, NotInTrash, "1 2<1 3<2 4|"},
		"twice":                                 {[]Op{remove("bob", 4), restore(4), restore(4)}, NotInTrash, "1 2<1 3<2 4|"},
		"purge":                                 {[]Op{remove("bob", 4), purge(4)}, OK, "1 2<1 3<2|"},
		"purge a tree":                          {[]Op{remove("bob", 1), purge(1)}, OK, "4|"},
		"purge a child, restore the rest":       {[]Op{remove("bob", 1), purge(2), restore(1)}, OK, "1 3 4|"},
		"purge a live entry":                    {[]Op{purge(4)}, NotInTrash, "1 2<1 3<2 4|"},
		"restore a purged entry":                {[]Op{remove("bob", 4), purge(4), restore(4)}, NotInTrash, "1 2<1 3<2 4|"},
		"no list":                               {[]Op{{Kind: Untrash, List: "ann", ID: 1}}, NoList, "1 2<1 3<2 4|"},
		"no list to purge":                      {[]Op{{Kind: Purge, List: "ann", ID: 1}}, NoList, "1 2<1 3<2 4|"},
		"the trash goes with its list": {[]Op{remove("bob", 4), {Kind: DeleteList, List: "bob"}, addUnder(0),
			restore(4)}, NotInTrash, "1 2<1 3<2 4|"},
		"if-match of a trashed entry": {[]Op{remove("bob", 4), ifMatch(restore(4), 1)}, OK, "1 2<1 3<2 4|"},
		"if-match of another":         {[]Op{remove("bob", 4), ifMatch(restore(4), 3)}, Precondition, "1 2<1 3<2 4|"},
		"restore beyond the depth limit": {[]Op{remove("bob", 3), addUnder(4), addUnder(5), moveUnder(1, 6),
			restore(3)}, OK, "1<6 2<1 3 4 5<4 6<5|"},
		"restore a tree beyond the depth limit": {[]Op{remove("bob", 2), addUnder(4), addUnder(5), moveUnder(1, 6),
			restore(2)}, OK, "1<6 2<1 3 4 5<4 6<5|"},
		"a uid that is free": {[]Op{addWithUID("a"), remove("bob", 5), restore(5)}, OK, "1 2<1 3<2 4 5|"},
		"a uid that is taken": {[]Op{addWithUID("a"), remove("bob", 5), addWithUID("a"), restore(5)},
			UIDTaken, "1 2<1 3<2 4|"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMemory()
			m.do(command(tree...))
			out := m.do(command(c.ops...))
			if out.Code != c.code || m.shape() != c.want {
				t.Errorf("in one command: code %d, %s, want %d, %s", out.Code, m.shape(), c.code, c.want)
			}
			m.checkCounts(t)

			// Single commands give the same result, unless the batch was refused as a whole.
			if c.code != OK {
				return
			}
			m = newMemory()
			m.do(command(tree...))
			for _, op := range c.ops {
				out := m.do(command(op))
				if out.Code != OK {
					t.Fatalf("one by one: code %d", out.Code)
				}
				m.checkCounts(t)
			}
			if m.shape() != c.want {
				t.Errorf("one by one: %s, want %s", m.shape(), c.want)
			}
		})
	}
}

// An entry stays in the trash if another one took its UID. The result shows the other one.
func TestUntrashTakenUID(t *testing.T) {
	m := newMemory()
	m.do(command(addWithUID("a")))
	m.do(command(remove("bob", 1)))
	m.do(command(addWithUID("a")))
	out := m.do(command(restore(1)))
	if out.Code != UIDTaken || len(out.Items) != 1 || out.Items[0].Entry.ID != 2 {
		t.Errorf("restoring with a taken UID gave %+v, want UIDTaken and entry 2", out)
	}
	m.do(command(remove("bob", 2)))
	out = m.do(command(restore(1)))
	if out.Code != OK || m.shape() != "1|2" {
		t.Errorf("restoring with a free UID gave %+v and the list %s, want OK and 1|2", out, m.shape())
	}
}

// A command never changes more than MaxBatch (1,000) entries, including subtasks.
func TestTrashRespectsMaxBatch(t *testing.T) {
	const tree, single = 1, 2 // an entry with 999 subtasks, and an entry with none
	m := newMemory()
	m.do(command(addUnder(0), addUnder(0)))
	ops := make([]Op, 999)
	for i := range ops {
		ops[i] = addUnder(tree)
	}
	m.do(command(ops...))

	// The tree can be deleted only alone.
	out := m.do(command(remove("bob", single), remove("bob", tree)))
	if out.Code != TooMany || out.At != 1 {
		t.Errorf("deleting 1,001 entries gave code %d at operation %d, want TooMany at 1", out.Code, out.At)
	}
	out = m.do(command(remove("bob", tree)))
	if out.Code != OK || len(out.Changes) != 1000 || len(out.Items) != 1 {
		t.Errorf("deleting the tree gave code %d, %d changes and %d items, want OK, 1000 and 1",
			out.Code, len(out.Changes), len(out.Items))
	}
	m.checkCounts(t)

	// It can also be restored only alone.
	out = m.do(command(remove("bob", single), restore(tree)))
	if out.Code != TooMany || out.At != 1 {
		t.Errorf("a delete and 1,000 restores gave code %d at operation %d, want TooMany at 1", out.Code, out.At)
	}
	out = m.do(command(restore(tree)))
	if out.Code != OK || len(m.trash) != 0 {
		t.Errorf("restoring the tree gave code %d and left %d in the trash, want OK and 0", out.Code, len(m.trash))
	}
	m.checkCounts(t)
}

// An operation on an entry that was moved away returns where it is now.
func TestFindMovedEntry(t *testing.T) {
	m := newMemory()
	m.do(command(add("bob", "x", ""), add("ann", "x", "")))

	// A move leaves a forwarding record in the trash. This record leads from entry 1 of bob to entry 1 of ann.
	oldKey := entryKey{m.List("bob").Num, 1}
	m.trash[oldKey] = Trashed{Kind: MovedAway, Entry: Entry{ID: 1}, List: "ann", ID: 1, Num: m.List("ann").Num}
	delete(m.entries, oldKey)

	for _, op := range []Op{remove("bob", 1), patch("bob", 1, Fields{Set: FieldDone, Done: true})} {
		out := m.do(command(op))
		if out.Code != Moved || out.Items[0].List != "ann" || out.Items[0].Entry.ID != 1 || out.Items[0].Entry.Title != "x" {
			t.Errorf("changing a moved entry gave %+v, want Moved with entry 1 of ann", out)
		}
	}
	out := m.do(command(restore(1)))
	if out.Code != NotInTrash {
		t.Errorf("restoring a moved entry: got code %d, want NotInTrash", out.Code)
	}
}

// A moved entry is found after several moves and renamings, even if another list has the old name.
func TestFollowMoves(t *testing.T) {
	m := newMemory()
	// where sends an operation to the entry's old place, and returns the "list ID title" that the refusal points to.
	where := func(op Op) string {
		t.Helper()
		out := m.do(command(op))
		if out.Code != Moved {
			t.Fatalf("changing a moved entry gave %+v, want Moved", out)
		}
		return fmt.Sprint(out.Items[0].List, " ", out.Items[0].Entry.ID, " ", out.Items[0].Entry.Title)
	}

	// The entry x leaves the list ann. Each step builds on those before it, and then asks for x at its first place.
	m.do(command(add("ann", "x", ""), add("bob", "y", ""), add("cy", "z", "")))
	m.do(command(move("ann", 1, "bob")))
	for _, c := range []struct {
		do   []Op
		want string
	}{
		{nil, "bob 2 x"},
		{[]Op{rename("bob", "rob")}, "rob 2 x"},
		{[]Op{add("bob", "of another list", "")}, "rob 2 x"},
		{[]Op{rename("rob", "tom")}, "tom 2 x"},
		{[]Op{move("tom", 2, "cy")}, "cy 2 x"},
		{[]Op{rename("cy", "di"), rename("di", "cy"), rename("cy", "ed")}, "ed 2 x"},
		{[]Op{rename("ann", "eve"), patch("ed", 2, Fields{Set: FieldTitle, Title: "new"})}, "ed 2 new"},
		{[]Op{remove("ed", 2)}, "ed 2 x"}, // its state when it was moved
	} {
		if c.do != nil {
			out := m.do(command(c.do...))
			if out.Code != OK {
				t.Fatalf("the operations %+v gave %+v, want OK", c.do, out)
			}
		}
		list := "ann"
		if m.List("eve").Num != 0 { // a step has renamed ann
			list = "eve"
		}
		if got := where(remove(list, 1)); got != c.want {
			t.Errorf("after %+v it is at %s, want %s", c.do, got, c.want)
		}
	}

	// The last known place is reported even after that list was replaced.
	m.do(command(Op{Kind: DeleteList, List: "ed"}, add("ed", "of another list", "")))
	if got := where(remove("eve", 1)); got != "ed 2 x" {
		t.Errorf("in a list that is gone it is at %s, want ed 2 x", got)
	}

	// A batch sees its own changes.
	out := m.do(command(add("eve", "w", ""), move("eve", 2, "fay"), rename("fay", "gus"), remove("eve", 2)))
	if out.Code != Moved || out.At != 3 || out.Items[0].List != "gus" || out.Items[0].Entry.Title != "w" {
		t.Errorf("the batch gave %+v, want Moved at operation 3 with w in the list gus", out)
	}
}

// The number of moves that are followed is limited.
func TestMaxFollow(t *testing.T) {
	m := newMemory()
	m.do(command(add("l0", "x", "")))
	for i := range maxFollow + 3 {
		m.do(command(move(fmt.Sprint("l", i), 1, fmt.Sprint("l", i+1))))
	}
	for from, to := range map[int]int{0: maxFollow + 1, maxFollow + 1: maxFollow + 3} {
		out := m.do(command(remove(fmt.Sprint("l", from), 1)))
		if out.Code != Moved || out.Items[0].List != fmt.Sprint("l", to) {
			t.Errorf("from l%d: got %+v, want Moved to l%d", from, out, to)
		}
	}
}
