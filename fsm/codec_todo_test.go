package fsm

import (
	"bytes"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
	"todod/fsm/todo"
)

// allFields has the optional fields set, except for those that drawMore adds.
var allFields = todo.More{Notes: "upper left\nbring the card", Time: "09:30", TZ: "Europe/Berlin", Priority: 1,
	Tags: []string{"family", "health"}, Parent: 7,
	Repeat: "FREQ=MONTHLY;INTERVAL=6", RepeatFrom: todo.FromDone, Remind: []string{"-PT15M"},
	UID: "a@example", File: "a file", Above: "b@example", Completed: testTime, X: `{"a":1}`,
	Place: todo.Place{Hi: 1, Lo: 2}}

// drawMore draws a random subset of an entry's optional fields.
func drawMore(t *rapid.T) *todo.More {
	m, all := todo.More{}, allFields
	all.Section, all.Assignee, all.Completer, all.AddedBy = "Dairy", "ann", "eve", "bob"
	all.Rotation = []string{"eve", "ann"}
	all.Thread = todo.Thread{Texts: 2, Files: 1, Last: 7}
	for i := range reflect.TypeFor[todo.More]().NumField() {
		if rapid.Bool().Draw(t, "set") {
			reflect.ValueOf(&m).Elem().Field(i).Set(reflect.ValueOf(all).Field(i))
		}
	}
	return m.Normalized()
}

// Entries and commands with any subset of the optional fields decode to what was encoded. A decoded command encodes to
// the same bytes again.
func TestOptionalFields(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		e := todo.Entry{ID: 1, Title: "Dentist", Date: "2018-12-19", Done: rapid.Bool().Draw(t, "done"),
			Rev: 5, Created: testTime, Updated: testTime, More: drawMore(t)}
		b := appendEntry(nil, &e)
		if got := decodeEntry(b); !reflect.DeepEqual(got, e) {
			t.Fatalf("%+v became %+v", e, got)
		}

		// The command need not make sense, because it is never applied.
		at := rapid.Uint64Range(0, 3).Draw(t, "at")
		set := todo.FieldSet(rapid.Uint64Range(0, uint64(todo.AllFields)).Draw(t, "set"))
		fields := todo.Fields{Set: set, More: drawMore(t)}
		cmd := todo.Command{Ops: []todo.Op{{Kind: todo.Patch, List: "bob", ID: 3, At: at, Fields: fields}}}
		if rapid.Bool().Draw(t, "on lists") {
			cmd.Ops[0].To, cmd.Ops[0].Where = "eve", todo.Where{Rel: todo.Before, Neighbor: 2}
			cmd.Ops[0].IDOf, cmd.Ops[0].ParentOf = 1, 2
			cmd.Ops[0].ListFields = &todo.ListFields{Set: todo.ListTitle | todo.ListColour | todo.ListArchived | todo.ListSort,
				ListMore: todo.ListMore{Title: "t", Colour: "#3366cc", Archived: true, Sort: "due"}}
		}
		if rapid.Bool().Draw(t, "repeats") {
			text := rapid.SampledFrom([]string{"", "2026-12-05", "FREQ=DAILY"})
			cmd.Ops[0].Next = &todo.Next{Date: text.Draw(t, "next date"), Repeat: text.Draw(t, "next repeat")}
		}
		payload := EncodeTodo(&cmd)
		got, err := DecodeTodo(payload)
		if err != nil || !reflect.DeepEqual(got, cmd) || !bytes.Equal(EncodeTodo(&got), payload) {
			t.Fatalf("%+v became %+v, %v", cmd, got, err)
		}
	})
}

// An entry in a buffer is correct after others were decoded there, and a clone does not change with the row.
func TestEntryBuffer(t *testing.T) {
	buf := &entryBuffer{}
	testseed.Check(t, func(t *rapid.T) {
		text := rapid.SampledFrom([]string{"", "2018-12-19"})
		e := todo.Entry{ID: 1, Title: text.Draw(t, "title"), Date: text.Draw(t, "date"), Rev: 5, More: drawMore(t)}
		row := appendEntry(nil, &e)
		shared := buf.decode(row)
		if !reflect.DeepEqual(*shared, e) {
			t.Fatalf("%+v became %+v", e, *shared)
		}

		// The decoded entry shares memory with the row and the buffer. Overwrite both.
		kept := shared.Clone()
		for i := range row {
			row[i] = 'x'
		}
		buf.decode(appendEntry(nil, &todo.Entry{Title: "another", More: &allFields}))
		if !reflect.DeepEqual(kept, e) {
			t.Fatalf("%+v became %+v with its row", e, kept)
		}
	})
}

// One patch sets the fields of a list and renames it. The list has the fields under its new name, and keeps the old
// name as its address. The new name survives a snapshot and a restart.
func TestListFieldsSurviveRename(t *testing.T) {
	n := newNode(t)
	patch := todo.Op{Kind: todo.PatchList, List: "bob", To: "robert", ListFields: &todo.ListFields{
		Set: todo.ListTitle | todo.ListColour, ListMore: todo.ListMore{Title: "t", Colour: "#3366cc"},
	}}
	n.do(addCommand("bob", "a"), todoCommand(patch))
	n.flushAndCheck()
	v := n.view()
	l, ok := v.List("robert")
	_, hasOldName := v.List("bob")
	lists, _ := v.Lists("", "", 10)
	v.Close()
	want := todo.ListMore{Title: "t", Colour: "#3366cc", Address: "bob"}
	if !ok || hasOldName || len(lists) != 1 || l.More == nil || *l.More != want {
		t.Errorf("got the lists %+v and the fields %+v, want only robert with %+v", lists, l.More, want)
	}

	if err := n.snapshot(1); err != nil {
		t.Fatal(err)
	}
	n.crash()
	if got := n.titles("robert"); got != "a" {
		t.Errorf("after a restart robert has %q, want a", got)
	}
}

// An entry with many optional fields can be flushed, completed and deleted. Its UID is taken until it is deleted.
func TestEntryWithAllFieldsIsStored(t *testing.T) {
	n := newNode(t)
	more := allFields
	more.Completed, more.Place, more.Parent = 0, todo.Place{}, 0 // a new, open entry in an empty list has none
	add := todo.Op{Kind: todo.Add, List: "bob", Fields: todo.Fields{Title: "Dentist", Date: "2018-12-19", More: &more}}
	res := n.do(todoCommand(add))[0]
	if res.Code != todo.OK {
		t.Fatalf("adding an entry with all fields gave code %d, want OK", res.Code)
	}
	n.flush()
	if res := n.do(todoCommand(add))[0]; res.Code != todo.UIDTaken {
		t.Errorf("a second entry with the uid: got code %d, want UIDTaken", res.Code)
	}

	// The entry repeats. An empty Next ends the series, so the entry gets a time of completion.
	done := doneOp("bob", 1)
	done.At, done.Next = res.Rev, &todo.Next{}
	if res := n.do(todoCommand(done))[0]; res.Items[0].Entry.More.Completed != res.Time {
		t.Errorf("done: got %+v, want Completed to be the command's time", res.Items[0].Entry.More)
	}
	n.flushAndCheck()

	n.do(todoCommand(deleteOp("bob", 1)))
	if res := n.do(todoCommand(add))[0]; res.Code != todo.OK {
		t.Errorf("reusing the UID of a deleted entry: got code %d, want OK", res.Code)
	}
	n.do(todoCommand(deleteListOp("bob")))
	n.do(sweepCommand(100))
	n.flushAndCheck()
}
