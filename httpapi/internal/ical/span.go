package ical

import (
	"cmp"
	"strings"
	"time"

	"todod/httpapi/internal/intake"
	"todod/server/calendar/due"
	"todod/server/calendar/recur"
)

// span is the start and the due time of a VTODO. Either may be missing.
type span struct{ start, due moment }

// zoneNames holds the IANA names that VTIMEZONEs give to TZIDs.
type zoneNames map[string]string

// moment reads a property of type DATE or DATE-TIME with its zone. p may be nil. A time in an unknown zone floats.
func (z zoneNames) moment(p *prop) moment {
	if p == nil {
		return moment{}
	}
	m, ok := parseMoment(p.value)
	if !ok { // some programs write 2030-01-07
		wall, orders, parsed := intake.ParseWall(p.value, 0)
		if !parsed || orders != 0 { // refuse forms such as 5/6/2030, which depend on the order of day and month
			return moment{}
		}
		m = momentAt(wall.Date, wall.Time, wall.TZ)
	}
	if strings.EqualFold(p.params["VALUE"], "DATE") {
		return momentAt(m.date(), "", "")
	}
	if tzid := p.params["TZID"]; m.hasTime && m.tz == "" && tzid != "" {
		m.tz = cmp.Or(intake.ZoneName(tzid), z[tzid])
	}
	return m
}

// span reads DTSTART, and DUE or DURATION.
func (z zoneNames) span(c *component) span {
	s := span{z.moment(c.get("DTSTART")), z.moment(c.get("DUE"))}
	if length, ok := parseLength(c.upperValue("DURATION")); ok && s.start.isSet && !s.due.isSet {
		s.due = s.start.add(length)
	}
	return s
}

// line returns a property with the value m. It keeps the parameters of old if they fit, such as a client's name for the zone.
func (z zoneNames) line(name string, old *prop, m moment) string {
	was := z.moment(old)
	if was == m && old != nil {
		return old.raw
	}
	if m.hasTime && was.hasTime && was.tz == m.tz && m.tz != "UTC" && old.params["TZID"] != "" {
		return strings.TrimSuffix(old.raw, old.value) + m.wall.Format(icalTime)
	}
	return name + m.String()
}

// setSpan changes the dates of a VTODO. It keeps a DURATION that still fits, and gives no DUE to a series that needs none.
func (z zoneNames) setSpan(c *component, to span) {
	// Some programs give a series or an override only a DTSTART, which then serves as its due time.
	startOnly := c.get("DTSTART") != nil && !z.span(c).due.isSet && cmp.Or(c.get("RRULE"), c.get("RECURRENCE-ID")) != nil
	set := func(name string, m moment) {
		if m.isSet {
			c.set(name, z.line(name, c.get(name), m))
		} else {
			c.set(name)
		}
	}
	set("DTSTART", to.start)
	needsNoDue := startOnly && to.start == to.due
	// span reads the due time again, because a DURATION now counts from the new DTSTART.
	dueFits := to.due.isSet && (z.span(c).due == to.due || needsNoDue)
	if !dueFits {
		// A VTODO must not have both DURATION and DUE. set without lines removes a property.
		c.set("DURATION")
		set("DUE", to.due)
	}
}

// dates converts the span to the date fields of a to-do, in the zone of the due time. A start on the due day gives no
// start date.
func (s span) dates() (d recur.Dates) {
	if !s.due.isSet {
		return recur.Dates{Start: s.start.date()}
	}
	d = recur.Dates{Date: s.due.date(), Time: s.due.clock(), TZ: s.due.tz}
	start := cmp.Or(s.start, s.due).in(d.TZ)
	if start.date() < d.Date {
		d.Start = start.date()
	}
	if s.due.hasTime {
		d.StartTime = start.wall.Format("15:04")
	}
	return d
}

// movedTo returns the span moved by whole days, so that it is due on a date.
func (s span) movedTo(date string) span {
	days := daysBetween(s.due.date(), date)
	return span{s.start.addDays(days), s.due.addDays(days)}
}

func daysBetween(from, to string) int {
	return int((momentAt(to, "", "").wall.Unix() - momentAt(from, "", "").wall.Unix()) / 86400)
}

// momentAt returns the moment of the fields of a to-do. It is not set if they are invalid.
func momentAt(date, clock, tz string) moment {
	wall, err := time.Parse(time.DateOnly+"15:04", date+cmp.Or(clock, "00:00"))
	if err != nil {
		return moment{}
	}
	if clock == "" {
		tz = ""
	}
	return moment{wall: wall, hasTime: clock != "", tz: tz, isSet: true}
}

// String returns the parameters and the value of a property.
func (m moment) String() string {
	switch {
	case !m.hasTime:
		return ";VALUE=DATE:" + m.wall.Format(icalDate)
	case m.tz == "UTC":
		return ":" + m.wall.Format(icalTime) + "Z"
	case m.tz != "":
		return ";TZID=" + m.tz + ":" + m.wall.Format(icalTime)
	}
	return ":" + m.wall.Format(icalTime)
}

// instant returns m as an instant. Dates and floating times are in the given zone.
func (m moment) instant(zone *time.Location) time.Time {
	if own, err := due.Zone(m.tz); err == nil {
		zone = own
	}
	return due.Instant(m.wall, zone).UTC()
}

func (m moment) addDays(days int) moment {
	if m.isSet {
		m.wall = m.wall.AddDate(0, 0, days)
	}
	return m
}

func (m moment) add(l length) moment {
	if !m.isSet {
		return m
	}
	if m = m.addDays(l.days); m.tz != "" && l.exact != 0 {
		return moment{m.instant(time.UTC).Add(l.exact), true, "UTC", true}.in(m.tz)
	}
	m.wall, m.hasTime = m.wall.Add(l.exact), m.hasTime || l.exact%(24*time.Hour) != 0
	return m
}

// normalized returns the span with a start that has the type of the due time and is not after it (RFC 5545, section 3.8.2.3).
func (s span) normalized() span {
	if !s.start.isSet || !s.due.isSet {
		return s
	}
	switch {
	case !s.due.hasTime:
		s.start = momentAt(s.start.date(), "", "")
	case s.start.tz == "" || s.due.tz == "":
		s.start.hasTime, s.start.tz = true, s.due.tz
	}
	if s.start.in(s.due.tz).wall.After(s.due.wall) {
		s.start = s.due
	}
	return s
}
