package todo

import "testing"

func addList(name, address string) Op {
	return Op{Kind: AddList, List: name, ListFields: &ListFields{Set: ListColour, ListMore: ListMore{Colour: "#3366cc", Address: address}}}
}

// addresses returns the lists by their addresses. Addresses must be unique.
func (m *memory) addresses(t *testing.T) map[string]string {
	t.Helper()
	at := map[string]string{}
	for _, l := range m.lists {
		if l.Num == 0 || l.InTrash() {
			continue
		}
		if other, taken := at[l.Address()]; taken {
			t.Errorf("%s and %s have the address %s", other, l.Name, l.Address())
		}
		at[l.Address()] = l.Name
	}
	return at
}

// An address stays with its list, and goes to another one only if a client asks for it after the list was deleted.
func TestAddresses(t *testing.T) {
	drop := Op{Kind: DeleteList, List: "home"}
	for name, c := range map[string]struct {
		ops  []Op // each is a command
		code Code // of the last one
		want map[string]string
	}{
		"by name":                   {[]Op{add("home", "x", "")}, OK, map[string]string{"home": "home"}},
		"renamed":                   {[]Op{add("home", "x", ""), rename("home", "house")}, OK, map[string]string{"home": "house"}},
		"renamed, and a new one":    {[]Op{add("home", "x", ""), rename("home", "house"), add("home", "y", "")}, OK, map[string]string{"home": "house", "home-2": "home"}},
		"renamed back":              {[]Op{add("home", "x", ""), rename("home", "house"), rename("house", "home")}, OK, map[string]string{"home": "home"}},
		"deleted, and a new one":    {[]Op{add("home", "x", ""), drop, add("home", "y", "")}, OK, map[string]string{"home-2": "home"}},
		"by a client":               {[]Op{addList("Home", "9f86")}, OK, map[string]string{"9f86": "Home"}},
		"by a client, by name":      {[]Op{addList("Home", "")}, OK, map[string]string{"Home": "Home"}},
		"a name that is an address": {[]Op{addList("Home", "home"), add("home", "x", "")}, OK, map[string]string{"home": "Home", "home-2": "home"}},
		"taken":                     {[]Op{add("home", "x", ""), addList("Home", "home")}, AddressTaken, map[string]string{"home": "home"}},
		"its own taken":             {[]Op{addList("Home", "h"), addList("House", "h")}, AddressTaken, map[string]string{"h": "Home"}},
		"a name taken":              {[]Op{add("home", "x", ""), addList("home", "h")}, NameTaken, map[string]string{"home": "home"}},
		"created anew":              {[]Op{add("home", "x", ""), drop, addList("home", "")}, OK, map[string]string{"home-2": "home"}},
		"asked for again":           {[]Op{add("home", "x", ""), drop, addList("home", "home")}, OK, map[string]string{"home": "home"}},
		"restored as before":        {[]Op{add("home", "x", ""), drop, {Kind: UntrashList, List: "home"}}, OK, map[string]string{"home": "home"}},
		"restored under a new name": {[]Op{add("home", "x", ""), drop, {Kind: UntrashList, List: "home", To: "house"}}, OK, map[string]string{"home": "house"}},
		"restored, address taken": {[]Op{add("home", "x", ""), drop, addList("Home", "home"), {Kind: UntrashList, List: "home"}}, OK,
			map[string]string{"home": "Home", "home-1": "home"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMemory()
			for i, op := range c.ops {
				out := m.do(command(op))
				if want := c.code; i == len(c.ops)-1 && out.Code != want || i < len(c.ops)-1 && out.Code != OK {
					t.Fatalf("command %d: code %d", i, out.Code)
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

// An empty list is created, undone and created again.
func TestAddList(t *testing.T) {
	m := newMemory()
	if out := m.do(command(addList("home", ""))); out.Code != OK || !out.Changed() || m.List("home").More.Get().Colour != "#3366cc" {
		t.Fatalf("adding a list gave %+v and stored %+v, want a change and the colour #3366cc", out, m.List("home"))
	}
	if out := m.do(command(undo(1))); out.Code != OK || m.List("home").Num != 0 || m.TrashedList("home").Num == 0 {
		t.Errorf("undone: %+v, %+v", out, m.List("home"))
	}
	if out := m.do(command(undo(2))); out.Code != OK || m.List("home").Num == 0 {
		t.Errorf("undone again: %+v, %+v", out, m.List("home"))
	}
}

func withFile(uid, file string) Op {
	return Op{Kind: Add, List: "bob", Fields: Fields{Title: "f", More: &More{UID: uid, File: file}}}
}

// No two entries of a list have the same file name, whether it is custom or derived from the UID.
func TestFileNamesAreUnique(t *testing.T) {
	for name, c := range map[string]struct {
		ops  []Op
		code Code
	}{
		"another name":          {[]Op{withFile("a", "1"), withFile("b", "2")}, OK},
		"the same name":         {[]Op{withFile("a", "1"), withFile("b", "1")}, FileTaken},
		"the name of a uid":     {[]Op{withFile("a", ""), withFile("b", "a.ics")}, FileTaken},
		"the uid of a name":     {[]Op{withFile("b", "a.ics"), withFile("a", "")}, FileTaken},
		"a uid with its name":   {[]Op{withFile("a", "1"), withFile("b", "a.ics")}, OK},
		"free after a delete":   {[]Op{withFile("a", "1"), remove("bob", 1), withFile("b", "1")}, OK},
		"restored while taken":  {[]Op{withFile("a", "1"), remove("bob", 1), withFile("b", "1"), restore(1)}, FileTaken},
		"moved, its name taken": {[]Op{withFile("a", ""), {Kind: Add, List: "eve", Fields: Fields{Title: "x", More: &More{UID: "b", File: "a.ics"}}}, {Kind: Move, List: "bob", ID: 1, To: "eve"}}, FileTaken},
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

// A subtask that arrives before its parent is attached once the parent is added.
func TestChildrenBeforeTheirParent(t *testing.T) {
	parent := func(m *memory, id uint64) (uint64, string) {
		e, _ := m.Entry(m.List("bob").Num, id)
		return e.More.Get().Parent, e.More.Get().Above
	}
	m := newMemory()
	m.must(t, addWithParentUID("child", "top"))
	m.must(t, addWithParentUID("grandchild", "child"))
	if id, above := parent(m, 2); id != 1 || above != "" {
		t.Errorf("the parent that is there: %d, waiting for %q", id, above)
	}
	m.must(t, addWithParentUID("top", ""))
	if id, above := parent(m, 1); id != 3 || above != "" {
		t.Errorf("the parent that came later: %d, waiting for %q", id, above)
	}
	m.must(t, patch("bob", 3, Fields{Set: FieldAbove | FieldParent, More: &More{Above: "grandchild"}}))
	if id, above := parent(m, 3); id != 0 || above != "grandchild" {
		t.Errorf("a cycle: below %d, waiting for %q", id, above)
	}
	m.must(t, remove("bob", 3))
	m.must(t, addWithParentUID("orphan", "gone"))
	m.must(t, patch("bob", 4, Fields{Set: FieldParent}))
	if id, above := parent(m, 4); id != 0 || above != "" {
		t.Errorf("put at the top level: below %d, waiting for %q", id, above)
	}
}

// A client may supply the completion time. It defaults to the time of the command.
func TestCompletedAt(t *testing.T) {
	completed := func(m *memory, id uint64) int64 {
		e, _ := m.Entry(m.List("bob").Num, id)
		return e.More.Get().Completed
	}
	done := Fields{Set: FieldDone | FieldCompleted, Done: true, More: &More{Completed: 77}}
	m := newMemory()
	m.must(t, add("bob", "a", ""), Op{Kind: Add, List: "bob", Fields: Fields{Title: "b", Done: true, More: &More{Completed: 78}}})
	m.must(t, patch("bob", 1, done))
	if completed(m, 1) != 77 || completed(m, 2) != 78 {
		t.Errorf("done at %d and %d", completed(m, 1), completed(m, 2))
	}
	m.must(t, patch("bob", 1, Fields{Set: FieldDone}))
	m.must(t, patch("bob", 1, Fields{Set: FieldDone, Done: true}))
	if at := completed(m, 1); at < 1000 {
		t.Errorf("done again at %d", at)
	}
}
