// Package alarm computes when the reminders of to-dos ring. That needs time zones and repeat rules, which differ
// between machines, so the leader computes alarms and puts them into its commands.
package alarm

import (
	"cmp"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/server/calendar/due"
	"todod/server/calendar/recur"
)

// tooLate is how late an alarm may ring, for example after all nodes were down. Of a to-do's older alarms, only the
// newest counts.
const tooLate = 24 * time.Hour

// Due returns a to-do's pending alarms that are due by now, in order, and the next future alarm. ok is false if there
// is no future alarm.
func Due(e *todo.Entry, watermark todo.Watermark, now time.Time, clock due.Clock) (rings []todo.Alarm, next todo.Alarm, ok bool) {
	tooLateBefore := now.Add(-tooLate).UnixMilli()
	for {
		alarm, ok := Next(e, watermark, clock)
		if !ok || alarm.At > now.UnixMilli() {
			return rings, alarm, ok
		}
		if n := len(rings); n > 0 && alarm.At < tooLateBefore {
			rings[n-1] = alarm // of the alarms that are too late, keep only the newest
		} else {
			rings = append(rings, alarm)
		}
		watermark = watermark.Rang(alarm)
	}
}

// Next returns the first alarm of a to-do that is not over. ok is false if there is none.
func Next(e *todo.Entry, watermark todo.Watermark, clock due.Clock) (first todo.Alarm, ok bool) {
	if !e.Rings() {
		return first, false
	}
	series, _ := recur.SeriesOf(e) // with an invalid rule it rings once
	f := finder{series: series, watermark: watermark, clock: clock}
	for _, remind := range e.More.Remind {
		f.reminder(e, remind)
	}
	if missedAllRelative(e, series, watermark, clock) {
		f.occurrence(series.Current(), atDueTime, recur.Trigger{})
	}
	return f.first, f.found
}

// atDueTime is the reminder that rings when a to-do is due.
const atDueTime = "PT0S"

// missedAllRelative reports whether a to-do has reminders that count from its time, and all had passed when it got them
// at watermark.SetAt. Such a to-do rings once when it is due.
func missedAllRelative(e *todo.Entry, series *recur.Series, watermark todo.Watermark, clock due.Clock) bool {
	setAt := watermark.SetAt
	if setAt == 0 {
		return false
	}
	whenSet := todo.Watermark{At: setAt, Former: todo.FormerZone{Name: watermark.Former.Name, At: setAt}}
	then := finder{series: series, watermark: whenSet, clock: clock}
	hasRelative := false
	for _, remind := range e.More.Remind {
		if isDuration := strings.Contains(remind, "P"); isDuration {
			hasRelative = true
			then.occurrence(series.Current(), remind, series.Triggers[remind])
		}
	}
	return hasRelative && !then.found
}

// maxRepetitions limits the further rings of one alarm, because each one sends messages.
const maxRepetitions = 10

// finder finds the earliest alarm that is not over.
type finder struct {
	series    *recur.Series
	watermark todo.Watermark
	clock     due.Clock
	first     todo.Alarm
	found     bool
}

// reminder searches the alarms of one reminder for the earliest that is not over, and records it in f. remind is an
// instant, or a duration from the due time such as -PT15M. With a duration, a repeating to-do also rings at its later
// dates while it is open, unless it repeats from its completion date.
// An alarm is over if it is not after f.watermark. f.occurrence computes and records the alarm of one occurrence.
func (f *finder) reminder(e *todo.Entry, remind string) {
	series := f.series
	trigger := series.Triggers[remind] // a calendar program's extras, such as repeated rings
	instant, err := time.Parse(time.RFC3339, remind)
	relative := err != nil
	dueAt, _ := due.At(e, f.clock.Zone)
	if !relative && instant.Equal(dueAt) && strings.Contains(e.More.X, `"ical_`) {
		// Data format 1 stored a calendar program's alarm at the due time as an instant.
		remind = atDueTime
		relative = true
	}

	lastAlarm, currentIsPending, ok := f.occurrence(series.Current(), remind, trigger)
	repeatsFromDue := e.More.Repeat != "" && e.More.RepeatFrom == todo.FromDue
	if !ok || !relative || !repeatsFromDue {
		return
	}
	noneMoved := len(series.Moved) == 0
	if currentIsPending && noneMoved {
		return // no later occurrence can ring earlier
	}

	// A later occurrence may have been moved to any date, so try each.
	for regularDate, dates := range series.Moved {
		if regularDate > series.Regular.Date {
			f.occurrence(dates, remind, trigger)
		}
	}

	// Alarms up to the watermark are over, so skip ahead to the occurrence that rings near it.
	const marginDays = 3 // covers clock changes and time zones
	alarmToDue := dueAt.Sub(time.UnixMilli(lastAlarm.At))
	skipTo := time.UnixMilli(f.watermark.At).Add(alarmToDue).AddDate(0, 0, -marginDays)
	for dates := range series.After(skipTo.UTC().Format(time.DateOnly)) {
		if _, moved := series.Moved[dates.Date]; moved { // tried above
			continue
		}
		if _, pending, ok := f.occurrence(dates, remind, trigger); !ok || pending { // the first pending alarm is the earliest
			return
		}
	}
}

// occurrence computes a reminder's alarm for one occurrence of a to-do. If the trigger rings repeatedly, it returns the
// first ring that is not over, or else the last. It records the alarm in f if it is the earliest pending one so far.
func (f *finder) occurrence(dates recur.Dates, remind string, trigger recur.Trigger) (alarm todo.Alarm, pending, ok bool) {
	anchor := todo.Entry{Date: dates.Date, More: &todo.More{Time: dates.Time, TZ: dates.TZ}}
	if trigger.Start != "" { // the alarm counts from the start, not from the due time
		anchor.Date = cmp.Or(dates.Start, dates.Date)
		anchor.More.Time = dates.StartTime
		remind = trigger.Start
	}
	alarm, ok = due.Reminder(&anchor, remind, f.clock)
	if !ok {
		return alarm, false, false
	}
	alarm.Date = dates.Date
	earlierBy := f.shiftByMove(&anchor, remind, alarm)

	const minPause, maxPause = 60, 366 * 86400 // seconds
	pauseMillis := int64(min(max(trigger.Every, minPause), maxPause)) * 1000
	for remaining := min(trigger.Repeat, maxRepetitions); remaining > 0 && f.isOver(alarm, earlierBy); remaining-- {
		alarm.At += pauseMillis
		if alarm.Wall != 0 { // a floating alarm also has a wall-clock time
			alarm.Wall += pauseMillis
		}
	}

	pending = !f.isOver(alarm, earlierBy)
	if pending && (!f.found || precedes(alarm, f.first)) {
		f.first, f.found = alarm, true
	}
	return alarm, pending, true
}

// precedes reports whether a rings before b. Of two at one instant the floating one rings, because its ring covers both.
func precedes(a, b todo.Alarm) bool { return a.At < b.At || a.At == b.At && a.Wall > b.Wall }

// shiftByMove returns by how many ms an alarm comes earlier than in the list's former zone. It is 0 if the list has not moved.
func (f *finder) shiftByMove(anchor *todo.Entry, remind string, alarm todo.Alarm) int64 {
	if f.watermark.Former.Name == "" {
		return 0
	}
	zone, err := due.Zone(f.watermark.Former.Name)
	if err != nil {
		zone = time.UTC // as due.ZoneOf reads an unknown name
	}
	before, _ := due.Reminder(anchor, remind, due.Clock{Zone: zone, Morning: f.clock.Morning})
	return before.At - alarm.At
}

// isOver reports whether an alarm has rung, or was past when it was set. earlierBy is the result of shiftByMove.
func (f *finder) isOver(alarm todo.Alarm, earlierBy int64) bool {
	former := f.watermark.Former
	pastInBothZones := former.Name != "" && max(alarm.At, alarm.At+earlierBy) <= former.At
	return pastInBothZones || f.watermark.Over(alarm)
}
