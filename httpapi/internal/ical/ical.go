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
	"todod/httpapi/internal/intake"
	"todod/server/calendar/due"
	"todod/server/calendar/recur"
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
	w        io.Writer
	buf      []byte
	zones    map[string]bool // TZIDs whose VTIMEZONE has been written
	hasTodos bool

	forCalDAV bool  // output is for a CalDAV client: omit X-TODOD- properties
	x         icalX // of the current to-do
	bare      bool  // omit the VTIMEZONEs of zones that todod knows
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
	if !c.hasTodos { // a calendar must have a component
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
	if !c.forCalDAV {
		c.line(ownPrefix+name+":", escapeText(value))
	}
}

func (c *Encoder) lines(lines []string) {
	for _, line := range lines {
		c.buf = appendLine(c.buf, line)
	}
}

// optionalLine returns one content line, or none if the value is empty.
func optionalLine(name, value string) []string {
	if value == "" {
		return nil
	}
	return []string{name + value}
}

// Encode writes a to-do.
func (c *Encoder) Encode(e *intake.Todo) error {
	c.addTodo(e, icalXOf(e.X))
	return c.flush()
}

// addTodo adds the VTODOs of a to-do, after the VTIMEZONEs that they need.
// x has the data of other programs from its X field. addTododProp writes an X-TODOD- property, but only in an export and
// only with a value, so that an import can restore what the standard properties lose.
func (c *Encoder) addTodo(e *intake.Todo, x icalX) {
	c.hasTodos = true
	c.x = x
	c.addZone(e.TZ)
	for _, p := range componentOf(x.zonedLines()).props {
		c.addZone(p.params["TZID"])
	}

	// plain has the lines that todod generates. byGroup has a CalDAV client's own lines instead, where they still apply.
	plain := plainLines(e, &x, c.forCalDAV)
	byGroup := x.linesToWrite(e, plain)
	add := func(groups ...string) {
		for _, group := range groups {
			c.lines(byGroup[group])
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
	if e.Date != "" && (e.Start >= e.Date || slices.Equal(plain["DTSTART"], optionalLine("DTSTART", icalWhen(e, e.Date, e.Time)))) {
		c.addTododProp("START", e.Start) // DTSTART does not express it
	}
	add("RRULE")
	// The RRULE may have been rewritten to fit DTSTART.
	if !slices.Equal(plain["RRULE"], optionalLine("RRULE:", e.Repeat)) {
		c.addTododProp("REPEAT", e.Repeat)
	}
	c.addTododProp("REPEAT-FROM", e.RepeatFrom)

	add("STATUS", "COMPLETED", "PRIORITY", "CATEGORIES", "RELATED-TO")
	// The lines of other programs follow. The excluded days among them are written with the group EXDATE.
	c.lines(slices.DeleteFunc(slices.Clone(x.Lines), func(line string) bool { return strings.HasPrefix(line, excludedDays) }))
	add("EXDATE")
	if c.forCalDAV {
		add("RECURRENCE-ID")
	}

	c.addTododProp("X", x.rest)
	c.addAlarms(e, slices.Concat(byGroup["DTSTART"], byGroup["DUE"]))
	c.lines(x.Parts)
	c.line("END:", "VTODO")
	// x.Other has the changed occurrences. A CalDAV client gets them back even if todod cannot follow their series.
	if len(x.Other) > 0 && (c.forCalDAV || e.Repeat != "") {
		c.addOverrides(e, byGroup["UID"])
	}
}

// addOverrides writes the stored VTODOs of the changed occurrences that the series has not passed. It replaces their
// UID by the lines in uid, because the to-do may be a copy.
func (c *Encoder) addOverrides(e *intake.Todo, uid []string) {
	for _, day := range slices.Sorted(maps.Keys(c.x.Other)) {
		if day < e.Date {
			continue
		}
		depth := 0
		for _, p := range componentOf(c.x.Other[day]).props {
			depth += nestingStep(p)
			if depth == 1 && p.name == "UID" { // not the UID of an alarm
				c.lines(uid)
			} else {
				c.line("", p.raw)
			}
		}
	}
}

// plainLines returns the content lines that todod generates for the fields of a to-do, by property group.
// Hashes of these lines are stored, to notice when a field changes.
func plainLines(e *intake.Todo, x *icalX, forCalDAV bool) map[string][]string {
	priority := e.Priority
	if forCalDAV {
		priority = davPriority(priority)
	}

	rule, withStart := ruleOfStart(e)
	start, clock := startOf(e, x.Start)
	if !withStart { // clients apply the rule to DTSTART, and it fits only the due date
		start, clock = e.Date, e.Time
	}

	byGroup := map[string][]string{
		"UID":           optionalLine("UID:", escapeText(e.UID)),
		"SUMMARY":       optionalLine("SUMMARY:", escapeText(e.Title)),
		"DESCRIPTION":   optionalLine("DESCRIPTION:", escapeText(e.Notes)),
		"DUE":           optionalLine("DUE", icalWhen(e, e.Date, e.Time)),
		"DTSTART":       optionalLine("DTSTART", icalWhen(e, start, clock)),
		"RRULE":         optionalLine("RRULE:", rule),
		"EXDATE":        exdates(e, x, start, clock),
		"RECURRENCE-ID": nil,
		"STATUS":        {"STATUS:NEEDS-ACTION"},
		"PRIORITY":      nil,
		"CATEGORIES":    categoryLines(e.Tags),
		"RELATED-TO":    optionalLine("RELATED-TO:", escapeText(e.Above)),
	}

	if priority != 0 {
		byGroup["PRIORITY"] = optionalLine("PRIORITY:", strconv.Itoa(int(priority)))
	}
	if !e.Created.IsZero() {
		byGroup["CREATED"] = optionalLine("CREATED:", Stamp(e.Created))
	}
	if e.Done {
		byGroup["STATUS"] = optionalLine("STATUS:", "COMPLETED")
	}
	if e.Done && e.Completed != nil {
		byGroup["COMPLETED"] = optionalLine("COMPLETED:", Stamp(*e.Completed))
	}
	return byGroup
}

func categoryLines(categories []string) []string {
	escaped := make([]string, len(categories))
	for i, category := range categories {
		escaped[i] = escapeText(category)
	}
	return optionalLine("CATEGORIES:", strings.Join(escaped, ","))
}

// exdates returns the EXDATEs for the excluded due dates in x. Each names the start of its occurrence.
func exdates(e *intake.Todo, x *icalX, start, clock string) (lines []string) {
	for _, line := range x.Lines {
		if days, ok := strings.CutPrefix(line, excludedDays); ok {
			for day := range strings.SplitSeq(days, ",") {
				if at, ok := parseMoment(day); ok && at.date() > e.Date {
					lines = append(lines, optionalLine("EXDATE", icalWhen(e, intake.Moved(at.date(), e.Date, start), clock))...)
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

// addZone writes the VTIMEZONE of a TZID, once.
func (c *Encoder) addZone(tzid string) {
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

// startOf returns the day and time of DTSTART, which is never after DUE. The day is the start date of the to-do, or else
// the due date if an RRULE needs a DTSTART or another program supplied one, or else "". keptClock is the time of day of
// that program's DTSTART, or nil.
func startOf(e *intake.Todo, keptClock *string) (day, clock string) {
	day, clock = e.Start, "00:00"
	if keptClock != nil && *keptClock != "" {
		clock = *keptClock
	}
	if day == "" && (keptClock != nil || e.Repeat != "") {
		day = e.Date
		if keptClock == nil {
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
	if m := momentAt(day, clock, e.TZ); m.isSet {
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

	until, after, hasMoreParts := strings.Cut(until, ";")
	if hasMoreParts {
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
		if len(until) > len(icalTime+"Z") { // the conversion has passed the year 9999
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

// icalXOf parses the iCalendar data in a to-do's X field. Clients can set X freely, so malformed or unsafe values are not
// used. They stay in the JSON of x.rest, with all keys other than the lines and the alarms.
func icalXOf(raw json.RawMessage) (x icalX) {
	var fields map[string]json.RawMessage
	if len(raw) == 0 || json.Unmarshal(raw, &fields) != nil {
		return x
	}

	isUnsafe := func(l string) bool { return !safeToExport(l) }
	if json.Unmarshal(fields[icalField], &x.Lines) != nil || len(x.Lines) == 0 || slices.ContainsFunc(x.Lines, isUnsafe) {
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
	if json.Unmarshal(fields[startField], &x.Start) != nil {
		x.Start = nil
	}
	if x.Start != nil && *x.Start != "" && due.Time(*x.Start) != nil { // it is no time of day
		x.Start = nil
	}

	x.davX = davXOf(fields)
	// rest stays "" if the lines and alarms were all of X. An X of {} is kept as such.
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
	return err == nil && isCleanLine(line) && (!isGeneratedProp(&p) || slices.Contains(davOnly, p.name))
}

// inAlarm reports whether a line is allowed in a VALARM.
func inAlarm(line string) bool {
	p, err := parseProp(line)
	return err == nil && isCleanLine(line) && p.name != "BEGIN" && p.name != "END"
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
