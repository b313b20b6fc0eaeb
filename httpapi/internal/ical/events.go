package ical

import (
	"math"
	"strconv"
	"time"
)

// Event is a to-do as a calendar shows it.
type Event struct {
	UID, Title string
	Start      time.Time // of an all-day event: its midnight in UTC
	AllDay     bool
	Changed    time.Time // the last change, which gives the SEQUENCE
}

// sequenceStart is the time from which the SEQUENCE of an event counts seconds. Its 31 bits last until 2088.
var sequenceStart = time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC)

// sequence returns the event's SEQUENCE. Calendars take a higher one as an update (RFC 5545, section 3.8.7.4).
func (e *Event) sequence() int64 {
	seconds := e.Changed.Unix() - sequenceStart.Unix()
	return min(max(seconds, 0), math.MaxInt32)
}

// eventLength is how long a to-do with a time appears to take.
const eventLength = 30 * time.Minute

// AppendEvents appends an iCalendar object (RFC 5545) to which calendars can subscribe. Times are in UTC, so it needs no VTIMEZONE.
// The events leave their time free.
func AppendEvents(b []byte, name string, events []Event) []byte {
	add := func(lines ...string) {
		for _, line := range lines {
			b = appendLine(b, line)
		}
	}

	const instant, date = "20060102T150405Z", "20060102"
	add("BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//todod//feed//EN", "NAME:"+escapeText(name), "X-WR-CALNAME:"+escapeText(name),
		"REFRESH-INTERVAL;VALUE=DURATION:PT1H", "X-PUBLISHED-TTL:PT1H")

	for _, e := range events {
		add("BEGIN:VEVENT", "UID:"+escapeText(e.UID), "DTSTAMP:"+e.Changed.UTC().Format(instant),
			"SEQUENCE:"+strconv.FormatInt(e.sequence(), 10), "SUMMARY:"+escapeText(e.Title))
		if start := e.Start.UTC(); e.AllDay {
			add("DTSTART;VALUE=DATE:"+start.Format(date), "DTEND;VALUE=DATE:"+start.AddDate(0, 0, 1).Format(date))
		} else {
			add("DTSTART:"+start.Format(instant), "DTEND:"+start.Add(eventLength).Format(instant))
		}
		add("TRANSP:TRANSPARENT", "END:VEVENT")
	}

	if len(events) == 0 { // a calendar must have a component (section 3.6)
		b = appendZone(b, "UTC", time.UTC)
	}
	add("END:VCALENDAR")
	return b
}
