package recur

import (
	"cmp"
	"testing"
	"time"

	"todod/fsm/todo"
)

// A series moves from Friday, 1 January 2027, to another date. Fit rewrites a rule that names one day of the week or
// month so that it gives the new date. A rule that names several days, or cannot be adapted, stays.
func TestFit(t *testing.T) {
	for _, c := range []struct{ rule, to, want string }{ // "": the rule stays
		{"FREQ=WEEKLY;INTERVAL=2;COUNT=4;BYDAY=FR", "2027-01-05", "FREQ=WEEKLY;INTERVAL=2;COUNT=4;BYDAY=TU"},
		{"FREQ=WEEKLY;BYDAY=MO,FR", "2027-01-05", ""},
		{"FREQ=MONTHLY;BYMONTHDAY=1,15", "2027-01-05", ""},
		{"FREQ=MONTHLY;BYMONTHDAY=1,28,29,30;BYSETPOS=1,-1", "2027-01-05", ""},
		{"FREQ=MONTHLY;BYMONTHDAY=28,29,30,31;BYSETPOS=-1", "2027-01-05", "FREQ=MONTHLY;BYMONTHDAY=5"},
		{"FREQ=MONTHLY;BYDAY=1FR", "2027-01-12", "FREQ=MONTHLY;BYDAY=2TU"},
		{"FREQ=MONTHLY;BYDAY=1FR", "2027-01-30", "FREQ=MONTHLY;BYDAY=-1SA"},
		{"FREQ=MONTHLY;BYDAY=-1FR", "2027-01-28", "FREQ=MONTHLY;BYDAY=-1TH"},
		{"FREQ=MONTHLY;BYDAY=FR;BYSETPOS=1", "2027-01-12", "FREQ=MONTHLY;BYDAY=2TU"},
		{"FREQ=MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=1", "2027-01-12", ""},
		{"FREQ=MONTHLY;BYMONTH=1,7;BYMONTHDAY=1", "2027-01-12", "FREQ=MONTHLY;BYMONTH=1,7;BYMONTHDAY=12"},
		{"FREQ=MONTHLY;BYMONTH=1,7;BYMONTHDAY=1", "2027-02-12", ""},
		{"FREQ=YEARLY;BYMONTH=1;BYDAY=1FR", "2027-05-09", "FREQ=YEARLY;BYMONTH=5;BYDAY=2SU"},
		{"FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=28,29;BYSETPOS=-1", "2027-03-31", "FREQ=YEARLY;BYMONTH=3;BYMONTHDAY=31"},
		{"FREQ=YEARLY;BYYEARDAY=1", "2027-01-05", ""},
	} {
		before := todo.Entry{Date: "2027-01-01", More: &todo.More{Repeat: c.rule}}
		if got, want := Fit(&before, &todo.Entry{Date: c.to, More: before.More}), cmp.Or(c.want, c.rule); got != want {
			t.Errorf("%s moved to %s: got %s, want %s", c.rule, c.to, got, want)
		}
	}
}

// A to-do that repeats from its completion is done on 31 January. If February lacks the rule's day, its last day counts.
func TestGivenRuleAfterCompletionSkipsNoMonth(t *testing.T) {
	for rule, want := range map[string]string{
		"FREQ=MONTHLY;BYMONTHDAY=31":          "2027-02-28",
		"FREQ=MONTHLY;BYMONTHDAY=30,31":       "2027-02-28",
		"FREQ=MONTHLY;BYDAY=5SU":              "2027-02-28",
		"FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=29": "2027-02-28",
		"FREQ=MONTHLY;BYMONTHDAY=15":          "2027-02-15",
	} {
		e := todo.Entry{Date: "2027-01-10", More: &todo.More{Repeat: rule, RepeatFrom: todo.FromDone}}
		if got, after, _, _ := Next(&e, time.Date(2027, 1, 31, 12, 0, 0, 0, time.UTC)); got != want || after != rule {
			t.Errorf("%s: got %s with %s, want %s", rule, got, after, want)
		}
	}
}

// FirstSkipped finds the first month or year that lacks the day of a series, as February lacks the 31st. It finds none
// ("") if the rule leaves out such months anyway, or ends before them.
func TestFirstSkipped(t *testing.T) {
	for _, c := range []struct{ date, rule, want string }{
		{"2030-01-31", "FREQ=MONTHLY", "2030-02"},
		{"2031-12-29", "FREQ=MONTHLY", "2033-02"},
		{"2030-01-31", "FREQ=MONTHLY;INTERVAL=3", "2030-04"},
		{"2030-01-30", "FREQ=MONTHLY;BYDAY=5WE", "2030-02"},
		{"2032-02-29", "FREQ=YEARLY", "2033-01"},
		{"2030-01-31", "FREQ=MONTHLY;INTERVAL=6", ""},
		{"2030-01-31", "FREQ=MONTHLY;BYMONTH=1,3", ""},
		{"2030-01-31", "FREQ=MONTHLY;BYMONTHDAY=-1", ""},
		{"2030-07-31", "FREQ=MONTHLY;COUNT=2", ""},
		{"2030-07-31", "FREQ=MONTHLY;UNTIL=20300831", ""},
		{"2030-01-31", "FREQ=DAILY", ""},
	} {
		first, _, ok := FirstSkipped(&todo.Entry{Date: c.date, More: &todo.More{Repeat: c.rule}})
		if got := first.Format("2006-01"); ok != (c.want != "") || ok && got != c.want {
			t.Errorf("%s from %s: got %s, %t, want %q", c.rule, c.date, got, ok, c.want)
		}
	}
}
