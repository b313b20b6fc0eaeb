// Package alarm computes when the reminders of to-dos ring. That needs time zones and repeat rules, which differ
// between machines, so the leader computes alarms and puts them into its commands.
package alarm

import (
	"cmp"
	"strings"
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
	series, _ := recur.SeriesOf(e) // with an invalid rule it rings once
	f := finder{series: series, mark: m, by: by}
	for _, remind := range e.More.Remind {
		f.reminder(e, remind)
	}
	return f.first, f.found
}

// maxRepetitions limits the further rings of one alarm, because each one sends messages.
const maxRepetitions = 10

// finder finds the earliest alarm that is not over.
type finder struct {
	series *recur.Series
	mark   todo.Watermark
	by     due.Clock
	first  todo.Alarm
	found  bool
}

// reminder considers the alarms of one reminder. A repeating to-do also rings at its later dates while it is open, unless
// it repeats from its completion date.
func (f *finder) reminder(e *todo.Entry, remind string) {
	s, trigger := f.series, f.series.Triggers[remind]
	at, err := time.Parse(time.RFC3339, remind)
	relative := err != nil
	if own, _ := due.At(e, f.by.Zone); !relative && at.Equal(own) && strings.Contains(e.More.X, `"ical_`) {
		remind, relative = "PT0S", true // format 1 stored a calendar program's alarm at the due time as an instant
	}

	last, ok := f.occurrence(s.Current(), remind, trigger)
	if !ok || !relative || e.More.Repeat == "" || e.More.RepeatFrom != todo.FromDue || !f.mark.Over(last) && len(s.Moved) == 0 {
		return
	}

	for regular, dates := range s.Moved {
		if regular > s.Regular.Date {
			f.occurrence(dates, remind, trigger)
		}
	}

	// Skip ahead to the occurrence near the watermark, using the offset between this due date and its alarm. A margin of three
	// days covers clock changes and time zones.
	own, _ := due.At(e, f.by.Zone)
	passed := time.UnixMilli(f.mark.At).Add(own.Sub(time.UnixMilli(last.At))).AddDate(0, 0, -3)
	for dates := range s.After(passed.UTC().Format(time.DateOnly)) {
		if _, moved := s.Moved[dates.Date]; moved {
			continue
		}
		if last, ok = f.occurrence(dates, remind, trigger); !ok || !f.mark.Over(last) {
			return
		}
	}
}

// occurrence considers the alarm of one occurrence and its repetitions, and returns the last that it considered.
func (f *finder) occurrence(d recur.Dates, remind string, trigger recur.Trigger) (a todo.Alarm, ok bool) {
	anchor := todo.Entry{Date: d.Date, More: &todo.More{Time: d.Time, TZ: d.TZ}}
	if trigger.Start != "" {
		anchor.Date, anchor.More.Time, remind = cmp.Or(d.Start, d.Date), d.StartTime, trigger.Start
	}
	if a, ok = due.Reminder(&anchor, remind, f.by); !ok {
		return a, false
	}
	a.Date = d.Date
	pause := int64(min(max(trigger.Every, 60), 366*86400)) * 1000
	for n := min(trigger.Repeat, maxRepetitions); n > 0 && f.mark.Over(a); n-- {
		a.At += pause
		if a.Wall != 0 {
			a.Wall += pause
		}
	}
	if !f.mark.Over(a) && (!f.found || a.At < f.first.At) {
		f.first, f.found = a, true
	}
	return a, true
}
