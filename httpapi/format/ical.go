package format

import (
	"encoding/json"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"todod/fsm/todo/due"
)

// iCalendar (RFC 5545) stores a to-do as a VTODO, with every field except id and rev. Fields without a standard property use the
// prefix X-TODOD-. Unknown data from other programs is kept in x and exported again: properties as {"ical":["LOCATION:Here"]},
// location alarms as {"ical_alarms":[["ACTION:DISPLAY",...]]}, and the time of a DTSTART as {"dtstart":"09:00"}. Object preserves
// more for CalDAV clients.

const (
	ownPrefix   = "X-TODOD-"
	icalField   = "ical"
	alarmsField = "ical_alarms"
	startField  = "dtstart"

	excludedDays = "EXDATE;VALUE=DATE:"
)

type icalEncoder struct {
	w     io.Writer
	buf   []byte
	zones map[string]bool // TZIDs whose VTIMEZONE has been written
	any   bool

	dav   bool                // output is for a CalDAV client: omit X-TODOD- properties
	x     icalX               // of the current to-do
	plain map[string][]string // if not nil, addGroup collects lines here instead of writing them
}

func newICalEncoder(w io.Writer, h Head) (Encoder, error) {
	c := &icalEncoder{w: w, zones: map[string]bool{}}
	for _, line := range []string{"BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//todod//todod//EN", "X-WR-CALNAME:" + escapeText(h.List)} {
		c.buf = appendLine(c.buf, line)
	}
	return c, c.flush()
}

func (c *icalEncoder) flush() error {
	_, err := c.w.Write(c.buf)
	c.buf = c.buf[:0]
	return err
}

func (c *icalEncoder) Close() error {
	if !c.any { // a calendar must have a component
		c.buf = appendZone(c.buf, "UTC", time.UTC)
	}
	c.buf = appendLine(c.buf, "END:VCALENDAR")
	return c.flush()
}

// line adds a line if the value is not empty.
func (c *icalEncoder) line(name, value string) {
	if value != "" {
		c.buf = appendLine(c.buf, name+value)
	}
}

// addTododProp adds an X-TODOD- property.
func (c *icalEncoder) addTododProp(name, value string) {
	if !c.dav && c.plain == nil {
		c.line(ownPrefix+name+":", escapeText(value))
	}
}

// addGroup adds the non-empty lines of a group. It prefers the CalDAV client's version of these lines, if x holds one.
func (c *icalEncoder) addGroup(group string, lines ...string) {
	lines = slices.DeleteFunc(lines, func(line string) bool { return line == "" })
	if c.plain != nil {
		c.plain[group] = lines
		return
	}
	for _, line := range c.x.clientLines(group, lines) {
		c.buf = appendLine(c.buf, line)
	}
}

// with returns a content line, or "" if the value is empty.
func with(name, value string) string {
	if value == "" {
		return ""
	}
	return name + value
}

func (c *icalEncoder) Encode(e *Entry) error {
	c.any = true
	c.x = icalXOf(e.X)
	x := &c.x
	c.zone(e.TZ)
	for _, line := range x.all() {
		p, _ := parseProp(line)
		c.zone(p.params["TZID"])
	}
	c.buf = appendLine(c.buf, "BEGIN:VTODO")
	c.addGroup("UID", with("UID:", escapeText(e.UID)))
	c.line("DTSTAMP:", stamp(e.Updated))
	if !e.Created.IsZero() {
		c.addGroup("CREATED", "CREATED:"+stamp(e.Created))
	}
	if !e.Updated.IsZero() {
		c.line("LAST-MODIFIED:", stamp(e.Updated))
	}
	start, clock := startOf(e, x.Start)
	c.fields(e, start, clock)
	for _, line := range x.Lines {
		days, excluded := strings.CutPrefix(line, excludedDays)
		if !excluded {
			c.buf = appendLine(c.buf, line)
			continue
		}
		for day := range strings.SplitSeq(days, ",") { // an EXDATE must match the DTSTART of its occurrence
			if at, err := time.Parse(icalDate, day); err == nil && at.Format(time.DateOnly) >= e.Date {
				c.line("EXDATE", icalWhen(e, moved(at.Format(time.DateOnly), e.Date, start), clock))
			}
		}
	}
	c.addTododProp("X", x.rest)
	for _, r := range e.Remind {
		trigger := "TRIGGER;RELATED=END:" + r
		if at, err := time.Parse(time.RFC3339, r); err == nil {
			trigger = "TRIGGER;VALUE=DATE-TIME:" + stamp(at)
		}
		alarms := x.Remind[r]
		if len(alarms) == 0 {
			alarms = [][]string{defaultAlarm(e)}
		}
		for _, lines := range alarms {
			c.alarm(append(slices.Clip(lines), trigger))
		}
	}
	for _, lines := range x.Alarms {
		c.alarm(lines)
	}
	c.buf = appendLine(c.buf, "END:VTODO")
	return c.flush()
}

// defaultAlarm returns the lines of the default VALARM, without the trigger.
func defaultAlarm(e *Entry) []string {
	return []string{"ACTION:DISPLAY", "DESCRIPTION:" + escapeText(e.Title)}
}

// fields writes the fields of a to-do, except its UID and its reminders.
func (c *icalEncoder) fields(e *Entry, start, clock string) {
	c.addGroup("SUMMARY", with("SUMMARY:", escapeText(e.Title)))
	c.addGroup("DESCRIPTION", with("DESCRIPTION:", escapeText(e.Notes)))
	c.when(e, start, clock)
	c.status(e)
	priority := e.Priority
	if c.dav {
		priority = davPriority(priority)
	}
	c.addGroup("PRIORITY", with("PRIORITY:", number(uint64(priority))))
	tags := make([]string, len(e.Tags))
	for i, t := range e.Tags {
		tags[i] = escapeText(t)
	}
	c.addGroup("CATEGORIES", with("CATEGORIES:", strings.Join(tags, ",")))
	c.addGroup("RELATED-TO", with("RELATED-TO:", escapeText(e.Above)))
}

// zone writes the VTIMEZONE of a TZID, once.
func (c *icalEncoder) zone(tzid string) {
	if tzid == "" || tzid == "UTC" || c.zones[tzid] {
		return
	}
	c.zones[tzid] = true
	if zone, err := due.Zone(zoneName(tzid)); err == nil {
		c.buf = appendZone(c.buf, tzid, zone)
	} else {
		for _, line := range c.x.Zones[tzid] {
			c.buf = appendLine(c.buf, line)
		}
	}
}

func (c *icalEncoder) alarm(lines []string) {
	c.buf = appendLine(c.buf, "BEGIN:VALARM")
	for _, line := range lines {
		c.buf = appendLine(c.buf, line)
	}
	c.buf = appendLine(c.buf, "END:VALARM")
}

// when writes when a to-do is due, when it starts and how it repeats.
func (c *icalEncoder) when(e *Entry, start, clock string) {
	isDue, starts := "", ""
	if e.Date != "" {
		isDue = "DUE" + icalWhen(e, e.Date, e.Time)
	}
	if start != "" {
		starts = "DTSTART" + icalWhen(e, start, clock)
	}
	c.addGroup("DUE", isDue)
	c.addGroup("DTSTART", starts)
	if e.Date != "" && e.Start >= e.Date { // DTSTART cannot express this
		c.addTododProp("START", e.Start)
	}
	rule := fitUntil(e)
	c.addGroup("RRULE", with("RRULE:", rule))
	if rule != e.Repeat {
		c.addTododProp("REPEAT", e.Repeat)
	}
	c.addTododProp("REPEAT-FROM", e.RepeatFrom)
}

// startOf returns the day and time of DTSTART. The day is "" if there is none. It is the start date of the to-do, or else the due
// date if an RRULE needs a DTSTART or another program supplied one. DTSTART is never after DUE.
func startOf(e *Entry, given *string) (day, clock string) {
	day, clock = e.Start, "00:00"
	if given != nil && *given != "" {
		clock = *given
	}
	if day == "" && (given != nil || e.Repeat != "") {
		day = e.Date
		if given == nil {
			clock = e.Time
		}
	}
	if e.Date != "" && day+clock > e.Date+e.Time {
		return e.Date, e.Time
	}
	return day, clock
}

// icalWhen returns the parameters and the value of a date, with a time if the to-do has one.
func icalWhen(e *Entry, day, clock string) string {
	day = strings.ReplaceAll(day, "-", "")
	clock = "T" + strings.ReplaceAll(clock, ":", "") + "00"
	switch {
	case e.Time == "":
		return ";VALUE=DATE:" + day
	case e.TZ == "UTC":
		return ":" + day + clock + "Z"
	case e.TZ != "":
		return ";TZID=" + e.TZ + ":" + day + clock
	}
	return ":" + day + clock
}

// fitUntil returns the repeat rule with UNTIL in the form that RFC 5545, section 3.3.10 requires: a date for an all-day to-do,
// local time for a floating time, and UTC otherwise.
func fitUntil(e *Entry) string {
	before, until, found := strings.Cut(e.Repeat, "UNTIL=")
	if !found {
		return e.Repeat
	}
	until, after, more := strings.Cut(until, ";")
	if more {
		after = ";" + after
	}
	switch {
	case e.Time == "":
		until = until[:min(len(until), len(icalDate))]
	case len(until) == len(icalDate):
		day, err := time.Parse(icalDate, until)
		if err != nil {
			return e.Repeat
		}
		end := day.Add(24*time.Hour - time.Second) // include the last day
		until = end.Format(icalTime)
		if zone, err := due.Zone(e.TZ); err == nil && e.TZ != "" {
			until = due.Instant(end, zone).UTC().Format(icalTime) + "Z"
		}
	}
	return before + "UNTIL=" + until + after
}

func (c *icalEncoder) status(e *Entry) {
	if !e.Done {
		c.addGroup("STATUS", "STATUS:NEEDS-ACTION")
		return
	}
	c.addGroup("STATUS", "STATUS:COMPLETED")
	if e.Completed != nil {
		c.addGroup("COMPLETED", "COMPLETED:"+stamp(*e.Completed))
	}
}

// icalX is the iCalendar data of other programs that x preserves.
type icalX struct {
	Lines  []string   `json:"ical"`
	Alarms [][]string `json:"ical_alarms"`
	Start  *string    `json:"dtstart"`
	rest   string     // x without the lines and alarms, "" if it is empty
	davX
}

// icalXOf parses x. Clients can set x freely, so malformed values stay in the field rest.
func icalXOf(raw json.RawMessage) (x icalX) {
	var fields map[string]json.RawMessage
	if len(raw) == 0 || json.Unmarshal(raw, &fields) != nil {
		return x
	}
	odd := func(l string) bool { return !safeToExport(l) }
	if json.Unmarshal(fields[icalField], &x.Lines) != nil || len(x.Lines) == 0 || slices.ContainsFunc(x.Lines, odd) {
		x.Lines = nil
	} else {
		delete(fields, icalField)
	}
	if json.Unmarshal(fields[alarmsField], &x.Alarms) != nil || len(x.Alarms) == 0 || slices.ContainsFunc(slices.Concat(x.Alarms...), func(l string) bool { return !inAlarm(l) }) {
		x.Alarms = nil
	} else {
		delete(fields, alarmsField)
	}
	if json.Unmarshal(fields[startField], &x.Start) != nil || x.Start != nil && *x.Start != "" && due.Time(*x.Start) != nil {
		x.Start = nil
	}
	x.davX = davXOf(fields)
	if len(fields) > 0 || len(x.Lines)+len(x.Alarms) == 0 {
		text, _ := marshal(fields)
		x.rest = string(text)
	}
	return x
}

// safeToExport reports whether a line from x is safe to export. It stops clients from injecting END:VTODO or a property that todod
// writes.
func safeToExport(line string) bool {
	p, err := parseProp(line)
	return err == nil && clean(line) && (!isGeneratedProp(&p) || slices.Contains(davOnly, p.name))
}

// inAlarm reports whether a line is allowed in a VALARM.
func inAlarm(line string) bool {
	p, err := parseProp(line)
	return err == nil && clean(line) && p.name != "BEGIN" && p.name != "END"
}

// stamp formats a time in UTC. The zero time becomes the Unix epoch, because DTSTAMP is required.
func stamp(t time.Time) string {
	if t.IsZero() {
		t = time.Unix(0, 0)
	}
	return t.UTC().Format(icalTime) + "Z"
}

var textEscaper = strings.NewReplacer(`\`, `\\`, ";", `\;`, ",", `\,`, "\r\n", `\n`, "\n", `\n`, "\r", `\n`)

func escapeText(s string) string { return textEscaper.Replace(s) }

// maxLine is the maximum line length in octets (RFC 5545, section 3.1).
const maxLine = 75

// appendLine appends a content line, folded at maxLine without splitting a character.
func appendLine(b []byte, line string) []byte {
	room := maxLine
	for len(line) > room {
		n := room
		for n > 0 && !utf8.RuneStart(line[n]) {
			n--
		}
		b = append(append(append(b, line[:n]...), crlf...), ' ')
		line = line[n:]
		room = maxLine - 1
	}
	return append(append(b, line...), crlf...)
}
