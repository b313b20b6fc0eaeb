package ical

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/httpapi/internal/intake"
	"todod/server/calendar/due"
	"todod/server/calendar/recur"
)

// vtodo is a to-do that is being read from its VTODOs.
type vtodo struct {
	*todoSet
	todo    *intake.Todo
	series  recur.Series
	props   map[string]*prop    // single-valued properties, by name
	groups  map[string][]string // lines that map to fields, by group
	foreign []string            // lines of other programs
	size    int                 // bytes of preserved lines
	storedX icalX               // of the stored to-do
}

// read converts the VTODOs to a to-do. It is the only way from iCalendar to the fields. isFixed reports whether a
// reminder must stay an instant even if it equals the due time.
func (s *todoSet) read(clock due.Clock, isFixed func(instant string) bool) *vtodo {
	e := &intake.Todo{Line: s.master.line}
	v := &vtodo{todoSet: s, todo: e, props: map[string]*prop{}, groups: map[string][]string{}}
	for _, text := range s.master.remarks {
		e.Remark("%s", text)
	}

	for _, p := range s.master.props {
		v.readProp(p)
	}

	if len(v.foreign) > 0 {
		e.KeepInX(icalField, v.foreign)
	}
	parts := slices.DeleteFunc(slices.Clone(s.master.parts), func(c *component) bool { return c.kind == "VALARM" })
	if lines := v.appendKeptParts(nil, parts); len(lines) > 0 {
		e.KeepInX(partsField, lines)
	}

	e.UID, e.Title, e.Notes = v.text("UID"), v.text("SUMMARY"), v.text("DESCRIPTION")
	e.Created, e.Updated = s.stamp(v.props["CREATED"]), s.stamp(v.props["LAST-MODIFIED"])
	v.readStatus()
	if p := v.props["PRIORITY"]; p != nil {
		n, err := strconv.ParseUint(strings.TrimSpace(p.value), 10, 8)
		e.Priority = uint8(n)
		if err != nil {
			v.remarkDropped(p, "it is no number")
		}
	}

	v.checkDates()
	v.readSchedule()
	if len(s.overrides) > 0 || s.master.get("EXDATE") != nil {
		s.keepOccurrences(e, &v.series)
	}
	if len(s.master.parts) > 0 {
		v.readAlarms(s.alarmReader(clock, isFixed), &v.series)
	}
	return v
}

// icalOnce are the properties that an export writes once and an import understands.
var icalOnce = []string{
	"UID", "CREATED", "LAST-MODIFIED", "COMPLETED", "SUMMARY", "DESCRIPTION", "DTSTART", "DUE", "DURATION",
	"STATUS", "PRIORITY", "RRULE", "RECURRENCE-ID", "DTSTAMP",
	"SEQUENCE", ownPrefix + "START", ownPrefix + "REPEAT", ownPrefix + "REPEAT-FROM", ownPrefix + "X",
}

// isGeneratedProp reports whether todod generates a property itself. Other properties are preserved verbatim.
func isGeneratedProp(p *prop) bool {
	switch p.name {
	case "BEGIN", "END", "CATEGORIES":
		return true
	case "EXDATE": // excluded dates are stored in x
		return p.params["VALUE"] != "DATE"
	case "RELATED-TO": // not children and siblings
		kind := strings.ToUpper(p.params["RELTYPE"])
		return kind == "" || kind == "PARENT"
	case "PERCENT-COMPLETE": // 0 and 100 only repeat the status
		return p.value == "0" || p.value == "100"
	}
	return slices.Contains(icalOnce, p.name)
}

// readProp records a top-level property of the VTODO.
func (v *vtodo) readProp(p *prop) {
	// keepGroup saves the raw line for CalDAV clients. It returns true if nothing else is to be read from the line.
	if v.keepGroup(p) {
		return
	}
	switch {
	case p.name == "CATEGORIES":
		for _, tag := range p.texts() {
			v.todo.AddTag(tag)
		}
	// The exclusions of a series are read later, with its overrides.
	case p.name == "EXDATE":
		if v.master.get("RRULE") == nil {
			v.remarkDropped(p, "the to-do has no rule")
		}
	// A property that todod does not write itself, such as LOCATION, is preserved for other programs.
	case !isGeneratedProp(p):
		v.foreign = v.appendKept(v.foreign, p)
	case strings.TrimSpace(p.value) == "" && p.name != "DESCRIPTION": // an empty value counts as missing
	case p.name == "RELATED-TO":
		if v.todo.Above == "" {
			v.todo.Above = p.text()
		} else {
			v.remarkDropped(p, "a to-do has one parent")
		}
	case v.props[p.name] != nil && v.props[p.name].value != p.value:
		v.remarkDropped(p, "another line says otherwise")
	default:
		v.props[p.name] = p
	}
}

// keepGroup preserves a line for an Object. It reports whether the line is fully handled.
func (v *vtodo) keepGroup(p *prop) bool {
	if v.fromCalDAV && slices.Contains(davOnly, p.name) {
		v.foreign = v.appendKept(v.foreign, p)
		return true
	}
	group := groupOf(p)
	if group != "" && isCleanLine(p.raw) {
		v.groups[group] = append(v.groups[group], p.raw)
	} else if group != "" {
		v.groups[group] = append(v.groups[group], unclean)
	}
	return v.fromCalDAV && group != "" && !isGeneratedProp(p)
}

func (v *vtodo) remarkDropped(p *prop, why string) {
	v.todo.Remark("%s %.64q in line %d was left out: %s", p.name, p.value, p.line, why)
}

// appendKept appends a foreign line to a list of preserved lines, unless it has control characters or an import exceeds intake.MaxKept.
func (v *vtodo) appendKept(to []string, p *prop) []string {
	if !v.fromCalDAV && v.size+len(p.raw) > intake.MaxKept || !isCleanLine(p.raw) {
		v.todo.Remark("%.64s in line %d could not be kept", p.name, p.line)
		return to
	}
	v.size += len(p.raw)
	return append(to, p.raw)
}

func (v *vtodo) text(name string) string {
	if p := v.props[name]; p != nil {
		return p.text()
	}
	return ""
}

// appendKeptParts is appendKept for whole components.
func (v *vtodo) appendKeptParts(to []string, parts []*component) []string {
	for _, part := range parts {
		lines := part.lines()
		if v.appendKept(nil, &prop{name: part.kind, line: part.line, raw: part.kind + strings.Join(lines, "")}) != nil {
			to = append(to, lines...)
		}
	}
	return to
}

// stamp returns the instant of an optional property, or the zero time if it is missing or invalid.
func (z zoneNames) stamp(p *prop) time.Time {
	if m := z.moment(p); m.isSet {
		return m.instant(time.UTC)
	}
	return time.Time{}
}

func (v *vtodo) readStatus() {
	e := v.todo
	e.Done = v.master.done()
	if at := v.stamp(v.props["COMPLETED"]); e.Done && !at.IsZero() {
		e.Completed = &at
	}
	switch v.master.upperValue("STATUS") {
	case "CANCELLED":
		e.Remark("the status CANCELLED became done")
	case "IN-PROCESS":
		e.Remark("the status IN-PROCESS became open")
	}
}

// checkDates adds remarks about dates that cannot be read whole.
func (v *vtodo) checkDates() {
	for _, name := range []string{"DTSTART", "DUE"} {
		p := v.props[name]
		switch m := v.moment(p); {
		case p == nil:
		case !m.isSet:
			v.remarkDropped(p, "it is no date or time")
		case m.hasTime && m.tz == "" && p.params["TZID"] != "":
			v.todo.Remark("the time zone %.64q is not known: the time was kept without it", p.params["TZID"])
		}
	}
	if p := v.props["DURATION"]; p != nil {
		if _, ok := parseLength(p.value); !ok {
			v.remarkDropped(p, "it is no duration")
		} else if v.props["DTSTART"] == nil || v.props["DUE"] != nil {
			v.remarkDropped(p, "it needs a DTSTART without a DUE")
		}
	}
}

// readSchedule sets the due date, the start and the repeat rule. The dates are those of the current occurrence.
func (v *vtodo) readSchedule() {
	e := v.todo
	_, current := v.currentOccurrence()
	dates := current.dates()
	e.Date, e.Time, e.TZ, e.Start = dates.Date, dates.Time, dates.TZ, cmp.Or(v.text(ownPrefix+"START"), dates.Start)
	if current.due.wall.Second() != 0 {
		e.Remark("the seconds of the time were left out")
	}

	// A CalDAV client's rule that todod cannot follow gives no repeat. In an import, RepairRepeat reports such a rule.
	if p := v.props["RRULE"]; p != nil && (!v.fromCalDAV || v.rule() != "") {
		e.Repeat, e.RepeatFrom = withoutEndlessCount(p.value), v.text(ownPrefix+"REPEAT-FROM")
		e.RepairRepeat()
		// StartShift is the days by which the start's own zone changes its date. Anchor says whether the rule counts from
		// the start or from the due date, which matters only if they are different days.
		v.series.StartShift = v.startShift()
		if v.masterSpan().dates().Start != "" {
			v.series.Anchor = v.todoSet.series().Anchor
		}
	}

	// A to-do has no field for the time of its start, so X keeps it.
	switch start := current.start.in(dates.TZ); {
	case !start.isSet || !current.due.isSet:
	case dates.Start != "":
		if start.hasTime && start.clock() != "00:00" {
			e.KeepInX(startField, start.clock())
		}
	case start.wall.Before(current.due.wall): // it starts earlier on the due date
		e.KeepInX(startField, start.clock())
	case start.wall.Equal(current.due.wall) && v.span(v.master).due.isSet && !v.isOwnExport && v.props["RRULE"] == nil:
		e.KeepInX(startField, start.clock()) // another program wrote a DTSTART that no rule needs
	}
}

// evenRule matches the rules that give the same dates, whether they apply to the start or to the due date.
var evenRule = regexp.MustCompile(`^(FREQ=(DAILY|WEEKLY)(;(INTERVAL|COUNT)=[0-9]+)*)?$`)

// keepSeries stores the series in x, if it says anything.
func (v *vtodo) keepSeries() {
	s := v.series
	if v.todo.Start+s.Regular.Start == "" || evenRule.MatchString(v.todo.Repeat) {
		s.Anchor = ""
	}
	if s.Anchor != "" || s.StartShift != 0 || len(s.Moved)+len(s.Triggers) > 0 {
		v.todo.KeepInX(SeriesField, s)
	}
}
