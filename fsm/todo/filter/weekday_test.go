package filter

import (
	"testing"
	"time"

	"todod/fsm/todo"
)

// On each day of a week, a filter selects the days of December 2026 that a calendar shows. The 7th and the 14th are Mondays.
func TestWeekdaysOfPastEvents(t *testing.T) {
	noon := func(day int) time.Time { return time.Date(2026, 12, day, 12, 0, 0, 0, time.UTC) }
	for today := 14; today <= 20; today++ {
		coming, lastFriday := 21, 11
		if today == 14 {
			coming = 14
		}
		if today >= 18 {
			lastFriday = 18
		}

		for text, want := range map[string][2]int{
			"completed>=monday":                      {14, 31},
			"created=monday":                         {14, 14},
			"updated<monday":                         {1, 13},
			"created=fri":                            {lastFriday, lastFriday},
			"completed>=monday & completed<monday+7": {14, 20},
			"completed>=monday-7":                    {coming - 7, 31},
			"completed>=monday-7 & completed<monday": {coming - 7, coming - 1},
			"due=monday":                             {coming, coming},
		} {
			expr, err := Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			m := expr.Bind(Context{Now: noon(today)})
			for day := 1; day <= 31; day++ {
				at := noon(day).UnixMilli()
				e := todo.Entry{Date: dateOf(noon(day)), Created: at, Updated: at, More: &todo.More{Completed: at}}
				if got := m.Match(&e); got != (day >= want[0] && day <= want[1]) {
					t.Errorf("on the %dth, %s gives %t for the %dth", today, text, got, day)
				}
			}
		}
	}
}
