package filter

import (
	"testing"
	"time"

	"todod/fsm/todo"
)

// For past events (created, updated, completed), a weekday means the last such day. For due, it means the coming
// one. Today counts as both.
// The numbers are days of December 2026: the 14th and 21st are Mondays, and the 11th and 18th are Fridays.
func TestWeekdaysOfPastEvents(t *testing.T) {
	noon := func(day int) time.Time { return time.Date(2026, 12, day, 12, 0, 0, 0, time.UTC) }
	for today := 14; today <= 20; today++ {
		comingMonday, lastFriday := 21, 11
		if today == 14 {
			comingMonday = 14
		}
		if today >= 18 {
			lastFriday = 18
		}

		for text, want := range map[string]struct{ first, last int }{
			"completed>=monday":                      {14, 31},
			"created=monday":                         {14, 14},
			"updated<monday":                         {1, 13},
			"created=fri":                            {lastFriday, lastFriday},
			"completed>=monday & completed<monday+7": {14, 20},
			"completed>=monday-7":                    {7, 31},
			"completed<monday-1":                     {1, 12},
			"due=monday-1":                           {comingMonday - 1, comingMonday - 1},
			"completed>=monday-7 & completed<monday": {7, 13},
			"due=monday":                             {comingMonday, comingMonday},
		} {
			expr, err := Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			m := expr.Bind(Context{Now: noon(today)})
			for day := 1; day <= 31; day++ {
				at := noon(day).UnixMilli()
				e := todo.Entry{Date: dateOf(noon(day)), Created: at, Updated: at, More: &todo.More{Completed: at}}
				inRange := day >= want.first && day <= want.last
				if got := m.Match(&e); got != inRange {
					t.Errorf("on the %dth, %s gives %t for the %dth, want %t", today, text, got, day, inRange)
				}
			}
		}
	}
}
