package format

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"todod/fsm/todo/due"
)

// A CalDAV client gets back the data that it sent, even if a to-do has no field for it. If the client's lines carry more detail
// than the field, x stores them with a hash of the lines that todod would write for that field:
//
//	"ical_as": {"STATUS": ["4f0c…", "STATUS:IN-PROCESS", "PERCENT-COMPLETE:40"]}
//
// The client's lines are written as long as the hash matches. Once the field changes, its new value is written instead. Lines
// that map to no field are always written. They are stored in "ical", as after an import.

// davPriority maps a priority to the three levels of CalDAV clients: high, medium and low.
func davPriority(p uint8) uint8 { return [...]uint8{0, 1, 5, 9, 9, 9, 9, 9, 9, 9}[min(p, 9)] }

// fromDAV is the inverse of davPriority. It accepts any number.
func fromDAV(p uint8) uint8 { return [...]uint8{0, 1, 1, 1, 1, 2, 3, 3, 3, 3}[min(p, 9)] }

// Object is a to-do as a CalDAV client wrote it: a calendar object resource of RFC 4791.
type Object struct {
	UID  string
	Done bool      // the next occurrence was completed, and the series continues
	At   time.Time // time of that completion; zero if not given

	entry  Entry
	groups map[string][]string // lines that map to fields, by group
	alarms []objectAlarm
	zones  map[string][]string
	names  map[string]string // IANA names of zones, by TZID
	by     string
	large  bool // the client's extra lines exceed maxKept
	moved  bool // the first occurrences were excluded, so the dates in groups are outdated
}

// unclean is the placeholder for a line with control characters. No line of its group is preserved.
const unclean = ""

// dateGroups are the groups that change when a to-do moves to its next date.
var dateGroups = []string{"DUE", "DTSTART", "RRULE"}

// objectOccurrence is a VTODO with a RECURRENCE-ID.
type objectOccurrence struct {
	at     moment
	lines  []string
	groups map[string][]string
	alarms []objectAlarm
}

type objectAlarm struct {
	remind string // the corresponding reminder, or ""
	lines  []string
}

// Errors of ReadObject.
var (
	ErrNoCalendar = errors.New("the body must be an iCalendar object")
	ErrNoTodo     = errors.New("the calendar must have a to-do: todod stores only to-dos")
	ErrTooLarge   = errors.New("the to-do has more properties than todod keeps")
	ErrTwoUIDs    = errors.New("all to-dos of the calendar must have the same UID")
)

// ReadObject parses an object from a CalDAV client. It tolerates unusual values and fails only with one of the errors above.
func ReadObject(text []byte) (*Object, error) {
	o := &Object{groups: map[string][]string{}, zones: map[string][]string{}}
	d := &icalDecoder{r: lineReader{source: newSource(bytes.NewReader(text))}, zones: map[string]string{}, object: o}
	var all []*Entry
	for {
		e, err := d.component()
		if err == io.EOF {
			break
		}
		if f, ok := err.(*Fault); ok && f.Extra {
			return nil, ErrNoTodo
		}
		if err != nil {
			return nil, ErrNoCalendar
		}
		if e != nil {
			all = append(all, e)
		}
	}
	if len(all) == 0 {
		return nil, ErrNoTodo
	}
	if o.large {
		return nil, ErrTooLarge
	}
	if slices.ContainsFunc(all, func(e *Entry) bool { return e.UID != all[0].UID || e.UID == "" }) {
		return nil, ErrTwoUIDs
	}
	o.names = d.zones
	o.take(all)
	return o, nil
}

// take picks the master VTODO of the series and applies the others to it as occurrences.
func (o *Object) take(all []*Entry) {
	main := max(0, slices.IndexFunc(all, func(e *Entry) bool { return e.occurrence == nil }))
	o.entry = *all[main]
	if it := o.entry.occurrence; it != nil { // an occurrence without a master becomes the to-do
		o.groups, o.alarms = it.groups, it.alarms
	}
	e := &o.entry
	other := map[string][]string{}
	for i, one := range all {
		it := one.occurrence
		if i == main || it == nil {
			continue
		}
		day := moved(it.at.in(e.TZ).date(), e.Start, e.Date)
		switch {
		case !one.Done:
			other[day] = it.lines
		case day == e.Date:
			if o.Done = true; one.Completed != nil {
				o.At = *one.Completed
			}
		default: // exclude any other completed occurrence
			e.exclude(it.at.in(e.TZ).date())
		}
	}
	if len(other) > 0 {
		e.keepInX(otherField, other)
	}
	date := e.Date
	e.skipExcluded()
	o.moved = e.Date != date
	o.UID = fitUID(e.UID)
}

// Entry converts the object to a to-do. old is the stored to-do, or nil for a new one. A field keeps its old value if the client
// did not edit its property, even if the property is less precise than the field.
func (o *Object) Entry(old *Entry) *Entry {
	e := o.entry
	e.keep, e.Tags, e.Remind, e.Remarks = maps.Clone(e.keep), slices.Clone(e.Tags), slices.Clone(e.Remind), nil
	e.Priority = fromDAV(e.Priority)
	if len(o.groups["RRULE"]) > 1 { // several rules cannot be expressed as one
		e.Repeat = ""
	}
	e.repair()
	e.X = nil // rebuilt from keep below
	o.keepUnchanged(&e, old)
	as := map[string][]string{}
	for group, lines := range plainLines(&e) {
		if group == "DTSTART" && o.groups[group] == nil && e.Repeat != "" { // other clients need a DTSTART with an RRULE
			continue
		}
		words := o.groups[group]
		if o.moved && slices.Contains(dateGroups, group) || slices.Contains(words, unclean) || slices.Equal(slices.Sorted(slices.Values(lines)), slices.Sorted(slices.Values(words))) {
			continue
		}
		as[group] = append([]string{hashOf(lines)}, words...)
	}
	o.keepCreated(as, old)
	if len(as) > 0 {
		e.keepInX(asField, as)
	}
	o.keepAlarms(&e)
	o.keepZones(&e, as)
	if o.by != "" && clean(o.by) && !strings.Contains(o.by, "//todod//") {
		e.keepInX(byField, o.by)
	}
	rest := map[string]any{}
	if old != nil {
		_ = json.Unmarshal(old.X, &rest)
		for _, ours := range []string{icalField, alarmsField, startField, asField, remindField, zonesField, otherField, byField} {
			delete(rest, ours)
		}
	}
	e.X, _ = object(nil, merged(rest, e.keep))
	return &e
}

// keepCreated preserves the client's CREATED property, unless the client only echoes the value that it received.
func (o *Object) keepCreated(as map[string][]string, old *Entry) {
	const group = "CREATED"
	words := slices.DeleteFunc(slices.Clone(o.groups[group]), func(line string) bool { return line == unclean })
	if old != nil {
		x := icalXOf(old.X)
		if slices.Equal(x.clientLines(group, []string{"CREATED:" + stamp(old.Created)}), words) {
			if kept := x.As[group]; kept != nil {
				as[group] = kept
			}
			return
		}
	}
	as[group] = append([]string{anyHash}, words...)
}

func merged(a, b map[string]any) map[string]any {
	maps.Copy(a, b)
	if len(a) == 0 {
		return nil
	}
	return a
}

// keepUnchanged copies the fields of old to e for each group whose lines are equivalent to those that WriteObject wrote.
func (o *Object) keepUnchanged(e, old *Entry) {
	if old == nil {
		return
	}
	x := icalXOf(old.X)
	for group, lines := range plainLines(old) {
		if o.moved && slices.Contains(dateGroups, group) || !o.equivalent(x.clientLines(group, lines), o.groups[group]) {
			continue
		}
		switch group {
		case "SUMMARY":
			e.Title = old.Title
		case "DESCRIPTION":
			e.Notes = old.Notes
		case "DUE":
			e.Date, e.Time, e.TZ = old.Date, old.Time, old.TZ
		case "DTSTART":
			e.Start = old.Start
			if delete(e.keep, startField); x.Start != nil {
				e.keepInX(startField, *x.Start)
			}
		case "RRULE":
			e.Repeat, e.RepeatFrom = old.Repeat, old.RepeatFrom
		case "STATUS":
			e.Done = old.Done
		case "PRIORITY":
			e.Priority = old.Priority
		case "CATEGORIES":
			e.Tags = old.Tags
		}
	}
}

// plainLines returns the lines that todod generates for the fields of a to-do, by group.
func plainLines(e *Entry) map[string][]string {
	x := icalXOf(e.X)
	if start, ok := e.keep[startField].(string); ok {
		x.Start = &start
	}
	c := icalEncoder{dav: true, plain: map[string][]string{}}
	start, clock := startOf(e, x.Start)
	c.addGroup("UID", with("UID:", escapeText(e.UID)))
	c.fields(e, start, clock)
	return c.plain
}

// equivalent reports whether two sets of lines are equivalent.
func (o *Object) equivalent(a, b []string) bool { return slices.Equal(o.canonical(a), o.canonical(b)) }

// canonical normalises and sorts lines. It drops empty and default values.
func (o *Object) canonical(lines []string) (all []string) {
	for _, line := range lines {
		p, err := parseProp(line)
		if err != nil {
			continue
		}
		value := strings.TrimSpace(p.value)
		switch p.name {
		case "SUMMARY", "DESCRIPTION", "UID", "RELATED-TO":
			value = escapeText(p.text())
		case "PRIORITY", "PERCENT-COMPLETE":
			if value == "0" || value == "100" {
				continue
			}
		case "STATUS":
			if value == "NEEDS-ACTION" {
				continue
			}
		}
		if value == "" {
			continue
		}
		params := []string{}
		for name, v := range p.params {
			switch {
			case name == "VALUE" && v == "DATE-TIME", name == "RELTYPE":
				continue
			case name == "TZID":
				if v = zoneName(v); v == "" {
					v = o.names[p.params[name]]
				}
			}
			params = append(params, ";"+name+"="+v)
		}
		slices.Sort(params)
		all = append(all, p.name+strings.Join(params, "")+":"+value)
	}
	slices.Sort(all)
	return all
}

// keepAlarms preserves the alarms that differ from the default VALARM or that did not become reminders.
func (o *Object) keepAlarms(e *Entry) {
	reminders := map[string][][]string{}
	var others [][]string
	for _, a := range o.alarms {
		one, err := due.Reminds([]string{a.remind})
		if a.remind == "" || err != nil || !slices.Contains(e.Remind, one[0]) {
			others = append(others, a.lines)
			continue
		}
		lines := slices.DeleteFunc(slices.Clone(a.lines), func(line string) bool {
			p, _ := parseProp(line)
			return p.name == "TRIGGER"
		})
		if !slices.Equal(slices.Sorted(slices.Values(lines)), defaultAlarm(e)) || len(reminders[one[0]]) > 0 {
			reminders[one[0]] = append(reminders[one[0]], lines)
		}
	}
	if len(reminders) > 0 {
		e.keepInX(remindField, reminders)
	}
	if len(others) > 0 {
		e.keepInX(alarmsField, others)
	}
}

// keepZones keeps the VTIMEZONEs that the kept lines need and todod does not know.
func (o *Object) keepZones(e *Entry, as map[string][]string) {
	lines, _ := e.keep[icalField].([]string)
	for _, group := range as {
		lines = append(slices.Clip(lines), group[1:]...)
	}
	other, _ := e.keep[otherField].(map[string][]string)
	for _, component := range other {
		lines = append(slices.Clip(lines), component...)
	}
	zones := map[string][]string{}
	for _, line := range lines {
		p, _ := parseProp(line)
		if tzid := p.params["TZID"]; tzid != "" && zoneName(tzid) == "" && o.zones[tzid] != nil {
			zones[tzid] = o.zones[tzid]
		}
	}
	if len(zones) > 0 {
		e.keepInX(zonesField, zones)
	}
}

// WriteObject encodes a to-do for CalDAV clients. The output must be the same in every release, because clients cache it by ETag.
func WriteObject(e *Entry) []byte {
	var buf bytes.Buffer
	x := icalXOf(e.X)
	c := icalEncoder{w: &buf, zones: map[string]bool{}, dav: true}
	by := x.By
	if by == "" {
		by = "-//todod//todod//EN"
	}
	for _, line := range []string{"BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:" + by} {
		c.buf = appendLine(c.buf, line)
	}
	_ = c.Encode(e) // writing to a buffer cannot fail
	for _, day := range slices.Sorted(maps.Keys(x.Other)) {
		if day < e.Date { // the series is past this occurrence
			continue
		}
		for _, line := range x.Other[day] {
			c.buf = appendLine(c.buf, line)
		}
	}
	_ = c.Close()
	return buf.Bytes()
}
