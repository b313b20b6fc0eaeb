// Package due computes when to-dos are due, as a local date and time and as an instant. Time zone data differ between
// machines, so it is for reading and for commands before they are proposed, and never runs in Apply.
package due

import (
	"time"

	"todod/fsm/todo"
)

// The formats that Text uses for a time: floating, or with an offset (RFC 3339).
const (
	floating     = "2006-01-02T15:04:05"
	offsetFormat = time.RFC3339
)

// Text returns when a to-do is due: its date, with the time if it has one, and with the offset if it has a time zone.
// It is "" without a date. A time in an unknown zone floats.
func Text(e *todo.Entry) string {
	if e.More == nil {
		return e.Date
	}
	return string(appendDue(make([]byte, 0, 32), e))
}

// appendDue appends when a to-do is due, as Text returns it: 2026-11-28 for a date, 2026-11-28T09:30:00 with a time,
// and 2026-11-28T09:30:00+01:00 with a time in a known zone.
func appendDue(b []byte, e *todo.Entry) []byte {
	b = append(b, e.Date...)
	if e.Date == "" || e.More == nil || e.More.Time == "" {
		return b
	}
	if e.More.TZ != "" {
		wall, err := time.Parse("2006-01-02 15:04", e.Date+" "+e.More.Time)
		zone, zoneErr := Zone(e.More.TZ)
		if err == nil && zoneErr == nil {
			instant := Instant(wall, zone)
			if _, offsetSeconds := instant.Zone(); offsetSeconds%60 != 0 {
				instant = instant.UTC() // historic local mean time has seconds, which RFC 3339 cannot write
			}
			return instant.AppendFormat(b[:len(b)-len(e.Date)], offsetFormat) // overwrites the date from above
		}
	}
	b = append(b, 'T')
	b = append(b, e.More.Time...)
	return append(b, ":00"...)
}

// At is Of for a reader who is in the zone of the to-do's list.
func At(e *todo.Entry, reader *time.Location) (time.Time, bool) { return Of(e, reader, reader) }

// Of returns the instant at which a to-do is due; ok is false if it has no date. A time without a zone is in the zone of the list,
// where it rings. Without a time of day, the instant is the last nanosecond of the day in the reader's zone. So it sorts after
// to-dos with a time.
func Of(e *todo.Entry, list, reader *time.Location) (_ time.Time, ok bool) {
	day, err := time.Parse(time.DateOnly, e.Date)
	if err != nil {
		return time.Time{}, false
	}
	if e.More == nil || e.More.Time == "" {
		return Instant(day.AddDate(0, 0, 1), reader).Add(-1), true
	}
	clock, ok := sinceMidnight(e.More.Time)
	if !ok {
		return time.Time{}, false
	}
	wall := day.Add(clock)
	if e.More.TZ != "" {
		if zone, err := Zone(e.More.TZ); err == nil {
			return Instant(wall, zone), true
		}
	}
	return Instant(wall, list), true
}

// Local returns the date and the time of day (15:04) of Of in the reader's zone. A date without a time is that date everywhere.
func Local(e *todo.Entry, list, reader *time.Location) (date, clock string) {
	if clock = e.More.Get().Time; clock != "" {
		if at, ok := Of(e, list, reader); ok {
			return at.In(reader).Format(time.DateOnly), at.In(reader).Format("15:04")
		}
	}
	return e.Date, clock
}

// sinceMidnight reads a time of day of the form 15:04.
func sinceMidnight(text string) (time.Duration, bool) {
	t, err := time.Parse("15:04", text)
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute, err == nil
}

// Instant returns the instant of a local time in a zone; the location of wall itself is ignored. It follows RFC 5545,
// section 3.3.5: a local time that occurs twice means its first occurrence, and one that is skipped when clocks go
// forward uses the offset before the gap. time.Date promises neither.
func Instant(wall time.Time, zone *time.Location) time.Time {
	year, month, day := wall.Date()
	hour, minute, second := wall.Clock()
	guess := time.Date(year, month, day, hour, minute, second, wall.Nanosecond(), zone)
	wallAsUTC := time.Date(year, month, day, hour, minute, second, wall.Nanosecond(), time.UTC)

	// A period is a stretch of time with one UTC offset. Try the one that time.Date chose and its neighbours, earliest
	// first. A zero bound means that there is no neighbour on that side.
	periods := make([]period, 0, 3)
	from, to := guess.ZoneBounds()
	if !from.IsZero() {
		periods = append(periods, periodOf(from.Add(-1)))
	}
	periods = append(periods, periodOf(guess))
	if !to.IsZero() {
		periods = append(periods, periodOf(to))
	}
	for _, p := range periods {
		if at := wallAsUTC.Add(-p.offset); p.contains(at) {
			return at.In(zone)
		}
	}

	// The local time lies in the gap between two periods. Use the offset before the gap.
	for i, p := range periods[:len(periods)-1] {
		next := periods[i+1]
		at := wallAsUTC.Add(-p.offset)
		afterPeriod := !at.Before(p.to)
		beforeNext := wallAsUTC.Add(-next.offset).Before(next.from)
		if afterPeriod && beforeNext {
			return at.In(zone)
		}
	}
	return guess
}

// period is an interval in which a zone has one offset. from and to are zero where it has no limit.
type period struct {
	from, to time.Time
	offset   time.Duration
}

func periodOf(t time.Time) period {
	_, seconds := t.Zone()
	p := period{offset: time.Duration(seconds) * time.Second}
	p.from, p.to = t.ZoneBounds()
	return p
}

func (p period) contains(t time.Time) bool {
	return (p.from.IsZero() || !t.Before(p.from)) && (p.to.IsZero() || t.Before(p.to))
}
