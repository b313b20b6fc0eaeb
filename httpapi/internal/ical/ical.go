// Package ical reads and writes to-dos as iCalendar. Encoder and Decode serve exports and imports. Object, ClientView and the edits
// serve CalDAV, whose clients get back what they stored.
//
// It does not use go-ical, whose decoder stops at the first bad line and keeps neither the order nor the text of the lines.
package ical

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/fsm/todo/recur"
	"todod/httpapi/internal/intake"
)

// iCalendar (RFC 5545) stores a to-do as a VTODO, with every field except id and rev. Fields without a standard property use the
// prefix X-TODOD-. Unknown data from other programs is kept in x and exported again: properties as {"ical":["LOCATION:Here"]},
// location alarms as {"ical_alarms":[["ACTION:DISPLAY",...]]}, and the time of a DTSTART as {"dtstart":"09:00"}. Object preserves
// more for CalDAV clients.

const (
	ownPrefix   = "X-TODOD-"
	ownProduct  = "//todod//" // in a PRODID
	icalField   = "ical"
	alarmsField = "ical_alarms"
	startField  = "dtstart"

	crlf         = "\r\n"
	excludedDays = "EXDATE;VALUE=DATE:"
)

// Encoder writes to-dos as one calendar. Errors come from the underlying writer.
type Encoder struct {
	w     io.Writer
	buf   []byte
	zones map[string]bool // TZIDs whose VTIMEZONE has been written
	any   bool

	dav  bool  // output is for a CalDAV client: omit X-TODOD- properties
	x    icalX // of the current to-do
	bare bool  // omit the VTIMEZONEs of zones that todod knows
}

// NewEncoder writes the beginning of a calendar with a name.
func NewEncoder(w io.Writer, name string) (*Encoder, error) {
	c := &Encoder{w: w, zones: map[string]bool{}}
	for _, line := range []string{"BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//todod//todod//EN", "X-WR-CALNAME:" + escapeText(name)} {
		c.buf = appendLine(c.buf, line)
	}
	return c, c.flush()
}

func (c *Encoder) flush() error {
	_, err := c.w.Write(c.buf)
	c.buf = c.buf[:0]
	return err
}

// Close writes the end of the calendar. It does not close the writer.
func (c *Encoder) Close() error {
	if !c.any { // a calendar must have a component
		c.buf = appendZone(c.buf, "UTC", time.UTC)
	}
	c.buf = appendLine(c.buf, "END:VCALENDAR")
	return c.flush()
}

// line adds a line if the value is not empty.
func (c *Encoder) line(name, value string) {
	if value != "" {
		c.buf = appendLine(c.buf, name+value)
	}
}

// addTododProp adds an X-TODOD- property.
func (c *Encoder) addTododProp(name, value string) {
	if !c.dav {
		c.line(ownPrefix+name+":", escapeText(value))
	}
}

func (c *Encoder) lines(lines []string) {
	for _, line := range lines {
		c.buf = appendLine(c.buf, line)
	}
}

// with returns one content line, or none if the value is empty.
func with(name, value string) []string {
	if value == "" {
		return nil
	}
	return []string{name + value}
}

// Encode writes a to-do.
func (c *Encoder) Encode(e *intake.Todo) error {
	c.todo(e, icalXOf(e.X))
	return c.flush()
}

// todo adds the VTODOs of a to-do, after the VTIMEZONEs that they need.
func (c *Encoder) todo(e *intake.Todo, x icalX) {
	c.any, c.x = true, x
	c.zone(e.TZ)
	for _, p := range componentOf(x.all()).props {
		c.zone(p.params["TZID"])
	}

	plain := plainLines(e, &x, c.dav)
	all := x.written(e, plain)
	add := func(groups ...string) {
		for _, group := range groups {
			c.lines(all[group])
		}
	}

	c.line("BEGIN:", "VTODO")
	add("UID")
	c.line("DTSTAMP:", Stamp(e.Updated))
	add("CREATED")
	if !e.Updated.IsZero() {
		c.line("LAST-MODIFIED:", Stamp(e.Updated))
	}

	add("SUMMARY", "DESCRIPTION", "DUE", "DTSTART")
	if e.Date != "" && (e.Start >= e.Date || slices.Equal(plain["DTSTART"], with("DTSTART", icalWhen(e, e.Date, e.Time)))) {
		c.addTododProp("START", e.Start) // DTSTART does not express it
	}
	add("RRULE")
	if !slices.Equal(plain["RRULE"], with("RRULE:", e.Repeat)) {
		c.addTododProp("REPEAT", e.Repeat)
	}
	c.addTododProp("REPEAT-FROM", e.RepeatFrom)

	add("STATUS", "COMPLETED", "PRIORITY", "CATEGORIES", "RELATED-TO")
	c.lines(slices.DeleteFunc(slices.Clone(x.Lines), func(line string) bool { return strings.HasPrefix(line, excludedDays) }))
	add("EXDATE")
	if c.dav {
		add("RECURRENCE-ID")
	}

	c.addTododProp("X", x.rest)
	c.alarms(e, slices.Concat(all["DTSTART"], all["DUE"]))
	c.lines(x.Parts)
	c.line("END:", "VTODO")
	if len(x.Other) > 0 && (c.dav || e.Repeat != "") {
		c.overrides(e, all["UID"])
	}
}

// overrides adds the changed occurrences that the series has not passed. They get the UID of the to-do, which may be a copy.
func (c *Encoder) overrides(e *intake.Todo, uid []string) {
	for _, day := range slices.Sorted(maps.Keys(c.x.Other)) {
		if day < e.Date {
			continue
		}
		depth := 0
		for _, p := range componentOf(c.x.Other[day]).props {
			if depth += nestingStep(p); depth == 1 && p.name == "UID" {
				c.lines(uid)
			} else {
				c.line("", p.raw)
			}
		}
	}
}

// plainLines returns the lines that todod generates for the fields of a to-do, by group. x stores hashes of them.
func plainLines(e *intake.Todo, x *icalX, dav bool) map[string][]string {
	priority := e.Priority
	if dav {
		priority = davPriority(priority)
	}

	rule, withStart := ruleOfStart(e)
	start, clock := startOf(e, x.Start)
	if !withStart {
		start, clock = e.Date, e.Time
	}

	all := map[string][]string{
		"UID":           with("UID:", escapeText(e.UID)),
		"SUMMARY":       with("SUMMARY:", escapeText(e.Title)),
		"DESCRIPTION":   with("DESCRIPTION:", escapeText(e.Notes)),
		"DUE":           with("DUE", icalWhen(e, e.Date, e.Time)),
		"DTSTART":       with("DTSTART", icalWhen(e, start, clock)),
		"RRULE":         with("RRULE:", rule),
		"EXDATE":        exdates(e, x, start, clock),
		"RECURRENCE-ID": nil,
		"STATUS":        {"STATUS:NEEDS-ACTION"},
		"PRIORITY":      nil,
		"CATEGORIES":    categoryLines(e.Tags),
		"RELATED-TO":    with("RELATED-TO:", escapeText(e.Above)),
	}

	if priority != 0 {
		all["PRIORITY"] = with("PRIORITY:", strconv.Itoa(int(priority)))
	}
	if !e.Created.IsZero() {
		all["CREATED"] = with("CREATED:", Stamp(e.Created))
	}
	if e.Done {
		all["STATUS"] = with("STATUS:", "COMPLETED")
	}
	if e.Done && e.Completed != nil {
		all["COMPLETED"] = with("COMPLETED:", Stamp(*e.Completed))
	}
	return all
}

func categoryLines(categories []string) []string {
	escaped := make([]string, len(categories))
	for i, category := range categories {
		escaped[i] = escapeText(category)
	}
	return with("CATEGORIES:", strings.Join(escaped, ","))
}

// exdates returns the EXDATEs for the excluded due dates in x. Each names the start of its occurrence.
func exdates(e *intake.Todo, x *icalX, start, clock string) (lines []string) {
	for _, line := range x.Lines {
		if days, ok := strings.CutPrefix(line, excludedDays); ok {
			for day := range strings.SplitSeq(days, ",") {
				if at, ok := parseMoment(day); ok && at.date() > e.Date {
					lines = append(lines, with("EXDATE", icalWhen(e, intake.Moved(at.date(), e.Date, start), clock))...)
				}
			}
		}
	}
	return lines
}

// entryOf returns the fields of a to-do that decide its dates.
func entryOf(e *intake.Todo) *todo.Entry {
	m := todo.More{Time: e.Time, TZ: e.TZ, Start: e.Start, Repeat: e.Repeat, X: string(e.X)}
	if e.RepeatFrom == "done" {
		m.RepeatFrom = todo.FromDone
	}
	return &todo.Entry{Date: e.Date, More: &m}
}

// seriesOf returns the series of a to-do.
func seriesOf(e *intake.Todo) *recur.Series {
	s, _ := recur.SeriesOf(entryOf(e))
	return s
}

// ruleOfStart returns the RRULE of a to-do, which clients apply to DTSTART. If no rule gives the starts, withStart is false
// and DTSTART must be the due date.
func ruleOfStart(e *intake.Todo) (rule string, withStart bool) {
	fitted, withStart := *e, true
	if e.Start != "" && !evenRule.MatchString(e.Repeat) {
		if rule, withStart = seriesOf(e).RuleOfStart(); withStart {
			fitted.Repeat = rule
		}
	}
	return fitUntil(&fitted), withStart
}

// zone writes the VTIMEZONE of a TZID, once.
func (c *Encoder) zone(tzid string) {
	if tzid == "" || tzid == "UTC" || c.zones[tzid] {
		return
	}
	c.zones[tzid] = true
	if zone, err := due.Zone(intake.ZoneName(tzid)); err != nil {
		c.lines(c.x.Zones[tzid])
	} else if !c.bare {
		c.buf = appendZone(c.buf, tzid, zone)
	}
}

// startOf returns the day and time of DTSTART. The day is "" if there is none. It is the start date of the to-do, or else the due
// date if an RRULE needs a DTSTART or another program supplied one. DTSTART is never after DUE.
func startOf(e *intake.Todo, given *string) (day, clock string) {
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
func icalWhen(e *intake.Todo, day, clock string) string {
	if e.Time == "" {
		clock = ""
	}
	if m := momentAt(day, clock, e.TZ); m.set {
		return m.String()
	}
	return ""
}

// fitUntil returns the repeat rule with UNTIL in the form that RFC 5545, section 3.3.10 requires: a date for an all-day to-do,
// local time for a floating time, and UTC otherwise.
func fitUntil(e *intake.Todo) string {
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
		if len(until) > len(icalTime+"Z") {
			until = "99991231T235959Z"
		}
	case e.TZ == "":
		until = strings.TrimSuffix(until, "Z")
	default:
		if m, ok := parseMoment(until); ok {
			m.tz = cmp.Or(m.tz, e.TZ)
			until = Stamp(m.instant(time.UTC))
		}
	}
	return before + "UNTIL=" + until + after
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
	if json.Unmarshal(fields[alarmsField], &x.Alarms) != nil || len(x.Alarms) == 0 ||
		slices.ContainsFunc(slices.Concat(x.Alarms...), func(l string) bool { return !inAlarm(l) }) {
		x.Alarms = nil
	} else {
		delete(fields, alarmsField)
	}
	if json.Unmarshal(fields[startField], &x.Start) != nil || x.Start != nil && *x.Start != "" && due.Time(*x.Start) != nil {
		x.Start = nil
	}

	x.davX = davXOf(fields)
	if len(fields) > 0 || len(x.Lines)+len(x.Alarms) == 0 {
		text, _ := intake.Marshal(fields)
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

// Stamp formats a time in UTC. The zero time becomes the Unix epoch, because DTSTAMP is required.
func Stamp(t time.Time) string {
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
