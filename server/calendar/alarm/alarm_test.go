package alarm

import (
	"strings"
	"testing"
	_ "time/tzdata"

	"todod/fsm/todo"
	"todod/server/calendar/due"
)

// Next yields the alarms of a to-do in order. Each row has a to-do, its watermark (the time up to which alarms are
// over), and all later alarms. The list is in Berlin.
func TestNext(t *testing.T) {
	for _, c := range []struct{ entry, after, want string }{
		// A time of day: before, at and after it.
		{"2026-12-24 08:00 remind=PT0S", "2026-12-20T00:00:00Z", "2026-12-24T07:00:00Z"},
		{"2026-12-24 08:00 remind=-PT15M,PT0S,PT1H", "2026-12-20T00:00:00Z",
			"2026-12-24T06:45:00Z 2026-12-24T07:00:00Z 2026-12-24T08:00:00Z"},
		{"2026-12-24 08:00 remind=-P1D", "2026-12-20T00:00:00Z", "2026-12-23T07:00:00Z"},
		{"2026-12-24 08:00 Asia/Tokyo remind=PT0S", "2026-12-20T00:00:00Z", "2026-12-23T23:00:00Z"},
		// A date only: whole days count from 9:00, hours and minutes from midnight.
		{"2026-12-24 remind=PT0S", "2026-12-20T00:00:00Z", "2026-12-24T08:00:00Z"},
		{"2026-12-24 remind=-P1D", "2026-12-20T00:00:00Z", "2026-12-23T08:00:00Z"},
		{"2026-12-24 remind=-P1W", "2026-12-10T00:00:00Z", "2026-12-17T08:00:00Z"},
		{"2026-12-24 remind=-PT15M", "2026-12-20T00:00:00Z", "2026-12-23T22:45:00Z"},
		{"2026-12-24 remind=PT7H30M", "2026-12-20T00:00:00Z", "2026-12-24T06:30:00Z"},
		{"2026-12-24 remind=-P1DT6H", "2026-12-20T00:00:00Z", "2026-12-22T17:00:00Z"},
		// Across a clock change, days are calendar days and hours are exact.
		{"2026-03-29 08:00 remind=-P1D", "2026-03-01T00:00:00Z", "2026-03-28T07:00:00Z"},
		{"2026-03-29 08:00 remind=-PT24H", "2026-03-01T00:00:00Z", "2026-03-28T06:00:00Z"},
		// An absolute reminder needs no date.
		{"remind=2026-12-24T07:00:00Z", "2026-12-20T00:00:00Z", "2026-12-24T07:00:00Z"},
		{"remind=1976-04-01T00:55:45Z", "2026-12-20T00:00:00Z", ""}, // Apple's location-based reminders
		// Alarms that are over stay silent.
		{"2026-12-24 08:00 remind=PT0S", "2026-12-24T07:00:00Z", ""},
		{"2026-12-24 08:00 remind=-PT15M,PT0S", "2026-12-24T06:45:00Z", "2026-12-24T07:00:00Z"},
		{"2026-12-24 08:00 remind=PT0S done", "2026-12-20T00:00:00Z", ""},
		{"2026-12-24 08:00", "2026-12-20T00:00:00Z", ""},
		// A repeat rings at every later date, however long ago it was due.
		{"2026-12-24 08:00 remind=PT0S repeat=FREQ=DAILY;COUNT=3", "2026-12-20T00:00:00Z",
			"2026-12-24T07:00:00Z 2026-12-25T07:00:00Z 2026-12-26T07:00:00Z"},
		{"2026-12-24 08:00 remind=PT0S repeat=FREQ=DAILY;UNTIL=20261225", "2026-12-20T00:00:00Z",
			"2026-12-24T07:00:00Z 2026-12-25T07:00:00Z"},
		{"2016-12-24 08:00 remind=-P1D,PT0S repeat=FREQ=WEEKLY;INTERVAL=2;UNTIL=20270110", "2026-12-20T00:00:00Z",
			"2026-12-25T07:00:00Z 2026-12-26T07:00:00Z 2027-01-08T07:00:00Z 2027-01-09T07:00:00Z"},
		{"2026-10-24 02:30 remind=PT0S repeat=FREQ=DAILY;COUNT=3", "2026-10-01T00:00:00Z",
			"2026-10-24T00:30:00Z 2026-10-25T00:30:00Z 2026-10-26T01:30:00Z"},
		{"2026-12-24 remind=-P30D repeat=FREQ=DAILY;COUNT=2", "2026-11-24T09:00:00Z", "2026-11-25T08:00:00Z"},
		{"2026-12-24 08:00 remind=PT0S,2026-12-24T12:00:00Z repeat=FREQ=DAILY;COUNT=2", "2026-12-20T00:00:00Z",
			"2026-12-24T07:00:00Z 2026-12-24T12:00:00Z 2026-12-25T07:00:00Z"},
		// A to-do that repeats from its completion has no later dates yet.
		{"2026-12-24 08:00 remind=PT0S repeat=FREQ=DAILY from-done", "2026-12-20T00:00:00Z", "2026-12-24T07:00:00Z"},
	} {
		var got []string
		mark := todo.Watermark{At: instant(t, c.after).UnixMilli()}
		for len(got) < 10 { // a series that wrongly goes on must not hang the test
			a, ok := Next(entry(c.entry), mark, clockIn(t, "Europe/Berlin"))
			if !ok {
				break
			}
			got = append(got, utcText(a))
			mark = mark.Rang(a)
		}
		if text := strings.Join(got, " "); text != c.want {
			t.Errorf("%s after %s: %s, want %s", c.entry, c.after, text, c.want)
		}
	}
}

// A list that moves to another time zone does not ring twice for one time of day.
func TestNextInAnotherZone(t *testing.T) {
	pill := entry("2026-12-24 08:00 remind=PT0S repeat=FREQ=DAILY")
	for place, want := range map[string]string{
		"America/New_York": "2026-12-25T13:00:00Z",
		"Asia/Tokyo":       "2026-12-24T23:00:00Z",
		"Europe/Berlin":    "2026-12-25T07:00:00Z",
	} {
		rang, _ := Next(pill, todo.Watermark{}, clockIn(t, "Europe/Berlin"))
		a, ok := Next(pill, todo.Watermark{}.Rang(rang), clockIn(t, place))
		if got := utcText(a); !ok || got != want || a.Date != "2026-12-25" {
			t.Errorf("%s: %s of %s, want %s", place, got, a.Date, want)
		}
	}
}

// After an outage of all nodes, each alarm of the last day rings, and of the older ones only the newest.
func TestDue(t *testing.T) {
	pill := entry("2026-12-01 08:00 remind=-PT1H,PT0S repeat=FREQ=DAILY")
	made := todo.Watermark{At: instant(t, "2026-12-01T00:00:00Z").UnixMilli()} // nothing has rung since
	for _, c := range []struct{ now, want, next string }{
		{"2026-12-01T05:59:59Z", "", "2026-12-01T06:00:00Z"},
		{"2026-12-01T06:00:00Z", "2026-12-01T06:00:00Z", "2026-12-01T07:00:00Z"},
		{"2026-12-01T08:20:00Z", "2026-12-01T06:00:00Z 2026-12-01T07:00:00Z", "2026-12-02T06:00:00Z"},
		{"2026-12-24T06:30:00Z", "2026-12-23T06:00:00Z 2026-12-23T07:00:00Z 2026-12-24T06:00:00Z", "2026-12-24T07:00:00Z"},
	} {
		rings, next, ok := Due(pill, made, instant(t, c.now), clockIn(t, "Europe/Berlin"))
		var got []string
		for _, a := range rings {
			got = append(got, utcText(a))
		}
		if text := strings.Join(got, " "); text != c.want || !ok || utcText(next) != c.next {
			t.Errorf("at %s: got %q and then %s, want %q and then %s", c.now, text, utcText(next), c.want, c.next)
		}
	}
}

// For any rule, reminder and watermark, alarms are ordered and unique, and the search terminates.
func FuzzNext(f *testing.F) {
	f.Add("2016-02-29", "08:00", "-P1D", "FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=29", int64(1_700_000_000_000))
	f.Add("9999-12-30", "", "P1W", "FREQ=DAILY", int64(253_402_300_000_000))
	f.Add("0001-01-01", "00:00", "-P3660D", "FREQ=MONTHLY;BYDAY=FR;BYMONTHDAY=13", int64(0))
	f.Fuzz(func(t *testing.T, date, clock, remind, repeat string, after int64) {
		const endOfYear9999 = 253_402_300_799_000 // Unix ms
		reminds, err := due.Reminds([]string{remind})
		if err != nil || after < 0 || after > endOfYear9999 {
			return
		}

		e := &todo.Entry{Date: date, More: &todo.More{Time: clock, Repeat: repeat, Remind: reminds}}
		mark := todo.Watermark{At: after} // alarms up to this time are over
		for range 5 {
			a, ok := Next(e, mark, clockIn(t, "Europe/Berlin"))
			if !ok {
				return
			}
			if a.At <= mark.At {
				t.Fatalf("got the alarm %+v, want it later than %+v", a, mark)
			}
			mark = mark.Rang(a)
		}
	})
}

func BenchmarkNext(b *testing.B) {
	e, berlin := entry("2016-12-24 08:00 remind=-PT15M,PT0S repeat=FREQ=WEEKLY"), clockIn(b, "Europe/Berlin")
	m := todo.Watermark{At: instant(b, "2026-12-24T00:00:00Z").UnixMilli()}
	for b.Loop() {
		if _, ok := Next(e, m, berlin); !ok {
			b.Fatal("no alarm")
		}
	}
}

// Each to-do gets its time at 7:30 in Berlin, which is 6:30 in UTC.
func TestMissedRemindersRingWhenDue(t *testing.T) {
	setAt := instant(t, "2026-12-24T06:30:00Z").UnixMilli()
	for text, want := range map[string]string{
		"2026-12-24 08:00 remind=-PT1H":                           "2026-12-24T07:00:00Z",
		"2026-12-24 08:00 remind=-P1D,-PT1H":                      "2026-12-24T07:00:00Z",
		"2026-12-24 remind=-P1D":                                  "2026-12-24T08:00:00Z",
		"2026-12-24 08:00 remind=-PT1H,2026-12-24T06:40:00Z":      "2026-12-24T06:40:00Z 2026-12-24T07:00:00Z",
		"2026-12-24 08:00 remind=-PT1H repeat=FREQ=DAILY;COUNT=2": "2026-12-24T07:00:00Z 2026-12-25T06:00:00Z",

		// A reminder is still to come, none is relative, or the to-do is overdue.
		"2026-12-24 08:00 remind=-PT1H,-PT15M":         "2026-12-24T06:45:00Z",
		"2026-12-24 08:00 remind=-PT1H,PT1H":           "2026-12-24T08:00:00Z",
		"2026-12-24 08:00 remind=2026-12-24T06:00:00Z": "",
		"2026-12-24 07:00 remind=-PT1H":                "",
	} {
		var got []string
		mark := todo.Watermark{At: setAt, SetAt: setAt}
		for len(got) < 10 {
			a, ok := Next(entry(text), mark, clockIn(t, "Europe/Berlin"))
			if !ok {
				break
			}
			got = append(got, utcText(a))
			mark = mark.Rang(a)
		}
		if rings := strings.Join(got, " "); rings != want {
			t.Errorf("%s rings at %q, want %q", text, rings, want)
		}
	}
}
