package alarm

import (
	"fmt"
	"testing"

	"todod/fsm/todo"
)

// Alarms up to 20 December are over. The next alarm belongs to the earliest occurrence after that, even if a calendar
// program moved it, which the field X records. Only a to-do with a date and a fixed schedule has later occurrences.
func TestWhichOccurrenceRingsNext(t *testing.T) {
	const weekly = " 08:00 remind=PT0S repeat=FREQ=WEEKLY"
	const movedEarlier = `{"ical_other":{},"ical_series":{"moved":{"2026-12-31":{"date":"2026-12-22","time":"08:00"}}}}`
	mark := todo.Watermark{At: instant(t, "2026-12-20T00:00:00Z").UnixMilli()}

	for _, c := range []struct{ name, entry, x, want string }{
		{"the current one is ahead", "2026-12-24" + weekly, "", "2026-12-24"},
		{"the current one has rung", "2026-12-18" + weekly, "", "2026-12-25"},
		{"no rule", "2026-12-18 08:00 remind=PT0S", "", ""},
		{"the rule counts from the completion", "2026-12-18 from-done" + weekly, "", ""},
		{"a later one was moved before the current one", "2026-12-24" + weekly, movedEarlier, "2026-12-22"},
		{"the current one has no date", weekly, movedEarlier, ""},
	} {
		e := entry(c.entry)
		e.More.X = c.x
		if got, _ := Next(e, mark, clockIn(t, "UTC")); got.Date != c.want {
			t.Errorf("%s: the occurrence of %q rings, want %q", c.name, got.Date, c.want)
		}
	}
}

// An absolute reminder is the same for all occurrences. Once it is past, Next must not walk through the series in
// search of a later alarm. The number of allocations shows whether it did.
func TestPastInstantSearchesNoOccurrences(t *testing.T) {
	const occurrences = 900
	e := entry(fmt.Sprint("2026-12-24 remind=2026-12-19T07:00:00Z repeat=FREQ=DAILY;COUNT=", occurrences))
	mark := todo.Watermark{At: instant(t, "2026-12-20T00:00:00Z").UnixMilli()}
	clock := clockIn(t, "UTC")

	allocations := testing.AllocsPerRun(1, func() {
		if got, rings := Next(e, mark, clock); rings {
			t.Errorf("got the alarm %+v, want none", got)
		}
	})
	if allocations > occurrences/2 {
		t.Errorf("got %.0f allocations, want far fewer than the %d occurrences", allocations, occurrences)
	}
}
