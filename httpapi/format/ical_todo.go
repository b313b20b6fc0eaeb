package format

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo/due"
)

// vtodo is a VTODO that is being read.
type vtodo struct {
	d        *icalDecoder
	e        *Entry
	props    map[string]*prop // single-valued properties, by name
	alarms   [][]*prop
	excluded []*prop    // EXDATEs
	foreign  []string   // lines of other programs
	places   [][]string // location alarms
	size     int        // bytes of preserved lines

	// Used only when reading an Object.
	lines  []string            // the whole VTODO
	groups map[string][]string // lines that map to fields, by group
	rings  []objectAlarm
}

// icalOnce are the properties that an export writes once and an import understands.
var icalOnce = []string{"UID", "CREATED", "LAST-MODIFIED", "COMPLETED", "SUMMARY", "DESCRIPTION", "DTSTART", "DUE", "DURATION", "STATUS", "PRIORITY", "RRULE", "RECURRENCE-ID", "DTSTAMP",
	"SEQUENCE", ownPrefix + "START", ownPrefix + "REPEAT", ownPrefix + "REPEAT-FROM", ownPrefix + "X"}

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

// take records a top-level property of the VTODO.
func (v *vtodo) take(p *prop) {
	if v.d.object != nil && v.keepGroup(p) {
		return
	}
	switch {
	case p.name == "CATEGORIES":
		for _, tag := range p.texts() {
			v.e.addTag(tag)
		}
	case p.name == "EXDATE":
		v.excluded = append(v.excluded, p)
	case !isGeneratedProp(p):
		v.foreign = v.kept(v.foreign, p)
	case strings.TrimSpace(p.value) == "" && p.name != "DESCRIPTION":
	case p.name == "RELATED-TO":
		if v.e.Above == "" {
			v.e.Above = p.text()
		} else {
			v.lost(p, "a to-do has one parent")
		}
	case v.props[p.name] != nil && v.props[p.name].value != p.value:
		v.lost(p, "another line says otherwise")
	default:
		v.props[p.name] = p
	}
}

// keepGroup preserves a line for an Object. It reports whether the line is fully handled.
func (v *vtodo) keepGroup(p *prop) bool {
	if slices.Contains(davOnly, p.name) {
		v.foreign = v.kept(v.foreign, p)
		return true
	}
	group := groupOf(p)
	if group != "" && clean(p.raw) {
		v.groups[group] = append(v.groups[group], p.raw)
	} else if group != "" {
		v.groups[group] = append(v.groups[group], unclean)
	}
	return group != "" && !isGeneratedProp(p)
}

func (v *vtodo) lost(p *prop, why string) {
	v.e.remark("%s %.64q in line %d was left out: %s", p.name, p.value, p.line, why)
}

// kept appends a foreign line to a list of preserved lines, unless it exceeds maxKept or has control characters.
func (v *vtodo) kept(to []string, p *prop) []string {
	if o := v.d.object; o != nil && v.size+len(p.raw) > maxKept {
		o.large = true // refuse the object rather than lose the client's data
	}
	if v.size+len(p.raw) > maxKept || !clean(p.raw) {
		v.e.remark("%.64s in line %d could not be kept", p.name, p.line)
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

// moment returns the value of a property of type DATE or DATE-TIME.
func (v *vtodo) moment(name string) (m moment, ok bool) {
	p := v.props[name]
	if p == nil {
		return m, false
	}
	if m, ok = v.d.when(v.e, p); !ok {
		v.lost(p, "it is no date or time")
	}
	return m, ok
}

// stamp returns the time of an optional property, or the zero time if it is missing or invalid.
func (v *vtodo) stamp(name string) time.Time {
	if p := v.props[name]; p != nil {
		m, _ := parseMoment(p.value)
		return m.wall
	}
	return time.Time{}
}

// finish builds the to-do from the collected properties.
func (v *vtodo) finish() (*Entry, error) {
	e := v.e
	e.UID, e.Title, e.Notes = v.text("UID"), v.text("SUMMARY"), v.text("DESCRIPTION")
	e.Created, e.Updated = v.stamp("CREATED"), v.stamp("LAST-MODIFIED")
	v.status()
	if p := v.props["RECURRENCE-ID"]; p != nil {
		at, ok := v.moment(p.name)
		if ok && v.d.object != nil {
			e.occurrence = &objectOccurrence{at: at, lines: v.lines, groups: v.groups}
			v.fields()
			e.occurrence.alarms = v.rings
			return e, nil
		}
		if !e.Done || !ok {
			return nil, skippedFault(e.Line, "a changed occurrence of a repeated to-do was left out")
		}
		*e = Entry{Line: e.Line, finished: true, excluded: map[string]bool{at.date(): true}}
		e.UID = v.text("UID")
		return e, nil
	}
	v.fields()
	if o := v.d.object; o != nil {
		o.groups, o.alarms = v.groups, v.rings
	}
	return e, nil
}

// fields sets the priority, dates, reminders and x.
func (v *vtodo) fields() {
	e := v.e
	if p := v.props["PRIORITY"]; p != nil {
		n, err := strconv.ParseUint(strings.TrimSpace(p.value), 10, 8)
		if e.Priority = uint8(n); err != nil {
			v.lost(p, "it is no number")
		}
	}
	lead := v.when()
	if start := v.text(ownPrefix + "START"); start != "" {
		e.Start = start
	}
	for _, p := range v.excluded {
		for value := range strings.SplitSeq(p.value, ",") {
			day := *p
			day.value = value
			if m, ok := v.d.when(e, &day); ok {
				e.exclude(m.in(e.TZ).date())
			}
		}
	}
	for _, alarm := range v.alarms {
		n := len(e.Remind)
		v.alarm(alarm, lead)
		if v.d.object != nil {
			v.addObjectAlarm(alarm, e.Remind[n:])
		} else if len(e.Remind) > n {
			v.keepAlarm(alarm, e.Remind[n])
		}
	}
	v.keepLines()
}

// keepAlarm preserves an alarm that has extra properties, such as ACKNOWLEDGED.
func (v *vtodo) keepAlarm(props []*prop, remind string) {
	var lines []string
	more := false
	for _, p := range props {
		switch p.name {
		case "TRIGGER", "BEGIN", "END":
			continue
		case "ACTION", "DESCRIPTION":
		default:
			more = true
		}
		lines = v.kept(lines, p)
	}
	if one, err := due.Reminds([]string{remind}); more && err == nil {
		alarms, _ := v.e.keep[remindField].(map[string][][]string)
		if alarms == nil {
			alarms = map[string][][]string{}
			v.e.keepInX(remindField, alarms)
		}
		alarms[one[0]] = append(alarms[one[0]], lines)
	}
}

// addObjectAlarm records an alarm for an Object, with the corresponding reminder.
func (v *vtodo) addObjectAlarm(props []*prop, remind []string) {
	a := objectAlarm{remind: strings.Join(remind, "")}
	for _, p := range props {
		if clean(p.raw) && p.name != "BEGIN" && p.name != "END" {
			a.lines = append(a.lines, p.raw)
		}
	}
	v.rings = append(v.rings, a)
}

func (v *vtodo) status() {
	e := v.e
	status := strings.ToUpper(strings.TrimSpace(v.text("STATUS")))
	e.Done = status == "COMPLETED" || status == "CANCELLED" || status == "" && (v.props["COMPLETED"] != nil || v.text("PERCENT-COMPLETE") == "100")
	if at := v.stamp("COMPLETED"); e.Done && !at.IsZero() {
		e.Completed = &at
	}
	switch status {
	case "CANCELLED":
		e.remark("the status CANCELLED became done")
	case "IN-PROCESS":
		e.remark("the status IN-PROCESS became open")
	}
}

// when sets the due date, the start and the repeat rule. It returns the time from DTSTART to DUE.
func (v *vtodo) when() (lead time.Duration) {
	e := v.e
	start, starts := v.moment("DTSTART")
	due, isDue := v.moment("DUE")
	if p := v.props["DURATION"]; p != nil && starts && !isDue {
		if length, ok := parseDuration(p.value); ok {
			due, isDue = start, true
			due.wall = start.wall.Add(length)
			due.timed = due.timed || length%(24*time.Hour) != 0
		} else {
			v.lost(p, "it is no duration")
		}
	}
	alone := v.d.own
	if v.d.object != nil {
		alone = v.props["RRULE"] == nil
	}
	if starts && !isDue && alone { // a start date without a due date
		e.Start = start.date()
		return 0
	}
	if !isDue { // some programs write DTSTART instead of DUE
		due = start
	}
	if !starts && !isDue {
		v.repeat()
		return 0
	}
	e.Date, e.Time, e.TZ = due.date(), due.clock(), due.tz
	if due.timed && due.wall.Second() != 0 {
		e.remark("the seconds of the time were left out")
	}
	v.repeat()
	if !starts {
		return 0
	}
	start = start.in(due.tz)
	lead = due.wall.Sub(start.wall)
	switch {
	case start.date() < due.date():
		e.Start = start.date()
		if start.timed && start.clock() != "00:00" {
			e.keepInX(startField, start.clock())
		}
	case lead > 0 || lead == 0 && isDue && !v.d.own && e.Repeat == "": // starts on the due date, so keep only the time
		e.keepInX(startField, start.clock())
	}
	return max(lead, 0)
}

// repeat sets the repeat rule. X-TODOD-REPEAT wins unless another program has changed the RRULE derived from it.
func (v *vtodo) repeat() {
	e := v.e
	if p := v.props["RRULE"]; p != nil {
		e.Repeat, e.RepeatFrom = strings.TrimSpace(p.value), v.text(ownPrefix+"REPEAT-FROM")
	}
	if own := v.text(ownPrefix + "REPEAT"); own != "" {
		as := *e
		as.Repeat = own
		if fitUntil(&as) == e.Repeat {
			e.Repeat = own
		}
	}
}

// alarm converts a VALARM to a reminder. By default a trigger is relative to the start (section 3.8.6.3), whereas a reminder is
// relative to the due time.
func (v *vtodo) alarm(props []*prop, lead time.Duration) {
	var trigger *prop
	var lines []string
	place := false
	for _, p := range props {
		switch {
		case p.name == "ACTION" && strings.EqualFold(p.value, "NONE"): // Apple's marker for no alarm
			return
		case p.name == "TRIGGER":
			trigger = p
		}
		place = place || p.name == "X-APPLE-PROXIMITY"
	}
	if place {
		for _, p := range props {
			lines = v.kept(lines, p)
		}
		v.places = append(v.places, lines)
		v.e.remark("a reminder at a place is kept for other programs: todod does not know where you are")
		return
	}
	if trigger == nil {
		return
	}
	text := strings.TrimSpace(trigger.value)
	if at, ok := parseMoment(text); ok {
		if at.wall.Year() > 1976 { // Apple also uses a date in 1976 for no alarm
			v.e.Remind = append(v.e.Remind, at.wall.Format("2006-01-02T15:04:05Z"))
		}
		return
	}
	before, ok := parseDuration(text)
	if !ok {
		v.lost(trigger, "it is no time")
		return
	}
	if !strings.EqualFold(trigger.params["RELATED"], "END") {
		before -= lead
	}
	v.e.Remind = append(v.e.Remind, formatDuration(before))
}
