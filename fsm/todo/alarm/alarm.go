// Package alarm computes when the reminders of to-dos ring. That needs time zones and repeat rules, which differ
// between machines, so the leader computes alarms and puts them into its commands.
package alarm

import (
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/fsm/todo/recur"
)

// TooLate is how late an alarm may ring, for example after all nodes were down. Of a to-do's older alarms, only the
// newest counts.
const TooLate = 24 * time.Hour

// Due returns a to-do's pending alarms that are due by now, in order, and the next future alarm. ok is false if there
// is no future alarm.
func Due(e *todo.Entry, m todo.Watermark, now time.Time, by due.Clock) (rings []todo.Alarm, next todo.Alarm, ok bool) {
	late := now.Add(-TooLate).UnixMilli()
	for {
		a, ok := Next(e, m, by)
		if !ok || a.At > now.UnixMilli() {
			return rings, a, ok
		}
		if n := len(rings); n > 0 && a.At < late {
			rings[n-1] = a
		} else {
			rings = append(rings, a)
		}
		m = m.Rang(a)
	}
}

// Next returns the first alarm of a to-do that is not over. ok is false if there is none.
func Next(e *todo.Entry, m todo.Watermark, by due.Clock) (first todo.Alarm, ok bool) {
	if !e.Rings() {
		return first, false
	}
	for _, remind := range e.More.Remind {
		if a, found := next(e, remind, m, by); found && (!ok || a.At < first.At) {
			first, ok = a, true
		}
	}
	return first, ok
}

// next returns the first alarm of one reminder that is not over. A repeating to-do also rings at its later dates while
// it is open, unless it repeats from its completion date.
func next(e *todo.Entry, remind string, m todo.Watermark, by due.Clock) (a todo.Alarm, ok bool) {
	a, ok = due.Reminder(e, remind, by)
	if !ok || !m.Over(a) {
		return a, ok
	}
	if remind[0] >= '0' && remind[0] <= '9' || e.More.Repeat == "" || e.More.RepeatFrom != todo.FromDue {
		return a, false
	}
	// Skip ahead to the occurrence near the watermark, using the offset between this due date and its alarm. A margin of two
	// days covers clock changes and time zones.
	own, _ := due.At(e, by.Zone)
	passed := time.UnixMilli(m.At).Add(own.Sub(time.UnixMilli(a.At))).AddDate(0, 0, -2).In(by.Zone)
	later, more := *e, *e.More
	later.More = &more
	for {
		date, repeat, goesOn, err := recur.Next(&later, passed)
		if err != nil || !goesOn {
			return a, false
		}
		later.Date, more.Repeat = date, repeat
		if a, ok = due.Reminder(&later, remind, by); !ok || !m.Over(a) {
			return a, ok
		}
	}
}
