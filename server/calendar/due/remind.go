package due

import (
	"time"

	"todod/fsm/todo"
)

// Clock holds the settings that determine when a list's reminders ring.
type Clock struct {
	Zone    *time.Location // of floating times
	Morning time.Duration  // after midnight: when a to-do without a time of day rings
}

// ClockOf returns the clock of a list. remindAt is the owner's time of day (15:04) for to-dos without a time; "" is 9:00.
func ClockOf(l *todo.List, remindAt string) Clock {
	morning, ok := sinceMidnight(remindAt)
	if !ok {
		morning = 9 * time.Hour
	}
	return Clock{ZoneOf(l), morning}
}

// Reminder returns the alarm for a reminder in the canonical form of Reminds. Days are calendar days, and hours and
// minutes are exact. For a to-do without a time, whole days count from Clock.Morning and other durations from midnight.
// ok is false if the reminder is invalid or needs a date that the to-do lacks.
func Reminder(e *todo.Entry, remind string, listClock Clock) (alarm todo.Alarm, ok bool) {
	if at, err := time.Parse(time.RFC3339, remind); err == nil {
		return todo.Alarm{At: at.UnixMilli(), Date: e.Date}, true
	}

	offset, ok := parseDuration(remind)
	day, err := time.Parse(time.DateOnly, e.Date)
	if !ok || err != nil {
		return alarm, false
	}

	wall := day
	zone := listClock.Zone
	floats := true
	if m := e.More.Get(); m.Time != "" {
		timeOfDay, ok := sinceMidnight(m.Time)
		if !ok {
			return alarm, false
		}
		wall = wall.Add(timeOfDay)
		if ownZone, err := Zone(m.TZ); err == nil {
			zone = ownZone
			floats = false
		}
	} else if offset.seconds == 0 {
		wall = wall.Add(listClock.Morning)
	}

	days := offset.days
	exact := time.Duration(offset.seconds) * time.Second
	if offset.negative {
		days, exact = -days, -exact
	}
	wall = wall.AddDate(0, 0, days)
	alarm = todo.Alarm{At: Instant(wall, zone).Add(exact).UnixMilli(), Date: e.Date}
	if floats { // a time without a zone of its own also keeps its wall-clock time
		alarm.Wall = wall.Add(exact).UnixMilli()
	}
	return alarm, true
}
