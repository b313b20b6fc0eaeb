package recur

import (
	"slices"
	"testing"
	"time"

	"todod/deploy/testseed"
	"todod/fsm/todo"
)

// A to-do's rule gives its due dates, but iCalendar needs a rule for its start dates. For random to-dos, the rule from
// RuleOfStart, applied to the first start, must give the same starts as the original series.
func TestRuleOfStart(t *testing.T) {
	rules := []string{
		"DAILY;BYDAY=MO,FR", "WEEKLY;BYDAY=SU,MO,TH", "MONTHLY", "MONTHLY;BYMONTHDAY=-1", "MONTHLY;BYMONTHDAY=1,15",
		"MONTHLY;BYMONTH=1,3,12", "YEARLY", "YEARLY;BYMONTH=1,3", "YEARLY;BYMONTHDAY=2",
		"YEARLY;BYMONTH=3;BYMONTHDAY=2,-2",
	}
	suffixes := []string{"", ";INTERVAL=2", ";INTERVAL=3", ";UNTIL=20330601"}
	// first returns one date of each of the first 14 occurrences.
	first := func(s *Series, pick func(Dates) string) (all []string) {
		for d := range s.After("") {
			all = append(all, pick(d))
			if len(all) == 14 {
				break
			}
		}
		return all
	}

	r := testseed.Rand(t, 1)
	found := 0
	for range 5000 {
		date := time.Date(2031, 12, r.IntN(500), 0, 0, 0, 0, time.UTC)
		leadDays := 1 + r.IntN(1+r.IntN(40)) // mostly few
		m := todo.More{
			Start:  date.AddDate(0, 0, -leadDays).Format(time.DateOnly),
			Repeat: "FREQ=" + rules[r.IntN(len(rules))] + suffixes[r.IntN(len(suffixes))],
		}
		s, _ := SeriesOf(&todo.Entry{Date: date.Format(time.DateOnly), More: &m})
		rule, ok := s.RuleOfStart()
		if !ok { // not every rule can be shifted
			continue
		}
		found++

		starts, err := SeriesOf(&todo.Entry{Date: m.Start, More: &todo.More{Repeat: rule}})
		got := first(starts, func(d Dates) string { return d.Date })
		want := first(s, func(d Dates) string { return d.Start })
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("%s from %s to %s became %s: %v\ngot  %v\nwant %v", m.Repeat, m.Start, date, rule, err, got, want)
		}
	}
	if found < 3000 {
		t.Errorf("%d rules were found, want at least 3000", found)
	}
}
