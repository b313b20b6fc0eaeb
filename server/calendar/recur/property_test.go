package recur

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
	"todod/fsm/todo"
)

// rules generates the text of a random recurrence rule (an RRULE of RFC 5545), such as "FREQ=MONTHLY;BYDAY=2MO".
func rules(t *rapid.T) string {
	freq := rapid.SampledFrom(freqNames[:]).Draw(t, "freq")
	parts := []string{"FREQ=" + freq}
	// maybeAdd adds a part with 1 to 5 numbers from least to most, except 0. The odds against adding it are odds to 1.
	// If there are suffixes, each number gets one, as in BYDAY=2MO.
	maybeAdd := func(name string, least, most, odds int, suffix ...string) {
		if rapid.IntRange(0, odds).Draw(t, name+" or not") > 0 {
			return
		}
		values := rapid.SliceOfN(rapid.IntRange(least, most).Filter(func(n int) bool { return n != 0 }), 1, 5).Draw(t, name)
		texts := make([]string, len(values))
		for i, v := range values {
			texts[i] = fmt.Sprint(v)
			if suffix != nil {
				texts[i] += rapid.SampledFrom(suffix).Draw(t, name+" day")
			}
		}
		parts = append(parts, name+"="+strings.Join(texts, ","))
	}

	maybeAdd("INTERVAL", 1, 12, 1)
	if i := len(parts) - 1; strings.HasPrefix(parts[i], "INTERVAL") { // it takes only one number
		parts[i], _, _ = strings.Cut(parts[i], ",")
	}
	maybeAdd("BYMONTH", 1, 12, 2)
	switch freq { // each frequency allows other parts
	case "YEARLY":
		maybeAdd("BYYEARDAY", -366, 366, 4)
		maybeAdd("BYMONTHDAY", -31, 31, 3)
		maybeAdd("BYDAY", -6, 6, 3, dayNames[:]...)
	case "MONTHLY":
		maybeAdd("BYMONTHDAY", -31, 31, 2)
		maybeAdd("BYDAY", -5, 5, 2, dayNames[:]...)
	case "WEEKLY":
		days := rapid.SliceOfN(rapid.SampledFrom(dayNames[:]), 1, 4).Draw(t, "days")
		parts = append(parts, "BYDAY="+strings.Join(days, ","), "WKST="+rapid.SampledFrom(dayNames[:]).Draw(t, "week start"))
	}
	if strings.Contains(strings.Join(parts, ";"), ";BY") { // BYSETPOS needs another BY part
		maybeAdd("BYSETPOS", -3, 3, 3)
	}
	return strings.Join(parts, ";")
}

// dates draws a midnight in UTC between 1887 and 2106.
func dates(t *rapid.T, name string) time.Time {
	return time.Unix(int64(rapid.IntRange(-30_000, 50_000).Draw(t, name))*secondsADay, 0).UTC()
}

// For a random rule and start, the next date is later and matches the rule. No day between them matches, unless the
// rule has INTERVAL or BYSETPOS, which leave out matching days on purpose.
func TestNextIsTheFirstMatch(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		r, err := Parse(rules(t))
		if err != nil {
			t.SkipNow() // it never matches
		}
		from := dates(t, "from")
		next, _, ok := r.next(from, early, nil)
		if !ok {
			t.SkipNow() // it has no date after this start
		}
		if !next.After(from) {
			t.Fatalf("%s: %s comes after %s", r, next, from)
		}

		// A rule that names no day takes it from the start, as FREQ=WEEKLY takes the weekday.
		explicit := r.withImpliedParts(dayOf(int(from.Unix() / secondsADay)))
		nextDay := dayOf(int(next.Unix() / secondsADay))
		if !explicit.match(&nextDay) {
			t.Fatalf("%s: %s does not match", r, next)
		}

		if r.interval > 1 || r.setPositions != nil {
			return
		}
		for n := int(from.Unix()/secondsADay) + 1; n < nextDay.epochDay; n++ {
			if between := dayOf(n); explicit.match(&between) {
				t.Fatalf("%s from %s: %s was left out", r, from.Format(time.DateOnly), time.Unix(int64(n)*secondsADay, 0).UTC())
			}
		}
	})
}

// A later start never gives an earlier next date, provided that the days of the rule do not depend on the start.
func TestNextIsMonotone(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		r, err := Parse(rules(t))
		if err != nil {
			t.SkipNow() // it never matches
		}
		// An interval, and a day that the rule leaves open, would depend on the start. So both are fixed here.
		r.interval = 1
		r = r.withImpliedParts(dayOf(rapid.IntRange(-30_000, 50_000).Draw(t, "start")))

		a, b := dates(t, "a"), dates(t, "b")
		if a.After(b) {
			a, b = b, a
		}
		afterA, _, foundA := r.next(a, early, nil) // early precedes all dates, so no match has passed
		afterB, _, foundB := r.next(b, early, nil)
		outOfOrder := foundA && foundB && afterA.After(afterB)
		// The search has a horizon, so a later start may find a date that an earlier start misses, but not on one day.
		sameDayDisagrees := foundB && !foundA && b.Sub(a) < time.Hour
		if outOfOrder || sameDayDisagrees {
			t.Fatalf("%s: after %s comes %s, after %s %s", r, a, afterA, b, afterB)
		}
	})
}

// A rule with COUNT has exactly that many occurrences.
func TestCountIsExact(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		count := rapid.IntRange(1, 20).Draw(t, "count")
		every := rapid.SampledFrom(freqNames[:yearly]).Draw(t, "freq") // daily, weekly or monthly
		e := repeating(dates(t, "start").Format(time.DateOnly), fmt.Sprintf("FREQ=%s;COUNT=%d", every, count))
		for done := 1; ; done++ {
			date, repeat, ok, err := Next(e, early)
			if err != nil {
				t.Fatal(err)
			}
			if !ok { // the series has ended
				if done != count {
					t.Fatalf("it was done %d times, want %d", done, count)
				}
				return
			}
			e = repeating(date, repeat)
		}
	})
}

// FuzzRule checks that any text is either refused as an invalid repeat or gets a stable canonical spelling.
// fromDone makes the to-do repeat from its completion.
func FuzzRule(f *testing.F) {
	for _, text := range []string{
		"FREQ=DAILY", "FREQ=WEEKLY;INTERVAL=2;BYDAY=TU,SU;WKST=SU", "FREQ=MONTHLY;BYDAY=-1FR,+2MO;BYSETPOS=1,-1",
		"FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=29,-1;COUNT=3", "FREQ=YEARLY;BYWEEKNO=53,-1;BYDAY=MO;UNTIL=20301231T235959Z",
		"FREQ=YEARLY;BYYEARDAY=366,-366", "FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=30",
		"RRULE:freq=daily;interval=10000;count=1000000", "FREQ=DAILY;BYHOUR=1", ";;==",
		"FREQ=YEARLY;INTERVAL=4;BYMONTH=2;BYMONTHDAY=29",
	} {
		f.Add(text, "2024-02-29", true)
		f.Add(text, "9999-12-31", false)
	}
	f.Fuzz(func(t *testing.T, text, date string, fromDone bool) {
		spelling, err := Check(text)
		if err != nil {
			if inv, ok := err.(*todo.Invalid); !ok || inv.Field != "repeat" {
				t.Fatalf("Check(%q) gave %v, want an invalid repeat", text, err)
			}
			return
		}
		if again, err := Check(spelling); err != nil || again != spelling || len(spelling) > todo.MaxRepeat {
			t.Fatalf("%q became %q and then %q, %v", text, spelling, again, err)
		}

		// Completing the to-do on its date gives a valid later date and a canonical rule.
		e := repeating(date, spelling)
		if fromDone {
			e.More.RepeatFrom = todo.FromDone
		}
		done, _ := time.Parse(time.DateOnly, date)
		next, repeat, ok, err := Next(e, done)
		if err != nil || !ok { // the date is invalid, or the series has ended
			return
		}
		if next <= date || todo.Date(next) != nil {
			t.Fatalf("%q: after %s comes %s", spelling, date, next)
		}
		if again, err := Check(repeat); err != nil || again != repeat {
			t.Fatalf("%q goes on as %q, %v", spelling, repeat, err)
		}
	})
}

// Both positions select the 15th. A recurrence set has each date once (RFC 5545, section 3.8.5.3).
func TestDayOfTwoPositionsCountsOnce(t *testing.T) {
	e := repeating("2019-01-15", "FREQ=MONTHLY;COUNT=3;BYMONTHDAY=15;BYSETPOS=1,-1")
	date, _, ok, err := Next(e, time.Date(2019, 2, 20, 12, 0, 0, 0, time.UTC))
	if date != "2019-03-15" {
		t.Errorf("the next date is %q (%t, %v), want the third occurrence, 2019-03-15", date, ok, err)
	}
}
