package plan

import (
	"testing"
	"time"

	"todod/fsm/todo"
)

// A weekly to-do was due on Monday 3 March, and today is Wednesday 19 March. On a fixed schedule, the Mondays after
// both days count as its next date. If it repeats from its completion, only a week from today does.
func TestIsNextDate(t *testing.T) {
	now := time.Date(2031, 3, 19, 12, 0, 0, 0, time.UTC)
	for from, next := range map[todo.From]map[string]bool{
		todo.FromDue:  {"2031-03-10": true, "2031-03-24": true},
		todo.FromDone: {"2031-03-26": true},
	} {
		e := todo.Entry{Date: "2031-03-03", More: &todo.More{Repeat: "FREQ=WEEKLY", RepeatFrom: from}}
		for _, date := range []string{"2031-03-10", "2031-03-17", "2031-03-20", "2031-03-24", "2031-03-26"} {
			if got := IsNextDate(&todo.List{}, &e, date, now); got != next[date] {
				t.Errorf("repeat_from %d, %s: got %t, want %t", from, date, got, next[date])
			}
		}
	}
}
