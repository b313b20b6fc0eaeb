package plan

import (
	"time"

	"todod/fsm/todo"
	"todod/server/calendar/due"
	"todod/server/calendar/recur"
)

// Following predicts the next n occurrences of a repeating to-do, or fewer if the series ends. It simulates completing
// each occurrence when it is due, or now if it is overdue. The other arguments and the error are those of Edits.
func Following(list string, e todo.Entry, n int, view View, now time.Time, reader *time.Location, derive Derive) ([]todo.Entry, error) {
	if e.More.Get().Repeat == "" {
		return nil, nil
	}
	p := planner{view: view, now: now, reader: reader, derive: derive}
	p.waitUntilDue(list, &e)
	return p.follow(list, e, func(found []todo.Entry) bool { return len(found) == n })
}

// Between is Following for the days from first to last, given as their midnights in UTC. The current occurrence counts as
// completed now, or just before first if that is later. So the result has the dates that a postponement passes over. It ends with
// the first occurrence after last, and has at least two unless the series ends. Between reads Now, Reader and Derive of the options.
func Between(list string, e todo.Entry, first, last time.Time, view View, opt Options) ([]todo.Entry, error) {
	if e.More.Get().Repeat == "" {
		return nil, nil
	}
	p := planner{view: view, now: opt.Now, reader: opt.Reader, derive: opt.Derive}
	dayBefore := due.Instant(first, p.zone(list, &e)).Add(-time.Second)
	if dayBefore.After(p.now) {
		p.now = dayBefore
	}

	lastDate := last.Format(time.DateOnly)
	return p.follow(list, e, func(found []todo.Entry) bool { return len(found) >= 2 && found[len(found)-1].Date > lastDate })
}

// follow completes a repeating to-do now, and then each later occurrence when it is due, until they are enough or the series ends.
func (p *planner) follow(list string, e todo.Entry, isEnough func(found []todo.Entry) bool) ([]todo.Entry, error) {
	current := state{Entry: e}
	var occurrences []todo.Entry
	for !isEnough(occurrences) && !current.Done && current.More.Get().Repeat != "" {
		op := todo.Op{Kind: todo.Patch, List: list, Fields: todo.Fields{Set: todo.FieldDone, Done: true}}
		if err := p.planChange(&op, &current); err != nil {
			return nil, err
		}
		if !current.Done { // it was reopened on its next date
			occurrences = append(occurrences, current.Entry)
			p.waitUntilDue(list, &current.Entry)
		}
	}
	return occurrences, nil
}

// waitUntilDue advances the planner's time to that at which a to-do is due, unless it is overdue.
func (p *planner) waitUntilDue(list string, e *todo.Entry) {
	if dueAt, ok := due.At(e, p.zone(list, e)); ok && dueAt.After(p.now) {
		p.now = dueAt
	}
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
