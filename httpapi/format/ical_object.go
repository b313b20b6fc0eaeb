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

// A CalDAV client gets back what it sent, even where a to-do has no field for it. The fields have what todod understands. Where a line
// of the client says more, x has that line beside a hash of the one that todod writes for the fields:
//
//	"ical_as": {"STATUS": ["4f0c…", "STATUS:IN-PROCESS", "PERCENT-COMPLETE:40"]}
//
// The client's lines are written for as long as todod would write the same. Once the field changes elsewhere, its new value is
// written. Lines that no field has a say in are always written: they are in "ical", as after an import.

// davPriority returns a priority as CalDAV clients show it: they know high, medium and low.
func davPriority(p uint8) uint8 { return [...]uint8{0, 1, 5, 9, 9, 9, 9, 9, 9, 9}[min(p, 9)] }

// fromDAV is the reverse, for all numbers that clients send.
func fromDAV(p uint8) uint8 { return [...]uint8{0, 1, 1, 1, 1, 2, 3, 3, 3, 3}[min(p, 9)] }

// Object is a to-do as a CalDAV client wrote it: a calendar object resource of RFC 4791.
type Object struct {
	UID  string
	Done bool      // the next occurrence was done, while the series continues
	At   time.Time // when; zero if the client does not say

	entry  Entry
	groups map[string][]string // the lines for which there are fields
	alarms []objectAlarm
	zones  map[string][]string
	names  map[string]string // IANA names by the TZIDs of those
	by     string
	large  bool // it has more lines of the client than x may keep
	moved  bool // the first occurrences were excluded: the lines name a date that has passed
}

// unclean stands for a line that cannot be written again. The other lines of its group are not kept either.
const unclean = ""

// whenGroups are the groups that change when a to-do moves to its next date.
var whenGroups = []string{"DUE", "DTSTART", "RRULE"}

// objectOccurrence is a VTODO with a RECURRENCE-ID.
type objectOccurrence struct {
	at     moment
	lines  []string
	groups map[string][]string
	alarms []objectAlarm
}

type objectAlarm struct {
	remind string // the reminder that it stands for, "" for none
	lines  []string
}

// Errors of ReadObject.
var (
	ErrNoCalendar = errors.New("the body must be an iCalendar object")
	ErrNoTodo     = errors.New("the calendar must have a to-do: todod keeps to-dos alone")
	ErrTooLarge   = errors.New("the to-do has more properties than todod keeps")
	ErrTwoUIDs    = errors.New("all to-dos of the calendar must have the same UID")
)

// ReadObject reads what a CalDAV client stores. It fails with one of the errors above. Whatever is merely unusual is taken.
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

// take sorts out which of the to-dos is the series. The others are occurrences of it.
func (o *Object) take(all []*Entry) {
	main := max(0, slices.IndexFunc(all, func(e *Entry) bool { return e.occurrence == nil }))
	o.entry = *all[main]
	if it := o.entry.occurrence; it != nil { // an occurrence alone is a to-do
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
		default: // a later one is no occurrence any more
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

// Entry returns the to-do with what the object says. old is the to-do so far, nil if it is new: what the client left as it was shown
// stays as it is, also where it says less than the fields.
func (o *Object) Entry(old *Entry) *Entry {
	e := o.entry
	e.keep, e.Tags, e.Remind, e.Remarks = maps.Clone(e.keep), slices.Clone(e.Tags), slices.Clone(e.Remind), nil
	e.Priority = fromDAV(e.Priority)
	if len(o.groups["RRULE"]) > 1 { // no single rule says the same
		e.Repeat = ""
	}
	e.repair()
	e.X = nil // it is made again from keep
	o.same(&e, old)
	as := map[string][]string{}
	for group, lines := range plainLines(&e) {
		if group == "DTSTART" && o.groups[group] == nil && e.Repeat != "" { // a rule needs one: other clients read it
			continue
		}
		words := o.groups[group]
		if o.moved && slices.Contains(whenGroups, group) || slices.Contains(words, unclean) || slices.Equal(slices.Sorted(slices.Values(lines)), slices.Sorted(slices.Values(words))) {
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
	if o.by != "" && !strings.Contains(o.by, "//todod//") {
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

// keepCreated keeps when the client says that the to-do was created, unless it only repeats what todod says.
func (o *Object) keepCreated(as map[string][]string, old *Entry) {
	const group = "CREATED"
	words := slices.DeleteFunc(slices.Clone(o.groups[group]), func(line string) bool { return line == unclean })
	if old != nil {
		x := icalXOf(old.X)
		if slices.Equal(x.said(group, []string{"CREATED:" + stamp(old.Created)}), words) {
			if kept := x.As[group]; kept != nil {
				as[group] = kept
			}
			return
		}
	}
	as[group] = append([]string{always}, words...)
}

func merged(a, b map[string]any) map[string]any {
	maps.Copy(a, b)
	if len(a) == 0 {
		return nil
	}
	return a
}

// same gives e the fields of old in each group whose lines mean what WriteObject showed.
func (o *Object) same(e, old *Entry) {
	if old == nil {
		return
	}
	x := icalXOf(old.X)
	for group, lines := range plainLines(old) {
		if o.moved && slices.Contains(whenGroups, group) || !o.alike(x.said(group, lines), o.groups[group]) {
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

// plainLines returns what todod writes for the fields of a to-do, by group.
func plainLines(e *Entry) map[string][]string {
	x := icalXOf(e.X)
	if start, ok := e.keep[startField].(string); ok {
		x.Start = &start
	}
	c := icalEncoder{dav: true, plain: map[string][]string{}}
	start, clock := startOf(e, x.Start)
	c.say("UID", with("UID:", escapeText(e.UID)))
	c.fields(e, start, clock)
	return c.plain
}

// alike reports whether lines mean the same.
func (o *Object) alike(a, b []string) bool { return slices.Equal(o.meaning(a), o.meaning(b)) }

// meaning returns lines in one form, without those that say nothing.
func (o *Object) meaning(lines []string) (all []string) {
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

// keepAlarms keeps the alarms that have more than a VALARM of ours, and those that are no reminders.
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
		if !slices.Equal(slices.Sorted(slices.Values(lines)), usualAlarm(e)) || len(reminders[one[0]]) > 0 {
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

// WriteObject returns a to-do as CalDAV clients get it. The same to-do gives the same bytes in every release: clients trust its ETag.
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
	_ = c.Encode(e) // a buffer takes everything
	for _, day := range slices.Sorted(maps.Keys(x.Other)) {
		if day < e.Date { // the series went on
			continue
		}
		for _, line := range x.Other[day] {
			c.buf = appendLine(c.buf, line)
		}
	}
	_ = c.Close()
	return buf.Bytes()
}
