package propose

import (
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/fsm/todo/recur"
)

// IsNextDate reports whether completing a repeating to-do of a list leads to a date. For an overdue to-do it accepts both the next
// date after now and the next after the due date, because programs differ in that.
func IsNextDate(l *todo.List, e *todo.Entry, date string, now time.Time) bool {
	zone, err := due.Zone(e.More.Get().TZ)
	if err != nil {
		zone = due.ZoneOf(l)
	}
	times := []time.Time{now}
	if at, ok := due.At(e, zone); ok && at.Before(now) && e.More.Get().RepeatFrom == todo.FromDue {
		times = append(times, at)
	}
	for _, done := range times {
		if next, _, ok, _ := recur.Next(e, done.In(zone)); ok && next == date {
			return true
		}
	}
	return false
}
