package main

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"todod/httpapi/api"
)

// On each day of a year, the flags name a day that passed 1 to 31 days ago.
func TestFlagsWithoutAYearOverAWholeYear(t *testing.T) {
	for n := range 365 {
		today := time.Date(2030, 1, 1+n, 12, 0, 0, 0, time.UTC)
		passed := today.AddDate(0, 0, -1-n%31)
		day, last, next := passed.Format("2 Jan"), passed.Format(time.DateOnly), passed.AddDate(1, 0, 0).Format(time.DateOnly)
		for _, c := range []struct {
			flags        []string
			date, repeat string // of the to-do
			want         string // the date and the start
			remark       bool
		}{
			{[]string{"--date", day}, "", "", next + " ", true},
			{[]string{"--date", day, "--repeat", "every 2 weeks"}, "", "", last + " ", false},
			{[]string{"--date", day, "--repeat", "every year"}, "", "FREQ=DAILY", next + " ", false},
			{[]string{"--date", day}, "", "FREQ=MONTHLY", last + " ", false},
			{[]string{"--date", "today", "--start", day}, next, "", today.Format(time.DateOnly) + " " + last, false},
			{[]string{"--date", day, "--start", day}, "", "", next + " " + next, true},
			{[]string{"--start", day}, next, "", " " + next, false},
			{[]string{"--start", day}, "", "", " " + last, false},
		} {
			a := &app{env: func(string) string { return "" }, now: func() time.Time { return today }}
			var stderr bytes.Buffer
			cmd := &cobra.Command{}
			cmd.SetErr(&stderr)
			cmd.Flags().String("date", "", "")
			cmd.Flags().String("start", "", "")
			cmd.Flags().String("repeat", "", "")
			if err := cmd.ParseFlags(c.flags); err != nil {
				t.Fatal(err)
			}
			p, err := a.patchFromFlags(cmd)
			if err != nil {
				t.Fatal(err)
			}
			a.settleYears(cmd, &p, scheduleFlags(cmd), c.date, c.repeat)
			e := withPatch(api.NewEntry{}, p)
			if got := e.Date + " " + e.Start; got != c.want || strings.Contains(stderr.String(), "has just passed") != c.remark {
				t.Fatalf("on %s, %+v: %q, %s", today.Format(time.DateOnly), c, got, &stderr)
			}
		}
	}
}

// Each range begins or ends on a day that has just passed. Its end takes the first year that is not before its beginning.
func TestRangeWithoutAYearIsNotEmpty(t *testing.T) {
	today := time.Date(2031, 1, 15, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct{ from, to, want string }{
		{"today", "31 Dec", "2031-01-15 2031-12-31"},
		{"1 Jan", "31 Dec", "2031-01-01 2031-12-31"},
		{"1 Dec", "24 Dec", "2031-12-01 2031-12-24"},
		{"20 Dec", "10 Jan", "2030-12-20 2031-01-10"},
		{"20 Dec", "20 Dec", "2030-12-20 2030-12-20"},
		{"", "10 Jan", " 2031-01-10"},
		{"today", "", "2031-01-15 "},
		{"today", "yesterday", "2031-01-15 2031-01-14"},
	} {
		a := &app{env: func(string) string { return "" }, now: func() time.Time { return today }}
		sel := selection{query: api.EntriesQuery{From: c.from, To: c.to}}
		must(t, a.completeQuery(&cobra.Command{}, &sel))
		if got := sel.query.From + " " + sel.query.To; got != c.want {
			t.Errorf("--from %q --to %q: got %q, want %q", c.from, c.to, got, c.want)
		}
	}
}
