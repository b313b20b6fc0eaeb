package recur

import (
	"bufio"
	"os"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"todod/fsm/todo"
)

// Next gives the same dates as Python's dateutil; testdata/occurrences.py made the table. Each line has a rule, its
// first date and the following dates, with "end" if there are no more. Each step starts from the result of the last.
func TestOccurrencesMatchDateutil(t *testing.T) {
	f, err := os.Open("testdata/occurrences.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	n := 0
	for ; lines.Scan(); n++ {
		words := strings.Fields(lines.Text())
		rule, first, following := words[0], words[1], words[2:]
		e := repeating(first, rule)
		for _, want := range following {
			date, repeat, ok, err := Next(e, early)
			ended := err == nil && !ok
			neverMatches := err != nil && strings.Contains(err.Error(), "must match a day") // Next refuses such a rule
			if want == "end" && (ended || neverMatches) {
				continue
			}
			if err != nil || !ok || date != want {
				t.Errorf("%s: after %s (%s) comes %q, %v, %v, want %s",
					lines.Text(), e.Date, e.More.Repeat, date, ok, err, want)
				break
			}
			e = repeating(date, repeat)
		}
	}
	if err := lines.Err(); err != nil || n < 500 {
		t.Fatalf("read %d lines, %v, want at least 500", n, err)
	}
}

// Next gives the date and the remaining rule of a repeating to-do after it is completed.
func TestNext(t *testing.T) {
	for _, c := range []struct {
		name                    string
		date, clock, tz, repeat string
		done                    string // when it is completed; "" is early, and a ! means that it repeats from its completion
		wantDate, wantRepeat    string // "": no more
	}{
		{"the next day", "2026-11-28", "", "", "FREQ=DAILY", "", "2026-11-29", "FREQ=DAILY"},
		{"from due, done early", "2026-11-01", "", "", "FREQ=WEEKLY", "2026-10-20", "2026-11-08", "FREQ=WEEKLY"},
		{"from done", "2026-11-01", "", "", "FREQ=WEEKLY", "!2026-11-28", "2026-12-05", "FREQ=WEEKLY"},
		{"from done, early", "2026-11-28", "", "", "FREQ=DAILY;INTERVAL=3", "!2026-11-20",
			"2026-11-23", "FREQ=DAILY;INTERVAL=3"},
		{"from done, with days", "2026-11-01", "", "", "FREQ=WEEKLY;BYDAY=MO", "!2026-11-28",
			"2026-11-30", "FREQ=WEEKLY;BYDAY=MO"},
		{"days late", "2026-11-01", "", "", "FREQ=DAILY", "2026-11-28", "2026-11-29", "FREQ=DAILY"},
		{"late, keeps its schedule", "2026-11-01", "", "", "FREQ=WEEKLY", "2026-11-28", "2026-11-29", "FREQ=WEEKLY"},
		{"late, on a scheduled day", "2026-11-01", "", "", "FREQ=WEEKLY", "2026-11-29", "2026-12-06", "FREQ=WEEKLY"},
		{"late, every other week", "2026-11-01", "", "", "FREQ=WEEKLY;INTERVAL=2", "2026-11-17",
			"2026-11-29", "FREQ=WEEKLY;INTERVAL=2"},
		{"late, before the time of today", "2026-11-01", "18:00", "", "FREQ=DAILY", "2026-11-28T17:59",
			"2026-11-28", "FREQ=DAILY"},
		{"late, after the time of today", "2026-11-01", "18:00", "", "FREQ=DAILY", "2026-11-28T18:00",
			"2026-11-29", "FREQ=DAILY"},
		{"before the time of its own day", "2026-11-28", "18:00", "", "FREQ=DAILY", "2026-11-28T09:00",
			"2026-11-29", "FREQ=DAILY"},
		{"late, COUNT includes skipped dates", "2026-11-01", "", "", "FREQ=DAILY;COUNT=30", "2026-11-28",
			"2026-11-29", "FREQ=DAILY;COUNT=2"},
		{"late, COUNT is used up", "2026-11-01", "", "", "FREQ=DAILY;COUNT=28", "2026-11-28", "", ""},
		{"late, UNTIL is over", "2026-11-01", "", "", "FREQ=DAILY;UNTIL=20261128", "2026-11-28", "", ""},
		{"thousands of years late", "0001-01-01", "", "", "FREQ=DAILY", "2026-11-28", "2026-11-29", "FREQ=DAILY"},
		{"COUNT counts down", "2026-11-28", "", "", "FREQ=DAILY;COUNT=3", "", "2026-11-29", "FREQ=DAILY;COUNT=2"},
		{"COUNT comes to its end", "2026-11-28", "", "", "FREQ=DAILY;COUNT=1", "", "", ""},
		{"UNTIL is inclusive", "2026-11-28", "", "", "FREQ=DAILY;UNTIL=20261129", "",
			"2026-11-29", "FREQ=DAILY;UNTIL=20261129"},
		{"UNTIL comes to its end", "2026-11-29", "", "", "FREQ=DAILY;UNTIL=20261129", "", "", ""},
		{"UNTIL was over before it began", "2026-11-29", "", "", "FREQ=DAILY;UNTIL=20251129", "", "", ""},
		{"the time of UNTIL is ignored for an all-day entry", "2026-11-28", "", "", "FREQ=DAILY;UNTIL=20261129T000000Z", "",
			"2026-11-29", "FREQ=DAILY;UNTIL=20261129T000000Z"},
		{"UNTIL in UTC, in time", "2026-11-28", "20:00", "America/New_York", "FREQ=DAILY;UNTIL=20261130T010000Z", "",
			"2026-11-29", "FREQ=DAILY;UNTIL=20261130T010000Z"},
		{"UNTIL in UTC, an hour late", "2026-11-28", "21:00", "America/New_York", "FREQ=DAILY;UNTIL=20261130T010000Z", "",
			"", ""},
		{"UNTIL in UTC for a floating time", "2026-11-28", "20:00", "", "FREQ=DAILY;UNTIL=20261129T195959Z", "", "", ""},
		{"UNTIL in local time", "2026-11-28", "20:00", "America/New_York", "FREQ=DAILY;UNTIL=20261129T200000", "",
			"2026-11-29", "FREQ=DAILY;UNTIL=20261129T200000"},
		{"UNTIL as a date for a timed entry", "2026-11-28", "20:00", "America/New_York", "FREQ=DAILY;UNTIL=20261129", "",
			"2026-11-29", "FREQ=DAILY;UNTIL=20261129"},
		{"the time stays in a gap", "2026-03-28", "02:30", "Europe/Berlin", "FREQ=DAILY", "", "2026-03-29", "FREQ=DAILY"},
		{"BYWEEKNO takes its weekday from the start", "2026-05-12", "", "", "FREQ=YEARLY;BYWEEKNO=20", "",
			"2027-05-18", "FREQ=YEARLY;BYWEEKNO=20"},
		{"BYSETPOS counts in whole weeks", "2026-12-02", "", "", "FREQ=WEEKLY;BYDAY=MO,WE,FR;BYSETPOS=1", "",
			"2026-12-07", "FREQ=WEEKLY;BYDAY=MO,WE,FR;BYSETPOS=1"},
		{"the week of -52 that begins in the year before", "2026-12-01", "", "", "FREQ=YEARLY;BYWEEKNO=-52;BYDAY=TH", "",
			"2027-01-07", "FREQ=YEARLY;BYWEEKNO=-52;BYDAY=TH"},
		{"only years without the day", "2023-01-01", "", "", "FREQ=YEARLY;INTERVAL=2;BYMONTH=2;BYMONTHDAY=29", "", "", ""},
		{"a day that the month never has", "2026-01-30", "", "", "FREQ=YEARLY;BYMONTH=2", "", "", ""},
		{"the end of the calendar", "9999-12-31", "", "", "FREQ=DAILY", "", "", ""},
		{"the start of the calendar", "0001-01-01", "", "", "FREQ=WEEKLY;BYDAY=SU", "", "0001-01-07", "FREQ=WEEKLY;BYDAY=SU"},
		{"further than the calendar", "2026-11-28", "", "", "FREQ=YEARLY;INTERVAL=10000", "", "", ""},
		{"a non-canonical rule", "2026-11-28", "", "", "wkst=mo;byday=sa;interval=1;freq=weekly", "",
			"2026-12-05", "FREQ=WEEKLY;BYDAY=SA"},
	} {
		e := repeating(c.date, c.repeat)
		e.More.Time, e.More.TZ = c.clock, c.tz
		if strings.HasPrefix(c.done, "!") {
			e.More.RepeatFrom = todo.FromDone
		}
		date, repeat, ok, err := Next(e, moment(t, strings.TrimPrefix(c.done, "!"), c.tz))
		if err != nil || date != c.wantDate || repeat != c.wantRepeat || ok != (c.wantDate != "") {
			t.Errorf("%s: Next = %q, %q, %v, %v, want %q, %q", c.name, date, repeat, ok, err, c.wantDate, c.wantRepeat)
		}
	}
}

// moment parses a date (at noon) or a date and time in a zone. It returns early for "".
func moment(t testing.TB, text, zone string) time.Time {
	t.Helper()
	if text == "" {
		return early
	}
	in, err := time.LoadLocation(zone)
	if err != nil {
		t.Fatal(err)
	}
	at, err := time.ParseInLocation("2006-01-02T15:04", (text + "T12:00")[:16], in)
	if err != nil {
		t.Fatal(err)
	}
	return at
}

func TestNextWithInvalidInput(t *testing.T) {
	if _, _, ok, err := Next(&todo.Entry{Date: "2026-11-28"}, early); ok || err != nil {
		t.Errorf("no repeat: %v, %v", ok, err)
	}
	for field, e := range map[string]*todo.Entry{
		"date":   repeating("", "FREQ=DAILY"),
		"repeat": repeating("2026-11-28", "FREQ=HOURLY"),
	} {
		_, _, ok, err := Next(e, early)
		if inv, is := err.(*todo.Invalid); !is || ok || inv.Field != field {
			t.Errorf("Next with a wrong %s gave %v, %v, want that field to be invalid", field, ok, err)
		}
	}
}

func mustParseDate(t testing.TB, text string) time.Time {
	t.Helper()
	d, err := time.Parse(time.DateOnly, text)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// For 250 years, each day's ISO 8601 week and the number of weeks in its year agree with the standard library.
// Advancing a day also gives the same value as computing the next day afresh.
func TestWeeks(t *testing.T) {
	d := dayOf(int(mustParseDate(t, "1895-01-01").Unix() / secondsADay))
	for range 366 * 250 {
		at := time.Unix(int64(d.epochDay)*secondsADay, 0).UTC()
		_, want := at.ISOWeek()
		// 28 December is always in the last week of its year.
		_, wantWeeks := time.Date(yearOfWeek(at), 12, 28, 0, 0, 0, 0, time.UTC).ISOWeek()
		if week, weeks := d.week(time.Monday); week != want || weeks != wantWeeks {
			t.Fatalf("%s is in week %d of %d, want %d of %d", at.Format(time.DateOnly), week, weeks, want, wantWeeks)
		}
		d.advance()
		if d != dayOf(d.epochDay) {
			t.Fatalf("the day after %s is %+v", at.Format(time.DateOnly), d)
		}
	}
}

func yearOfWeek(t time.Time) int {
	year, _ := t.ISOWeek()
	return year
}

// BenchmarkNext measures common rules and the worst case: a rule that never matches searches 400 years.
func BenchmarkNext(b *testing.B) {
	for name, repeat := range map[string]string{
		"daily":             "FREQ=DAILY",
		"weekdays":          "FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR",
		"last friday":       "FREQ=MONTHLY;BYDAY=-1FR",
		"every fourth year": "FREQ=YEARLY;INTERVAL=4",
		"never, by years":   "FREQ=YEARLY;INTERVAL=2;BYMONTH=2;BYMONTHDAY=29",
		"never, by days":    "FREQ=DAILY;INTERVAL=7;BYDAY=MO",
	} {
		b.Run(name, func(b *testing.B) {
			e := repeating("2025-01-01", repeat) // a Wednesday of a year without a 29 February
			for b.Loop() {
				if _, _, _, err := Next(e, early); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkParse measures a common rule, and rules that Parse refuses only after searching for a matching day.
func BenchmarkParse(b *testing.B) {
	for name, text := range map[string]string{
		"weekdays":          "FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR",
		"never, by days":    "FREQ=DAILY;BYMONTH=4;BYMONTHDAY=31",
		"never, by weeks":   "FREQ=WEEKLY;BYDAY=MO,TU;BYSETPOS=3",
		"never, in long":    "FREQ=YEARLY;BYWEEKNO=" + strings.Repeat("20,", 100) + "20;BYMONTH=1,2,3,11,12",
		"never, by a place": "FREQ=YEARLY;BYDAY=MO,TU,WE,TH,FR,SA,SU;BYMONTH=2;BYSETPOS=30",
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				_, _ = Parse(text)
			}
		})
	}
}

// Excluded days are skipped but still count towards COUNT (RFC 5545, section 3.8.5.1).
func TestExcludedDays(t *testing.T) {
	e := &todo.Entry{Date: "2030-01-07", More: &todo.More{Repeat: "FREQ=DAILY;COUNT=5",
		X: `{"ical":["LOCATION:Here","EXDATE;VALUE=DATE:20300109,20300108"],"n":1}`}}
	date, repeat, ok, err := Next(e, early)
	if date != "2030-01-10" || repeat != "FREQ=DAILY;COUNT=2" || !ok || err != nil {
		t.Errorf("Next over two excluded days = %s, %s, %v, %v, want 2030-01-10 and a count of 2", date, repeat, ok, err)
	}
	e.More.X = `{"ical":"EXDATE;VALUE=DATE:20300108"}` // clients may send any shape
	if date, _, _, err := Next(e, early); date != "2030-01-08" || err != nil {
		t.Errorf("Next with malformed excluded days = %s, %v, want 2030-01-08", date, err)
	}
}
