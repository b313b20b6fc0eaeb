package todo

import "testing"

// uidOf returns the UID of an entry.
func (m *memory) uidOf(t *testing.T, list string, id uint64) string {
	t.Helper()
	l := m.List(list)
	e, ok := m.Entry(l.Num, id)
	if !ok {
		t.Fatalf("%s has no entry %d", list, id)
	}
	return l.UID(&e)
}

// Entry 1 of the list bob keeps its UID through edits, moves and the trash, whether the UID is generated or its own.
func TestUIDIsStable(t *testing.T) {
	put := Op{Kind: Put, List: "bob", ID: 1, Fields: Fields{Title: "y"}}
	for name, c := range map[string]struct {
		ops  []Op
		list string // with id: where the entry is afterwards
		id   uint64
	}{
		"patched":      {[]Op{patch("bob", 1, Fields{Set: FieldTitle, Title: "y"})}, "bob", 1},
		"replaced":     {[]Op{put}, "bob", 1},
		"list renamed": {[]Op{rename("bob", "rob")}, "rob", 1},
		"moved":        {[]Op{move("bob", 1, "ann")}, "ann", 1},
		"moved there, put": {[]Op{move("bob", 1, "ann"), {Kind: Put, List: "ann", ID: 1, Fields: Fields{Title: "y"}}},
			"ann", 1},
		"moved and back":   {[]Op{move("bob", 1, "ann"), move("ann", 1, "bob")}, "bob", 3},
		"from the trash":   {[]Op{remove("bob", 1), restore(1)}, "bob", 1},
		"its list deleted": {[]Op{{Kind: DeleteList, List: "bob"}, {Kind: UntrashList, List: "bob", To: "eve"}}, "eve", 1},
	} {
		for _, own := range []string{"", "a@example"} {
			m := newMemory()
			m.must(t, addWithUID(own), add("bob", "other", ""))
			uid := m.uidOf(t, "bob", 1)
			ownIgnored := own != "" && uid != own
			if ownIgnored || uid == m.uidOf(t, "bob", 2) {
				t.Fatalf("an entry added with the UID %q has %q, want a unique UID, and its own if given", own, uid)
			}

			for _, op := range c.ops {
				m.must(t, op)
			}
			if got := m.uidOf(t, c.list, c.id); got != uid {
				t.Errorf("%s: %q, was %q", name, got, uid)
			}
		}
	}
}

// No two live entries of a list share a UID, even if the UID of the first was generated.
func TestUIDsAreUnique(t *testing.T) {
	m := newMemory()
	m.must(t, add("bob", "a", ""))
	uid := m.uidOf(t, "bob", 1)
	out := m.do(command(addWithUID(uid)))
	if out.Code != UIDTaken {
		t.Errorf("duplicate UID: got code %d, want UIDTaken", out.Code)
	}

	// A copy, entry 2, gets a new UID.
	m.must(t, Op{Kind: Copy, List: "bob", ID: 1, To: "bob"})
	if m.uidOf(t, "bob", 2) == uid {
		t.Error("a copy has the UID of its original")
	}

	// Entry 3 takes the UID while entry 1 is in the trash, so entry 1 cannot return.
	m.must(t, remove("bob", 1))
	m.must(t, addWithUID(uid)) // an import of an old file
	out = m.do(command(restore(1)))
	if out.Code != UIDTaken || out.Items[0].Entry.ID != 3 {
		t.Errorf("restore with a taken UID: got %+v, want UIDTaken by entry 3", out)
	}

	// Only a generated UID contains the ID of its entry.
	for text, want := range map[string]uint64{uid: 1, "1@todod": 0, "a@example": 0} {
		if got := IDInUID(text); got != want {
			t.Errorf("IDInUID(%q) = %d, want %d", text, got, want)
		}
	}
}

// A list takes the time zone of the last command that changed it and named one.
func TestZoneOfAList(t *testing.T) {
	m := newMemory()
	sendFrom := func(zone string, ops ...Op) {
		cmd := command(ops...)
		cmd.Zone = zone
		out := m.do(cmd)
		if out.Code != OK {
			t.Fatalf("the command in the zone %q gave code %d, want OK", zone, out.Code)
		}
	}
	for i, c := range []struct {
		zone string // of the sender
		op   Op
		want string // the zone of the list bob after this step
	}{
		{"Europe/Berlin", add("bob", "a", ""), "Europe/Berlin"},
		{"", add("bob", "b", ""), "Europe/Berlin"},
		{"Asia/Tokyo", patch("bob", 1, Fields{Set: FieldTitle, Title: "a"}), "Europe/Berlin"}, // changes nothing
		{"Asia/Tokyo", add("ann", "b", ""), "Europe/Berlin"},
		{"Asia/Tokyo", patch("bob", 1, Fields{Set: FieldTitle, Title: "c"}), "Asia/Tokyo"},
		{"", patchList("bob", ListTZ, ListMore{TZ: "Europe/Paris"}), "Europe/Paris"},
		{"", rename("bob", "rob"), "Europe/Paris"},
	} {
		sendFrom(c.zone, c.op)
		list := "bob"
		if c.op.Kind == PatchList && c.op.To != "" { // the step renamed the list
			list = c.op.To
		}
		if got := m.List(list).More.Get().TZ; got != c.want {
			t.Errorf("step %d: %q, want %q", i, got, c.want)
		}
	}
}
