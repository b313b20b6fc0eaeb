package propose

import (
	"time"

	"todod/fsm/todo"
	"todod/server/calendar/due"
	"todod/server/calendar/recur"
)

// Following predicts the next n occurrences of a repeating to-do, or fewer if the series ends. It simulates completing
// each occurrence when it is due, or now if it is overdue. The other arguments and the error are those of Edits.
func Following(list string, e todo.Entry, n int, view View, now time.Time, reader *time.Location, derive Derive) ([]todo.Entry, error) {
	p := planner{view: view, now: now, reader: reader, derive: derive}
	current := state{Entry: e}
	var occurrences []todo.Entry
	for len(occurrences) < n && !current.Done && current.More.Get().Repeat != "" {
		if dueAt, ok := due.At(&current.Entry, p.zone(list, &current.Entry)); ok && dueAt.After(p.now) {
			p.now = dueAt
		}
		op := todo.Op{Kind: todo.Patch, List: list, Fields: todo.Fields{Set: todo.FieldDone, Done: true}}
		if err := p.planChange(&op, &current); err != nil {
			return nil, err
		}
		if !current.Done { // it was reopened on its next date
			occurrences = append(occurrences, current.Entry)
		}
	}
	return occurrences, nil
}

// IsNextDate reports whether completing a repeating to-do of a list leads to a date. For an overdue to-do it accepts both the next
// date after now and the next after the due date, because programs differ in that.
func IsNextDate(l *todo.List, e *todo.Entry, date string, now time.Time) bool {
	zone, err := due.Zone(e.More.Get().TZ)
	if err != nil { // the to-do has no known zone of its own
		zone = due.ZoneOf(l)
	}
	completionTimes := []time.Time{now}
	if dueAt, ok := due.At(e, zone); ok && dueAt.Before(now) && e.More.Get().RepeatFrom == todo.FromDue {
		completionTimes = append(completionTimes, dueAt)
	}
	for _, completedAt := range completionTimes {
		if next, _, ok, _ := recur.Next(e, completedAt.In(zone)); ok && next == date {
			return true
		}
	}
	return false
}

// RegularDate returns the date that the rule gives the current occurrence of a to-do, even if that was moved.
func RegularDate(e *todo.Entry) string {
	s, _ := recur.SeriesOf(e)
	return s.Regular.Date
}

// FirstDateFrom returns the first date of an overdue repeat on or after a day, given as its midnight in UTC. A repeat that counts
// from its completion is due on that day. The result is "" if the to-do does not repeat, or its series ends before.
func FirstDateFrom(e *todo.Entry, day time.Time) string {
	if m := e.More.Get(); m.Repeat != "" && m.RepeatFrom == todo.FromDone {
		return day.Format(time.DateOnly)
	}
	date, _, _, _ := recur.Next(e, day.Add(-time.Second))
	return date
}
