package plan

import (
	"reflect"
	"testing"
	"time"

	"todod/fsm/todo"
)

// runRepeats returns the operations after Repeats has added the next occurrence (Next) to each completion of a
// repeating to-do. entries is the stored list, in which each entry has the rev 10 plus its ID.
func runRepeats(t *testing.T, entries []todo.Entry, now string, zone *time.Location, ops ...todo.Op) []todo.Op {
	t.Helper()
	at, err := time.Parse(time.RFC3339, now)
	if err != nil {
		t.Fatal(err)
	}
	c := todo.Command{Batch: len(ops) > 1, Ops: ops}
	if err := Edits(&c, replica(entries), at, zone, nil); err != nil {
		t.Fatal(err)
	}
	for i := range c.Ops { // clear Shift, so that callers need not spell it out; TestShift covers it
		if c.Ops[i].Next != nil {
			c.Ops[i].Next.Shift = 0
		}
	}
	return c.Ops
}

// weekly returns a to-do that is due on Saturday, 2026-11-28, with nine weekly occurrences.
func weekly() todo.Entry {
	return todo.Entry{Title: "Bins", Date: "2026-11-28", More: &todo.More{Repeat: "FREQ=WEEKLY;COUNT=9"}}
}

// Repeats adds the next occurrence, and the rev that it read, to an operation that completes a repeating to-do. It
// leaves other operations alone. The stored entry has the ID 1 and the rev 11, and its list is in Samoa.
func TestRepeatsInSingleOperation(t *testing.T) {
	fromDone := func(tz string) todo.Entry {
		e := todo.Entry{Title: "Water", Date: "2026-11-20",
			More: &todo.More{Repeat: "FREQ=DAILY", RepeatFrom: todo.FromDone, TZ: tz}}
		if tz != "" {
			e.More.Time = "09:00"
		}
		return e
	}
	done := weekly()
	done.Done = true
	plain := todo.Entry{Title: "Dentist", Date: "2026-11-28"}
	noDate := patch(1, todo.Fields{Set: todo.FieldDone | todo.FieldDate, Done: true})
	elsewhere := complete(1)
	elsewhere.List = "eve"
	stale := complete(1)
	stale.At = 7
	fresh := complete(1)
	fresh.At = 11
	tokyo := time.FixedZone("Tokyo", 9*3600)

	for _, c := range []struct {
		name  string
		entry todo.Entry
		op    todo.Op
		zone  *time.Location // of the reader
		at    uint64         // the expected rev; 0 for none
		next  *todo.Next     // empty if the series ends
	}{
		{"a week later", weekly(), complete(1), time.UTC, 11, &todo.Next{Date: "2026-12-05", Repeat: "FREQ=WEEKLY;COUNT=8"}},
		{"from the patched date", weekly(),
			patch(1, todo.Fields{Set: todo.FieldDone | todo.FieldDate, Done: true, Date: "2026-12-01"}),
			time.UTC, 11, &todo.Next{Date: "2026-12-08", Repeat: "FREQ=WEEKLY;COUNT=8"}},
		{"by the patched repeat", weekly(), patch(1, todo.Fields{Set: todo.FieldDone | todo.FieldRepeat, Done: true,
			More: &todo.More{Repeat: "FREQ=DAILY"}}), time.UTC, 11, &todo.Next{Date: "2026-11-29", Repeat: "FREQ=DAILY"}},
		{"by a put", plain,
			todo.Op{Kind: todo.Put, List: "bob", ID: 1, Fields: todo.Fields{Title: "x", Date: "2026-11-28", Done: true,
				More: &todo.More{Repeat: "FREQ=DAILY"}}}, time.UTC, 11, &todo.Next{Date: "2026-11-29", Repeat: "FREQ=DAILY"}},
		{"the last time", todo.Entry{Date: "2026-11-28", More: &todo.More{Repeat: "FREQ=DAILY;UNTIL=20261128"}},
			complete(1), time.UTC, 11, &todo.Next{}},
		{"from today in UTC", fromDone(""), complete(1), time.UTC, 11, &todo.Next{Date: "2026-11-29", Repeat: "FREQ=DAILY"}},
		{"from today where the reader is", fromDone(""), complete(1), tokyo, 11,
			&todo.Next{Date: "2026-11-30", Repeat: "FREQ=DAILY"}},
		{"from today where the list is", fromDone(""), complete(1), nil, 11,
			&todo.Next{Date: "2026-11-30", Repeat: "FREQ=DAILY"}},
		{"from today where the entry is", fromDone("Pacific/Honolulu"), complete(1), tokyo, 11,
			&todo.Next{Date: "2026-11-29", Repeat: "FREQ=DAILY"}},
		{"late: next scheduled date after today",
			todo.Entry{Date: "2026-11-01", More: &todo.More{Repeat: "FREQ=WEEKLY;COUNT=9"}}, complete(1), time.UTC, 11,
			&todo.Next{Date: "2026-11-29", Repeat: "FREQ=WEEKLY;COUNT=5"}},
		{"late: today is over in Tokyo", todo.Entry{Date: "2026-11-01", More: &todo.More{Repeat: "FREQ=DAILY"}},
			complete(1), tokyo, 11,
			&todo.Next{Date: "2026-11-30", Repeat: "FREQ=DAILY"}},
		{"late: later today", todo.Entry{Date: "2026-11-01", More: &todo.More{Time: "21:00", Repeat: "FREQ=DAILY"}},
			complete(1), time.UTC, 11,
			&todo.Next{Date: "2026-11-28", Repeat: "FREQ=DAILY"}},
		{"from the rev that was named", weekly(), fresh, time.UTC, 11,
			&todo.Next{Date: "2026-12-05", Repeat: "FREQ=WEEKLY;COUNT=8"}},
		{"stale rev", weekly(), stale, time.UTC, 7, nil},
		{"it does not repeat", plain, complete(1), time.UTC, 0, nil},
		{"it is done", done, complete(1), time.UTC, 0, nil},
		{"it repeats no longer", weekly(), patch(1, todo.Fields{Set: todo.FieldDone | todo.FieldRepeat, Done: true}),
			time.UTC, 0, nil},
		{"nothing to count from", weekly(), noDate, time.UTC, 11, &todo.Next{}},
		{"the patch does not complete it", weekly(), patch(1, todo.Fields{Set: todo.FieldTitle, Title: "x", Done: true}),
			time.UTC, 0, nil},
		{"missing entry", weekly(), complete(2), time.UTC, 0, nil},
		{"missing list", weekly(), elsewhere, time.UTC, 0, nil},
		{"adding a completed entry", weekly(),
			todo.Op{Kind: todo.Add, List: "bob", Fields: todo.Fields{Title: "x", Date: "2026-11-28", Done: true,
				More: &todo.More{Repeat: "FREQ=DAILY"}}}, time.UTC, 0, nil},
	} {
		got := runRepeats(t, []todo.Entry{c.entry}, "2026-11-28T20:00:00Z", c.zone, c.op)[0]
		if got.At != c.at || !reflect.DeepEqual(got.Next, c.next) {
			t.Errorf("%s: got rev %d and %+v, want %d and %+v", c.name, got.At, got.Next, c.at, c.next)
		}
	}
}

// In a batch, each next occurrence follows from the operations before it. At stays the stored rev, 10 plus the ID.
func TestRepeatsInABatch(t *testing.T) {
	entries := []todo.Entry{weekly(), weekly()}
	ops := runRepeats(t, entries, "2026-11-28T20:00:00Z", time.UTC,
		patch(1, todo.Fields{Set: todo.FieldDate, Date: "2026-12-01"}), complete(1), complete(2), complete(1),
		patch(2, todo.Fields{Set: todo.FieldRepeat}), complete(2))
	want := []*todo.Next{nil, {Date: "2026-12-08", Repeat: "FREQ=WEEKLY;COUNT=8"},
		{Date: "2026-12-05", Repeat: "FREQ=WEEKLY;COUNT=8"},
		{Date: "2026-12-15", Repeat: "FREQ=WEEKLY;COUNT=7"}, nil, nil}
	for i, rev := range []uint64{0, 11, 12, 11, 0, 0} {
		if ops[i].At != rev || !reflect.DeepEqual(ops[i].Next, want[i]) {
			t.Errorf("operation %d: got rev %d and %+v, want %d and %+v", i, ops[i].At, ops[i].Next, rev, want[i])
		}
	}
}

// A batch may complete a repeating to-do that it has just added or moved. Each completion gets its next occurrence,
// but no rev (At), since the entry is new. The move records the rev of the stored original instead.
func TestRepeatsOfEntriesCreatedInBatch(t *testing.T) {
	add := todo.Op{Kind: todo.Add, List: "bob",
		Fields: todo.Fields{Title: "Bins", Date: "2026-11-28", More: &todo.More{Repeat: "FREQ=WEEKLY"}}}
	move := todo.Op{Kind: todo.Move, List: "bob", ID: 1, To: "eve"}
	// completeResultOf completes the entry that the nth operation of the batch creates, counted from 1.
	completeResultOf := func(n uint64, list string) todo.Op {
		return todo.Op{Kind: todo.Patch, List: list, IDOf: n, Fields: complete(0).Fields}
	}

	ops := runRepeats(t, []todo.Entry{weekly()}, "2026-11-28T20:00:00Z", time.UTC,
		add, completeResultOf(1, "bob"), move, completeResultOf(3, "eve"), completeResultOf(3, "eve"))
	const storedRev = 11
	for i, want := range []todo.Op{
		{}, // the add
		{Next: &todo.Next{Date: "2026-12-05", Repeat: "FREQ=WEEKLY"}},
		{At: storedRev}, // the move of a to-do with COUNT=9
		{Next: &todo.Next{Date: "2026-12-05", Repeat: "FREQ=WEEKLY;COUNT=8"}},
		{Next: &todo.Next{Date: "2026-12-12", Repeat: "FREQ=WEEKLY;COUNT=7"}},
	} {
		if ops[i].At != want.At || !reflect.DeepEqual(ops[i].Next, want.Next) {
			t.Errorf("operation %d: got rev %d and %+v, want %d and %+v", i, ops[i].At, ops[i].Next, want.At, want.Next)
		}
	}

	// The entry to move does not exist.
	ops = runRepeats(t, nil, "2026-11-28T20:00:00Z", time.UTC, move, completeResultOf(1, "eve"))
	if ops[0].At != 0 || ops[1].Next != nil {
		t.Errorf("for a missing entry: got %+v, want no rev and no next occurrence", ops)
	}
}

func TestRepeatsRejectsInvalidRule(t *testing.T) {
	newer := []todo.Entry{{Date: "2026-11-28", More: &todo.More{Repeat: "FREQ=DECADELY"}}}
	c := todo.Command{Batch: true, Ops: []todo.Op{patch(1, todo.Fields{Set: todo.FieldTitle, Title: "x"}), complete(1)}}
	err := Edits(&c, replica(newer), time.Unix(0, 0), time.UTC, nil)
	if err == nil || err.(*todo.Invalid).Field != "commands[1].repeat" {
		t.Errorf("Repeats gave %v, want commands[1].repeat to be invalid", err)
	}
	if !MayComplete(&c) || MayComplete(&todo.Command{Ops: c.Ops[:1]}) {
		t.Error("want MayComplete to be true with the completion, and false without it")
	}
}

// Shift follows the calendar days of the zone, including clock changes.
func TestShift(t *testing.T) {
	now := time.Date(2026, 3, 28, 20, 0, 0, 0, time.UTC)
	for zone, want := range map[string]int64{"UTC": 86400, "Europe/Berlin": 86400 - 3600} {
		e := todo.Entry{Date: "2026-03-28", More: &todo.More{Time: "20:00", TZ: zone, Repeat: "FREQ=DAILY"}}
		c := todo.Command{Ops: []todo.Op{complete(1)}}
		if err := Edits(&c, replica{e}, now, time.UTC, nil); err != nil || c.Ops[0].Next.Shift != want {
			t.Errorf("the next occurrence in %s is %+v, %v, want a shift of %d", zone, c.Ops[0].Next, err, want)
		}
	}
}
