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
func Reminder(e *todo.Entry, remind string, by Clock) (a todo.Alarm, ok bool) {
	if at, err := time.Parse(time.RFC3339, remind); err == nil {
		return todo.Alarm{At: at.UnixMilli(), Date: e.Date}, true
	}

	d, ok := parseDuration(remind)
	day, err := time.Parse(time.DateOnly, e.Date)
	if !ok || err != nil {
		return a, false
	}

	wall, zone, floats := day, by.Zone, true
	if m := e.More.Get(); m.Time != "" {
		clock, ok := sinceMidnight(m.Time)
		if !ok {
			return a, false
		}
		wall = wall.Add(clock)
		if own, err := Zone(m.TZ); err == nil {
			zone, floats = own, false
		}
	} else if d.seconds == 0 {
		wall = wall.Add(by.Morning)
	}

	days, exact := d.days, time.Duration(d.seconds)*time.Second
	if d.before {
		days, exact = -days, -exact
	}
	wall = wall.AddDate(0, 0, days)
	a = todo.Alarm{At: Instant(wall, zone).Add(exact).UnixMilli(), Date: e.Date}
	if floats {
		a.Wall = wall.Add(exact).UnixMilli()
	}
	return a, true
}
