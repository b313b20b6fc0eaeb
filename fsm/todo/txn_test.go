package todo

import (
	"reflect"
	"strings"
	"testing"
)

// A batch keeps the counts and the rev of its list right, and changes nothing if one operation is refused.
// Every case starts with two entries in the list bob: 1 (Dentist, rev 1) and 2 (Milk, rev 2).
func TestTxn(t *testing.T) {
	done := Fields{Set: FieldDone, Done: true}
	unchanged := List{LastID: 2, Entries: 2, Open: 2, Rev: 2}
	cases := []struct {
		name string
		ops  []Op
		code Code
		at   int  // the index of the refused operation
		bob  List // after the commands, without name and number
	}{
		{"add", []Op{add("bob", "Bread", "2018-12-19")}, OK, 0, List{LastID: 3, Entries: 3, Open: 3, Rev: 3}},
		{"add a done one", []Op{{Kind: Add, List: "bob", Fields: Fields{Title: "x", Done: true}}}, OK, 0,
			List{LastID: 3, Entries: 3, Open: 2, Rev: 3}},
		{"put", []Op{{Kind: Put, List: "bob", ID: 1, Fields: Fields{Title: "x", Done: true}}}, OK, 0,
			List{LastID: 2, Entries: 2, Open: 1, Rev: 3}},
		{"put the same", []Op{{Kind: Put, List: "bob", ID: 1, Fields: Fields{Title: "Dentist", Date: "2018-12-19"}}},
			OK, 0, unchanged},
		{"patch done", []Op{patch("bob", 1, done)}, OK, 0, List{LastID: 2, Entries: 2, Open: 1, Rev: 3}},
		{"patch nothing", []Op{patch("bob", 1, Fields{Title: "ignored"})}, OK, 0, unchanged},
		{"done and open again", []Op{patch("bob", 1, done), patch("bob", 1, Fields{Set: FieldDone})}, OK, 0,
			List{LastID: 2, Entries: 2, Open: 2, Rev: 3}},
		{"delete", []Op{remove("bob", 2)}, OK, 0, List{LastID: 2, Entries: 1, Open: 1, Rev: 3}},
		{"delete the last of a list", []Op{remove("bob", 1), remove("bob", 2)}, OK, 0, List{LastID: 2, Rev: 3}},
		{"delete twice", []Op{remove("bob", 2), remove("bob", 2)}, NoEntry, 1, unchanged},
		{"id after a delete", []Op{remove("bob", 2), add("bob", "x", "")}, OK, 0, List{LastID: 3, Entries: 2, Open: 2, Rev: 3}},
		{"delete list", []Op{{Kind: DeleteList, List: "bob"}}, OK, 0, List{LastID: 2}},
		{"recreate a list", []Op{{Kind: DeleteList, List: "bob"}, add("bob", "x", "")}, OK, 0,
			List{LastID: 3, Entries: 1, Open: 1, Rev: 3}},
		{"recreate a list and delete it", []Op{{Kind: DeleteList, List: "bob"}, add("bob", "x", ""),
			{Kind: DeleteList, List: "bob"}}, OK, 0, List{LastID: 3}},
		{"an entry of the deleted list", []Op{{Kind: DeleteList, List: "bob"}, add("bob", "x", ""), remove("bob", 1)},
			NoEntry, 2, unchanged},
		{"add and delete it", []Op{add("bob", "x", ""), remove("bob", 3)}, OK, 0, List{LastID: 3, Entries: 2, Open: 2, Rev: 3}},
		{"no list", []Op{remove("ann", 1)}, NoList, 0, unchanged},
		{"no list to delete", []Op{{Kind: DeleteList, List: "ann"}}, NoList, 0, unchanged},
		{"no entry", []Op{patch("bob", 3, done)}, NoEntry, 0, unchanged},
		{"a batch that fails at its end", []Op{add("bob", "x", ""), remove("bob", 1), remove("ann", 1)}, NoList, 2, unchanged},
		{"if-match", []Op{ifMatch(patch("bob", 1, done), 1)}, OK, 0, List{LastID: 2, Entries: 2, Open: 1, Rev: 3}},
		{"if-match of another rev", []Op{ifMatch(patch("bob", 1, done), 2)}, Precondition, 0, unchanged},
		{"if-match *", []Op{{Kind: Delete, List: "bob", ID: 1, If: Condition{Match: []ETag{AnyETag}}}}, OK, 0,
			List{LastID: 2, Entries: 1, Open: 1, Rev: 3}},
		{"if-match of another epoch", []Op{{Kind: Delete, List: "bob", ID: 1, If: Condition{Match: []ETag{{6, 1}}}}},
			Precondition, 0, unchanged},
		{"if-match within a batch", []Op{patch("bob", 1, done), ifMatch(remove("bob", 1), 3)}, OK, 0,
			List{LastID: 2, Entries: 1, Open: 1, Rev: 3}},
		{"if-none-match *: only a new list", []Op{ifNoneMatch(add("bob", "x", ""), AnyETag)}, Precondition, 0, unchanged},
		{"if-none-match * on a new list", []Op{ifNoneMatch(add("ann", "x", ""), AnyETag)}, OK, 0, unchanged},
		{"if-match of a list", []Op{ifMatch(add("bob", "x", ""), 2)}, OK, 0, List{LastID: 3, Entries: 3, Open: 3, Rev: 3}},
		{"if-match of no list", []Op{ifMatch(add("ann", "x", ""), 0)}, Precondition, 0, unchanged},
		{"if-match for delete list", []Op{ifMatch(Op{Kind: DeleteList, List: "bob"}, 1)}, Precondition, 0, unchanged},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			m := newMemory()
			m.do(Command{Ops: []Op{add("bob", "Dentist", "2018-12-19")}})
			m.do(Command{Ops: []Op{add("bob", "Milk", "")}})

			out := m.do(Command{Ops: c.ops, Batch: true})
			if out.Code != c.code || out.At != c.at {
				t.Fatalf("outcome %+v, want code %d at %d", out, c.code, c.at)
			}
			if out.Code == OK && len(out.Items) != len(c.ops) {
				t.Errorf("%d items for %d operations", len(out.Items), len(c.ops))
			}
			bob := m.List("bob")
			bob.Name, bob.Num, bob.Identity, bob.More = "", 0, 0, nil
			if bob != c.bob {
				t.Errorf("bob is %+v, want %+v", bob, c.bob)
			}
		})
	}
}

// The result of a command has an item for each operation, with the entry as that operation left it.
// The clock starts at 1000, and advances by 1 with each rev.
func TestItems(t *testing.T) {
	m := newMemory()
	out := m.do(Command{Ops: []Op{
		add("bob", "Dentist", "2018-12-19"), patch("bob", 1, Fields{Set: FieldTitle, Title: "Doctor"}), remove("bob", 1),
	}})
	first := Entry{ID: 1, Title: "Dentist", Date: "2018-12-19", Rev: 1, Created: 1000, Updated: 1000}
	second := first
	second.Title = "Doctor"
	want := []Item{
		{Kind: Add, List: "bob", Entry: first, Changed: true},
		{Kind: Patch, List: "bob", Entry: second, Changed: true},
		{Kind: Delete, List: "bob", Entry: second, Changed: true},
	}
	if !reflect.DeepEqual(out.Items, want) {
		t.Errorf("items %+v, want %+v", out.Items, want)
	}

	// Entry 2 is added at rev 2. Only a patch that changes it takes a new rev and time.
	m.do(Command{Ops: []Op{add("bob", "x", "")}})
	out = m.do(Command{Ops: []Op{patch("bob", 2, Fields{Set: FieldTitle, Title: "x"})}})
	if out.Changed() || m.rev != 2 {
		t.Errorf("a patch that changes nothing took rev %d: %+v", m.rev, out)
	}
	out = m.do(Command{Ops: []Op{patch("bob", 2, Fields{Set: FieldDone, Done: true})}})
	if e := out.Items[0].Entry; e.Created != 1001 || e.Updated != 1002 || e.Rev != 3 {
		t.Errorf("the patched entry is %+v, want it created at 1001 and updated at 1002, with rev 3", e)
	}
}

func TestListNumbersAreNotReused(t *testing.T) {
	m := newMemory()
	seen := map[uint64]bool{}
	for range 3 {
		m.do(Command{Ops: []Op{add("bob", "x", ""), add("ann", "x", "")}})
		for _, name := range []string{"bob", "ann"} {
			num := m.List(name).Num
			if seen[num] {
				t.Fatalf("number %d was used before", num)
			}
			seen[num] = true
			m.do(Command{Ops: []Op{{Kind: DeleteList, List: name}}})
		}
	}
}

// A list has room for one more entry. A batch can add two only if it deletes an entry between them.
func TestListFull(t *testing.T) {
	m := newMemory()
	m.do(Command{Ops: []Op{add("bob", "x", "")}})
	l := m.List("bob")
	l.Entries = MaxEntries - 1
	m.lists["bob"] = l
	out := m.do(Command{Ops: []Op{add("bob", "x", ""), add("bob", "y", "")}})
	if out.Code != ListFull || out.At != 1 {
		t.Errorf("add beyond the limit: got %+v, want ListFull at 1", out)
	}
	out = m.do(Command{Ops: []Op{add("bob", "x", ""), remove("bob", 1), add("bob", "y", "")}})
	if out.Code != OK {
		t.Errorf("a delete within the batch made no room: %+v", out)
	}
}

// ListName returns a name in NFC, and counts its bytes in that form. It refuses names that are too long or unsafe in a
// path, control characters, and spaces at either end.
func TestListName(t *testing.T) {
	long := strings.Repeat("x", MaxListName)
	good := map[string]string{
		"bob": "bob", long: long, "a b": "a b", "u\u0308": "\u00fc", "...": "...", "\u4e16\u754c": "\u4e16\u754c",
		"%2F": "%2F", strings.Repeat("u\u0308", 64): strings.Repeat("\u00fc", 64),
	}
	for name, want := range good {
		if got, err := ListName(name); err != nil || got != want {
			t.Errorf("%q became %q, %v, want %q", name, got, err, want)
		}
	}

	bad := []string{
		"", ".", "..", "a/b", "/", " bob", "bob ", "\u00a0bob", "a\nb", "a\x00", "a\x7fb", "a\u0085b", "\xff",
		long + "x", strings.Repeat("\u00fc", 65), strings.Repeat("x", 1<<20), "\u2003x",
	}
	for _, name := range bad {
		if got, err := ListName(name); err == nil {
			t.Errorf("%.40q was accepted as %q", name, got)
		}
	}
}

// A title is one line of at most MaxTitle characters that is not blank. A date is a real day, written as YYYY-MM-DD.
func TestTitleAndDate(t *testing.T) {
	for _, title := range []string{"x", strings.Repeat("\U0001f600", MaxTitle), " kept as sent ", "u\u0308", "a/b"} {
		if err := Title(title); err != nil {
			t.Errorf("title %.20q: %v", title, err)
		}
	}
	for _, title := range []string{"", " ", "\u2003", "a\nb", "\t", "a\u009fb", "\xc3", strings.Repeat("x", MaxTitle+1)} {
		if Title(title) == nil {
			t.Errorf("title %.20q was accepted", title)
		}
	}

	for _, date := range []string{"2018-12-19", "2020-02-29", "0001-01-01", "9999-12-31"} {
		if err := Date(date); err != nil {
			t.Errorf("date %q: %v", date, err)
		}
	}
	for _, date := range []string{
		"", "2018-02-29", "2018-13-01", "2018-1-1", "0000-01-01", "2018-12-19T", "18-12-19", "2018/12/19", " 018-12-19",
		"+018-12-19",
	} {
		if Date(date) == nil {
			t.Errorf("date %q was accepted", date)
		}
	}
}

// Check refuses a command that is wrong in itself, and its error names the field.
func TestCheck(t *testing.T) {
	many := make([]Op, MaxBatch+1)
	for i := range many {
		many[i] = add("bob", "x", "")
	}
	tags := make([]ETag, MaxETags+1)
	cases := []struct {
		name string
		cmd  Command
		want string // how the error begins; "" for none
	}{
		{"nothing", Command{}, "commands must"},
		{"a full batch", Command{Ops: many[:MaxBatch], Batch: true}, ""},
		{"too many", Command{Ops: many, Batch: true}, "commands must"},
		{"bad title", Command{Ops: []Op{add("bob", "", "")}}, "title must"},
		{"bad date", Command{Ops: []Op{add("bob", "x", "2018-02-29")}}, "date must"},
		{"bad list", Command{Ops: []Op{add("a/b", "x", "")}}, "list must"},
		{"bad in a batch", Command{Ops: []Op{add("bob", "x", ""), add("bob", "", "")}, Batch: true}, "commands[1].title must"},
		{"put without a title", Command{Ops: []Op{{Kind: Put, List: "bob", ID: 1}}}, "title must"},
		{"patch of done alone", Command{Ops: []Op{patch("bob", 1, Fields{Set: FieldDone, Done: true})}}, ""},
		{"patch takes a date away", Command{Ops: []Op{patch("bob", 1, Fields{Set: FieldDate})}}, ""},
		{"patch takes the title away", Command{Ops: []Op{patch("bob", 1, Fields{Set: FieldTitle})}}, "title must"},
		{"no kind", Command{Ops: []Op{{List: "bob"}}}, "op must"},
		{"unknown kind", Command{Ops: []Op{{Kind: 99, List: "bob"}}}, "op must"},
		{"too many tags", Command{Ops: []Op{{Kind: Delete, List: "bob", If: Condition{Match: tags}}}}, "if_match must"},
		{"too many other tags", Command{Ops: []Op{{Kind: Delete, List: "bob", If: Condition{NoneMatch: tags}}}},
			"if_none_match must"},
		{"delete", Command{Ops: []Op{remove("bob", 1)}}, ""},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			err := c.cmd.Check()
			correct := err == nil
			if c.want != "" {
				correct = err != nil && strings.HasPrefix(err.Error(), c.want)
			}
			if !correct {
				t.Errorf("error %v, want %q", err, c.want)
			}
		})
	}

	cmd := Command{Ops: []Op{add("u\u0308", "u\u0308", "")}}
	if err := cmd.Check(); err != nil || cmd.Ops[0].List != "\u00fc" || cmd.Ops[0].Fields.Title != "u\u0308" {
		t.Errorf("names must come out in NFC and titles as sent: %+v, %v", cmd.Ops[0], err)
	}
}
