package todo

import "testing"

// addList creates an empty list with a colour. With the address "", the server chooses the CalDAV address.
func addList(name, address string) Op {
	return Op{Kind: AddList, List: name,
		ListFields: &ListFields{Set: ListColour, ListMore: ListMore{Colour: "#3366cc", Address: address}}}
}

// addresses returns the lists by their addresses. Addresses must be unique.
func (m *memory) addresses(t *testing.T) map[string]string {
	t.Helper()
	names := map[string]string{}
	for _, l := range m.lists {
		if l.Num == 0 || l.InTrash() {
			continue
		}
		if other, taken := names[l.Address()]; taken {
			t.Errorf("%s and %s have the address %s", other, l.Name, l.Address())
		}
		names[l.Address()] = l.Name
	}
	return names
}

// The address of a list is the last part of its CalDAV URL. An address stays with its list, and goes to another list
// only if a client asks for it after the first list was deleted.
func TestAddresses(t *testing.T) {
	drop := Op{Kind: DeleteList, List: "home"}
	for name, c := range map[string]struct {
		ops  []Op              // each is a command
		code Code              // of the last one
		want map[string]string // the names of the lists, by their addresses
	}{
		"by name": {[]Op{add("home", "x", "")}, OK, map[string]string{"home": "home"}},
		"renamed": {[]Op{add("home", "x", ""), rename("home", "house")},
			OK, map[string]string{"home": "house"}},
		"renamed, and a new one": {[]Op{add("home", "x", ""), rename("home", "house"), add("home", "y", "")},
			OK, map[string]string{"home": "house", "home-2": "home"}},
		"renamed back": {[]Op{add("home", "x", ""), rename("home", "house"), rename("house", "home")},
			OK, map[string]string{"home": "home"}},
		"deleted, and a new one": {[]Op{add("home", "x", ""), drop, add("home", "y", "")},
			OK, map[string]string{"home-2": "home"}},
		"by a client":          {[]Op{addList("Home", "9f86")}, OK, map[string]string{"9f86": "Home"}},
		"by a client, by name": {[]Op{addList("Home", "")}, OK, map[string]string{"Home": "Home"}},
		"a name that is an address": {[]Op{addList("Home", "home"), add("home", "x", "")},
			OK, map[string]string{"home": "Home", "home-2": "home"}},
		"taken": {[]Op{add("home", "x", ""), addList("Home", "home")},
			AddressTaken, map[string]string{"home": "home"}},
		"its own taken": {[]Op{addList("Home", "h"), addList("House", "h")},
			AddressTaken, map[string]string{"h": "Home"}},
		"a name taken": {[]Op{add("home", "x", ""), addList("home", "h")},
			NameTaken, map[string]string{"home": "home"}},
		"created anew": {[]Op{add("home", "x", ""), drop, addList("home", "")},
			OK, map[string]string{"home-2": "home"}},
		"asked for again": {[]Op{add("home", "x", ""), drop, addList("home", "home")},
			OK, map[string]string{"home": "home"}},
		"restored as before": {[]Op{add("home", "x", ""), drop, {Kind: UntrashList, List: "home"}},
			OK, map[string]string{"home": "home"}},
		"restored under a new name": {[]Op{add("home", "x", ""), drop, {Kind: UntrashList, List: "home", To: "house"}},
			OK, map[string]string{"home": "house"}},
		"restored, address taken": {
			[]Op{add("home", "x", ""), drop, addList("Home", "home"), {Kind: UntrashList, List: "home"}},
			OK, map[string]string{"home": "Home", "home-1": "home"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMemory()
			for i, op := range c.ops {
				want := OK
				if i == len(c.ops)-1 {
					want = c.code
				}
				out := m.do(command(op))
				if out.Code != want {
					t.Fatalf("command %d: got code %d, want %d", i, out.Code, want)
				}
			}
			got := m.addresses(t)
			for address, list := range c.want {
				if got[address] != list || len(got) != len(c.want) {
					t.Fatalf("the addresses are %v, want %v", got, c.want)
				}
			}
		})
	}
}

// An empty list is created at rev 1. Undoing that rev moves the list to the trash, and undoing the undo brings it back.
// A list with the number 0 does not exist.
func TestAddList(t *testing.T) {
	m := newMemory()
	out := m.do(command(addList("home", "")))
	if out.Code != OK || !out.Changed() || m.List("home").More.Get().Colour != "#3366cc" {
		t.Fatalf("adding a list gave %+v and stored %+v, want a change and the colour #3366cc", out, m.List("home"))
	}
	out = m.do(command(undo(1)))
	if out.Code != OK || m.List("home").Num != 0 || m.TrashedList("home").Num == 0 {
		t.Errorf("undone: %+v, %+v", out, m.List("home"))
	}
	out = m.do(command(undo(2)))
	if out.Code != OK || m.List("home").Num == 0 {
		t.Errorf("undone again: %+v, %+v", out, m.List("home"))
	}
}

// addWithFile adds an entry to the list bob. With the file name "", its CalDAV file is UID.ics.
func addWithFile(uid, file string) Op {
	return Op{Kind: Add, List: "bob", Fields: Fields{Title: "f", More: &More{UID: uid, File: file}}}
}

// No two entries of a list have the same CalDAV file name, whether it is custom or the default, UID.ics.
// addWithFile(uid, file) adds an entry to the list bob. Each case runs as single commands and as one batch.
func TestFileNamesAreUnique(t *testing.T) {
	for name, c := range map[string]struct {
		ops  []Op
		code Code // of the last operation
	}{
		"another name":         {[]Op{addWithFile("a", "1"), addWithFile("b", "2")}, OK},
		"the same name":        {[]Op{addWithFile("a", "1"), addWithFile("b", "1")}, FileTaken},
		"the name of a uid":    {[]Op{addWithFile("a", ""), addWithFile("b", "a.ics")}, FileTaken},
		"the uid of a name":    {[]Op{addWithFile("b", "a.ics"), addWithFile("a", "")}, FileTaken},
		"a uid with its name":  {[]Op{addWithFile("a", "1"), addWithFile("b", "a.ics")}, OK},
		"free after a delete":  {[]Op{addWithFile("a", "1"), remove("bob", 1), addWithFile("b", "1")}, OK},
		"restored while taken": {[]Op{addWithFile("a", "1"), remove("bob", 1), addWithFile("b", "1"), restore(1)}, FileTaken},
		"moved, its name taken": {[]Op{addWithFile("a", ""),
			{Kind: Add, List: "eve", Fields: Fields{Title: "x", More: &More{UID: "b", File: "a.ics"}}},
			{Kind: Move, List: "bob", ID: 1, To: "eve"}}, FileTaken},
	} {
		t.Run(name, func(t *testing.T) {
			for _, batch := range []bool{false, true} {
				m := newMemory()
				last := Decision{}
				if batch {
					last = m.do(command(c.ops...))
				} else {
					for _, op := range c.ops {
						last = m.do(command(op))
					}
				}
				if last.Code != c.code {
					t.Errorf("in a batch %v: code %d, want %d", batch, last.Code, c.code)
				}
			}
		})
	}
}

func addWithParentUID(uid, above string) Op {
	return Op{Kind: Add, List: "bob", Fields: Fields{Title: uid, More: &More{UID: uid, Above: above}}}
}

// A CalDAV client names a parent by its UID. A subtask that arrives first waits at the top level, with that UID in
// Above, and is attached once the parent is added.
func TestChildrenBeforeTheirParent(t *testing.T) {
	const noParent, child, grandchild, top, orphan = 0, 1, 2, 3, 4 // IDs, in the order of adding
	m := newMemory()
	wantParent := func(id, parent uint64, awaitedUID string) {
		t.Helper()
		e, _ := m.Entry(m.List("bob").Num, id)
		if got := e.More.Get(); got.Parent != parent || got.Above != awaitedUID {
			t.Errorf("entry %d is below %d and waits for %q, want %d and %q", id, got.Parent, got.Above, parent, awaitedUID)
		}
	}

	// A parent that exists is found at once.
	m.must(t, addWithParentUID("child", "top"))
	m.must(t, addWithParentUID("grandchild", "child"))
	wantParent(grandchild, child, "")

	// The missing parent arrives.
	m.must(t, addWithParentUID("top", ""))
	wantParent(child, top, "")

	// An entry keeps waiting if its parent would close a cycle.
	m.must(t, patch("bob", top, Fields{Set: FieldAbove | FieldParent, More: &More{Above: "grandchild"}}))
	wantParent(top, noParent, "grandchild")

	// An entry stops waiting when a patch puts it at the top level.
	m.must(t, remove("bob", top))
	m.must(t, addWithParentUID("orphan", "gone"))
	m.must(t, patch("bob", orphan, Fields{Set: FieldParent}))
	wantParent(orphan, noParent, "")
}

// A client may supply the completion time. It defaults to the time of the command.
func TestCompletedAt(t *testing.T) {
	completed := func(m *memory, id uint64) int64 {
		e, _ := m.Entry(m.List("bob").Num, id)
		return e.More.Get().Completed
	}
	done := Fields{Set: FieldDone | FieldCompleted, Done: true, More: &More{Completed: 77}}
	m := newMemory()

	// Entry 1 gets its completion time from a patch, and entry 2 when it is added.
	m.must(t, add("bob", "a", ""),
		Op{Kind: Add, List: "bob", Fields: Fields{Title: "b", Done: true, More: &More{Completed: 78}}})
	m.must(t, patch("bob", 1, done))
	if completed(m, 1) != 77 || completed(m, 2) != 78 {
		t.Errorf("done at %d and %d, want 77 and 78", completed(m, 1), completed(m, 2))
	}

	// Entry 1 is reopened, and completed without a time.
	m.must(t, patch("bob", 1, Fields{Set: FieldDone}))
	m.must(t, patch("bob", 1, Fields{Set: FieldDone, Done: true}))
	if at := completed(m, 1); at < firstChangeAt {
		t.Errorf("done again at %d, want the time of the command", at)
	}
}
