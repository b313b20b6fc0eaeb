package todo

import (
	"reflect"
	"testing"
)

// listWithRepeat is a list with a repeating entry, at rev 1.
func listWithRepeat(t *testing.T) *memory {
	t.Helper()
	m := newMemory()
	op := add("bob", "Bins", "2026-11-28")
	op.Fields.More = &More{Time: "07:00", Repeat: "FREQ=WEEKLY;COUNT=2"}
	out := m.do(Command{Ops: []Op{op}})
	if out.Code != OK {
		t.Fatalf("adding the repeating to-do gave code %d, want OK", out.Code)
	}
	return m
}

// complete ticks entry 1 of the list bob. next is its next occurrence, which a node computed from the entry at readRev.
func complete(readRev uint64, next *Next) Op {
	op := patch("bob", 1, Fields{Set: FieldDone, Done: true})
	op.At, op.Next = readRev, next
	return op
}

// Completing a repeating to-do moves it to its next date and leaves it open, until the series ends.
// complete takes the rev that the receiving node read, and the next occurrence. The clock advances 1 ms with each change.
func TestCompleteRepeating(t *testing.T) {
	m := listWithRepeat(t)

	// The first of two weekly occurrences is completed.
	out := m.do(Command{Ops: []Op{complete(1, &Next{Date: "2026-12-05", Repeat: "FREQ=WEEKLY;COUNT=1"})}})
	want := Entry{ID: 1, Title: "Bins", Date: "2026-12-05", Rev: 2, Created: 1000, Updated: 1001,
		More: &More{Time: "07:00", Repeat: "FREQ=WEEKLY;COUNT=1", Completed: 1001}}
	if out.Code != OK || !reflect.DeepEqual(out.Items[0].Entry, want) {
		t.Fatalf("done once: %d, %+v, %+v", out.Code, out.Items, out.Items[0].Entry.More)
	}
	if l := m.List("bob"); l.Open != 1 || l.Entries != 1 || l.Rev != 2 {
		t.Errorf("got list %+v, want 1 open entry at rev 2", l)
	}

	// The last occurrence has an empty Next, so the to-do stays done.
	out = m.do(Command{Ops: []Op{complete(2, &Next{})}})
	want.Done, want.Rev, want.Updated = true, 3, 1002
	want.More = &More{Time: "07:00", Repeat: "FREQ=WEEKLY;COUNT=1", Completed: 1002}
	if out.Code != OK || !reflect.DeepEqual(out.Items[0].Entry, want) {
		t.Fatalf("done permanently: %d, %+v, %+v", out.Code, out.Items, out.Items[0].Entry.More)
	}
	if l := m.List("bob"); l.Open != 0 {
		t.Errorf("got list %+v, want no open entry", l)
	}

	// Completing it again needs no Next and changes nothing.
	out = m.do(Command{Ops: []Op{complete(0, nil)}})
	if out.Code != OK || out.Changed() {
		t.Errorf("done already: %+v", out)
	}
}

// The completion of a repeating to-do carries the next occurrence (Next) and the rev that it was computed from (At).
// If either is missing, or At is not the entry's rev, here 1, the completion is refused with the current entry.
func TestOutdatedCompletionIsRefused(t *testing.T) {
	next := &Next{Date: "2026-12-05", Repeat: "FREQ=WEEKLY;COUNT=1"}
	for name, op := range map[string]Op{
		"without At and Next": complete(0, nil),
		"without Next":        complete(1, nil),
		"from another rev":    complete(7, next),
		"without At":          complete(0, next),
	} {
		m := listWithRepeat(t)
		out := m.do(Command{Ops: []Op{op}})
		if out.Code != Outdated || len(out.Items) != 1 || out.Items[0].Entry.Rev != 1 || out.Items[0].Changed {
			t.Errorf("%s: the completion gave code %d and %+v, want Outdated and the unchanged to-do",
				name, out.Code, out.Items)
		}

		// A put that completes the to-do follows the same rule.
		put := op
		put.Kind, put.Fields = Put, Fields{Title: "Bins", Date: "2026-11-28", Done: true, More: &More{Repeat: "FREQ=DAILY"}}
		out = m.do(Command{Ops: []Op{put}})
		if out.Code != Outdated {
			t.Errorf("%s, by a put: got code %d, want Outdated", name, out.Code)
		}
	}
}

// Removing a time removes its zone, and removing a repeat resets RepeatFrom, unless the patch sets them.
func TestDependentFields(t *testing.T) {
	for name, c := range map[string]struct {
		set    FieldSet // the fields that the patch sets
		values More
		code   Code
		want   More // if the code is OK
	}{
		"removing the time removes the zone":    {FieldTime, More{}, OK, More{Repeat: "FREQ=DAILY", RepeatFrom: FromDone}},
		"removing the repeat resets RepeatFrom": {FieldRepeat, More{}, OK, More{Time: "07:00", TZ: "UTC"}},
		"another time leaves the zone": {FieldTime, More{Time: "08:00"},
			OK, More{Time: "08:00", TZ: "UTC", Repeat: "FREQ=DAILY", RepeatFrom: FromDone}},
		"a zone needs a time": {FieldTime | FieldTZ, More{TZ: "Europe/Berlin"}, Inconsistent, More{}},
		"RepeatFrom needs a repeat": {FieldRepeat | FieldRepeatFrom, More{RepeatFrom: FromDone},
			Inconsistent, More{}},
	} {
		m := newMemory()
		op := add("bob", "Bins", "2026-11-28")
		op.Fields.More = &More{Time: "07:00", TZ: "UTC", Repeat: "FREQ=DAILY", RepeatFrom: FromDone}
		m.do(Command{Ops: []Op{op}})

		out := m.do(Command{Ops: []Op{patch("bob", 1, Fields{Set: c.set, More: &c.values})}})
		wrongFields := out.Code == OK && !reflect.DeepEqual(*out.Items[0].Entry.More, c.want)
		if out.Code != c.code || wrongFields {
			t.Errorf("%s: the patch gave code %d and %+v, want %d and %+v",
				name, out.Code, out.Items[0].Entry.More, c.code, c.want)
		}
	}
}

// A patch that completes the entry and removes its repeat ends it.
func TestCompleteAndRemoveRepeat(t *testing.T) {
	m := listWithRepeat(t)
	out := m.do(Command{Ops: []Op{patch("bob", 1, Fields{Set: FieldDone | FieldRepeat, Done: true})}})
	if e := out.Items[0].Entry; out.Code != OK || !e.Done || e.Date != "2026-11-28" || e.More.Repeat != "" {
		t.Errorf("completing without the repeat gave code %d, %+v, %+v, want a done to-do at its old date", out.Code, e, e.More)
	}
}

// Removing the repeat of an open entry also removes the time when it was last done.
func TestRemoveRepeat(t *testing.T) {
	m := listWithRepeat(t)
	m.do(Command{Ops: []Op{complete(1, &Next{Date: "2026-12-05", Repeat: "FREQ=WEEKLY;COUNT=1"})}})
	out := m.do(Command{Ops: []Op{patch("bob", 1, Fields{Set: FieldTitle, Title: "Bin"})}})
	if e := out.Items[0].Entry; e.More.Completed != 1001 {
		t.Errorf("after a new title the fields are %+v, want the completion time 1001 kept", e.More)
	}
	out = m.do(Command{Ops: []Op{patch("bob", 1, Fields{Set: FieldRepeat})}})
	if e := out.Items[0].Entry; e.Done || e.More.Completed != 0 {
		t.Errorf("without its repeat the to-do is %+v, %+v, want it open and without a completion time", e, e.More)
	}
}

// In a batch, later operations are computed from the result of earlier ones, but name the rev before the batch.
func TestCompleteRepeatingInBatch(t *testing.T) {
	m := listWithRepeat(t)
	const firstRev = 1
	out := m.do(Command{Batch: true, Ops: []Op{
		patch("bob", 1, Fields{Set: FieldDate, Date: "2026-12-01"}),
		complete(firstRev, &Next{Date: "2026-12-08", Repeat: "FREQ=WEEKLY;COUNT=1"}),
		complete(firstRev, &Next{}),             // ends the series
		patch("bob", 1, Fields{Set: FieldDone}), // reopens its last occurrence
	}})
	if out.Code != OK {
		t.Fatalf("refused at %d with %d", out.At, out.Code)
	}
	e := out.Items[3].Entry
	if e.Done || e.Date != "2026-12-08" || e.More.Repeat != "FREQ=WEEKLY;COUNT=1" || e.More.Completed != 0 {
		t.Errorf("after the batch the to-do is %+v, %+v, want it open on 2026-12-08 with a count of 1 and no completion time",
			e, e.More)
	}

	// For the next batch, that rev is outdated.
	out = m.do(command(patch("bob", 1, Fields{Set: FieldTitle, Title: "x"}), complete(firstRev, &Next{})))
	if out.Code != Outdated || out.At != 1 {
		t.Errorf("from an older rev: got code %d at operation %d, want Outdated at 1", out.Code, out.At)
	}
}

// AsRequested removes what the receiving node computed, so that a retry equals the first request.
func TestAskedStripsComputedFields(t *testing.T) {
	rename := func() Op { return patch("bob", 2, Fields{Set: FieldTitle, Title: "x"}) }
	requested := Command{Batch: true, Ops: []Op{complete(0, nil), rename()}}
	planned := Command{Batch: true, Ops: []Op{complete(1, &Next{Date: "2026-12-05"}), rename()}}
	planned.Ops[1].At = 3 // the rev that the plan read

	got, stripped := planned.AsRequested()
	if !stripped || !reflect.DeepEqual(got, requested) {
		t.Errorf("with a plan: got %+v, %v, want the request and true", got, stripped)
	}
	if planned.Ops[0].Next == nil {
		t.Error("the command itself was changed")
	}

	got, stripped = requested.AsRequested()
	if stripped || !reflect.DeepEqual(got, requested) {
		t.Errorf("without a plan: got %+v, %v, want the request and false", got, stripped)
	}
}

// When a weekly to-do is completed, its subtasks reopen, and their dates and absolute reminders move with it.
func TestSubtasksOfRepeating(t *testing.T) {
	const bag, socks, shoes, polish, water, other = 1, 2, 3, 4, 5, 6 // IDs, in the order of adding
	const done, open = true, false
	m := newMemory()
	below := func(parent uint64, title, date string, isDone bool, more More) Op {
		op := add("bob", title, date)
		more.Parent = parent
		op.Fields.Done, op.Fields.More = isDone, &more
		return op
	}
	addBag := add("bob", "Pack the bag", "2030-01-07")
	addBag.Fields.More = &More{Repeat: "FREQ=WEEKLY", Remind: []string{"-PT1H", "2030-01-07T08:00:00Z"}}
	for _, op := range []Op{
		addBag,
		below(bag, "Socks", "", done, More{}),
		below(bag, "Shoes", "2030-01-06", done, More{Remind: []string{"2030-01-06T08:00:00Z"}}),
		below(shoes, "Polish", "2030-01-05", open, More{}),
		below(bag, "Water", "2030-01-06", open, More{Repeat: "FREQ=DAILY"}),
		add("bob", "Other", "2030-01-06"),
	} {
		out := m.do(Command{Ops: []Op{op}})
		if out.Code != OK {
			t.Fatalf("adding %s gave code %d, want OK", op.Fields.Title, out.Code)
		}
	}

	// Absolute reminders move by Shift, here an hour less than a week, as when daylight saving time begins.
	// The batch also ticks a subtask, which must still be open for the next week.
	nextWeek := &Next{Date: "2030-01-14", Repeat: "FREQ=WEEKLY", Shift: 7*86400 - 3600}
	out := m.do(command(complete(1, nextWeek), patch("bob", socks, Fields{Set: FieldDone, Done: true})))
	if out.Code != OK || len(out.Changes) != 5 {
		t.Fatalf("completing the parent gave code %d and %+v, want OK and 5 changes", out.Code, out.Changes)
	}
	for id, want := range map[uint64]Entry{
		bag:    {Date: "2030-01-14", More: &More{Remind: []string{"-PT1H", "2030-01-14T07:00:00Z"}}},
		socks:  {},
		shoes:  {Date: "2030-01-13", More: &More{Remind: []string{"2030-01-13T07:00:00Z"}}},
		polish: {Date: "2030-01-12"},
		water:  {Date: "2030-01-06"}, // has its own schedule
		other:  {Date: "2030-01-06"}, // is no subtask
	} {
		e, _ := m.Entry(1, id)
		if e.Done || e.Date != want.Date || !reflect.DeepEqual(e.More.Get().Remind, want.More.Get().Remind) {
			t.Errorf("%s is %+v, %+v, want it open with the date %q and the reminders %q",
				e.Title, e, e.More, want.Date, want.More.Get().Remind)
		}
	}
	if l := m.List("bob"); l.Open != 6 {
		t.Errorf("%d are open, want all 6", l.Open)
	}

	// An undo restores the subtasks too.
	const completionRev = 7 // after six adds
	m.must(t, undo(completionRev))
	if e, _ := m.Entry(1, shoes); !e.Done || e.Date != "2030-01-06" {
		t.Errorf("after the undo the subtask is %+v, want it done with its old date", e)
	}
}

// A to-do has at most MaxDescendants subtasks, counted over all levels.
func TestSubtaskLimit(t *testing.T) {
	const project, other, firstStep, secondStep = 1, 2, 3, 4 // IDs, in the order of adding
	m := newMemory()
	m.do(Command{Ops: []Op{add("bob", "Project", ""), add("bob", "Other", "")}, Batch: true})
	under := func(parent uint64) Op {
		op := add("bob", "Step", "")
		op.Fields.More = &More{Parent: parent}
		return op
	}

	// The project is filled up to the limit, with its last subtask one level deeper.
	ops := make([]Op, MaxDescendants)
	for i := range ops {
		ops[i] = under(project)
	}
	ops[MaxDescendants-1] = under(firstStep)
	out := m.do(Command{Ops: ops, Batch: true})
	if out.Code != OK {
		t.Fatalf("adding %d subtasks gave code %d, want OK", MaxDescendants, out.Code)
	}

	for name, op := range map[string]Op{
		"another":           under(project),
		"below one of them": under(firstStep),
		"an existing entry": moveUnder(other, project),
	} {
		out := m.do(Command{Ops: []Op{op}})
		if out.Code != TooManyDescendants {
			t.Errorf("%s beyond the limit gave code %d, want TooManyDescendants", name, out.Code)
		}
	}
	out = m.do(command(moveUnder(secondStep, firstStep)))
	if out.Code != OK {
		t.Errorf("moving a subtask within the tree: got code %d, want OK", out.Code)
	}
}
