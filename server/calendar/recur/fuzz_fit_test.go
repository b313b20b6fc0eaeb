package recur

import (
	"testing"

	"todod/fsm/todo"
)

// FuzzFit moves a series to another date, and lets Fit adapt its rule. from and to count days from 2027-01-01, lead is
// how many days earlier the to-do starts, and fromDone makes it repeat from its completion.
func FuzzFit(f *testing.F) {
	for _, rule := range []string{
		"FREQ=MONTHLY", "FREQ=YEARLY;UNTIL=20400101", "FREQ=WEEKLY;INTERVAL=2;COUNT=4;BYDAY=FR",
		"FREQ=MONTHLY;BYDAY=-1FR", "FREQ=MONTHLY;BYDAY=FR;BYSETPOS=1", "FREQ=MONTHLY;BYMONTHDAY=28,29,30;BYSETPOS=-1",
		"FREQ=MONTHLY;BYMONTH=1,7;BYMONTHDAY=1", "FREQ=YEARLY;BYMONTH=1;BYDAY=1FR",
		"FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=28,29;BYSETPOS=-1", "FREQ=DAILY;BYDAY=MO",
	} {
		f.Add(rule, uint16(0), uint16(29), uint8(0), false)
		f.Add(rule, uint16(30), uint16(424), uint8(3), true) // to 29 February
	}
	dateOf := func(days int) string { return midnight(dayNumber("2027-01-01") + days).Format("2006-01-02") }
	f.Fuzz(func(t *testing.T, text string, from, to uint16, lead uint8, fromDone bool) {
		old, err := Parse(text)
		if err != nil {
			return
		}
		entry := func(rule string, days uint16) *todo.Entry {
			e := repeating(dateOf(int(days)), rule)
			if lead > 0 {
				e.More.Start = dateOf(int(days) - int(lead))
			}
			if fromDone {
				e.More.RepeatFrom = todo.FromDone
			}
			return e
		}

		// The rule stays canonical, and keeps its rhythm and end. If it changes, it gives the new date.
		before, after := entry(old.String(), from), entry(old.String(), to)
		got := Fit(before, after)
		r, err := Parse(got)
		sameRhythmAndEnd := r.freq == old.freq && r.interval == old.interval && r.count == old.count && r.until == old.until
		if err != nil || r.String() != got || !sameRhythmAndEnd {
			t.Fatalf("%s moved to %s is %s, %v", old, after.Date, got, err)
		}
		if got != old.String() && !r.matchesOwnStart(dayNumber(after.Date)) {
			t.Fatalf("%s moved to %s is %s, which lacks that day", old, after.Date, got)
		}

		// Without a move the rule stays, except that a repeat from completion may lose its tie to the end of the month.
		again := Fit(entry(got, to), entry(got, to))
		onlyUnclamped := fromDone && again == Unclamp(got)
		if again != got && !onlyUnclamped {
			t.Fatalf("%s on %s became %s without a move", got, after.Date, again)
		}

		// Clamp makes a rule without BY parts use the last day of a short month, so it skips none. Unclamp reverses that.
		if !old.hasNoByParts() {
			return
		}
		clamped := Clamp(old.String(), after.Date)
		if back := Unclamp(clamped); back != old.String() {
			t.Fatalf("%s on %s became %s and then %s", old, after.Date, clamped, back)
		}
		if month, _, skips := FirstSkipped(repeating(after.Date, clamped)); skips {
			t.Fatalf("%s from %s skips %s", clamped, after.Date, month)
		}
	})
}
