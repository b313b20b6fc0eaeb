package recur

import (
	"slices"
	"testing"
	"time"

	"todod/deploy/testseed"
	"todod/fsm/todo"
)

// The rule of the start, applied to the start, gives the starts of the series.
func TestRuleOfStart(t *testing.T) {
	rules := []string{"DAILY;BYDAY=MO,FR", "WEEKLY;BYDAY=SU,MO,TH", "MONTHLY", "MONTHLY;BYMONTHDAY=-1", "MONTHLY;BYMONTHDAY=1,15", "MONTHLY;BYMONTH=1,3,12",
		"YEARLY", "YEARLY;BYMONTH=1,3", "YEARLY;BYMONTHDAY=2", "YEARLY;BYMONTH=3;BYMONTHDAY=2,-2"}
	first := func(s *Series, of func(Dates) string) (all []string) {
		for d := range s.After("") {
			if all = append(all, of(d)); len(all) == 14 {
				break
			}
		}
		return all
	}
	r, found := testseed.Rand(t, 1), 0
	for range 5000 {
		date := time.Date(2031, 12, r.IntN(500), 0, 0, 0, 0, time.UTC)
		m := todo.More{Start: date.AddDate(0, 0, -1-r.IntN(1+r.IntN(40))).Format(time.DateOnly),
			Repeat: "FREQ=" + rules[r.IntN(len(rules))] + []string{"", ";INTERVAL=2", ";INTERVAL=3", ";UNTIL=20330601"}[r.IntN(4)]}
		s, _ := SeriesOf(&todo.Entry{Date: date.Format(time.DateOnly), More: &m})
		rule, ok := s.RuleOfStart()
		if !ok {
			continue
		}
		found++
		starts, err := SeriesOf(&todo.Entry{Date: m.Start, More: &todo.More{Repeat: rule}})
		if got, want := first(starts, func(d Dates) string { return d.Date }), first(s, func(d Dates) string { return d.Start }); err != nil || !slices.Equal(got, want) {
			t.Fatalf("%s from %s to %s became %s: %v\ngot  %v\nwant %v", m.Repeat, m.Start, date, rule, err, got, want)
		}
	}
	if found < 3000 {
		t.Errorf("only %d rules were found", found)
	}
}
