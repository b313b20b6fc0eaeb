package format

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// The keys in x that preserve data for CalDAV clients. See Object.
const (
	asField     = "ical_as"     // by group: the hash, then the lines
	remindField = "ical_remind" // by reminder: the lines of its alarms, without the trigger
	zonesField  = "ical_zones"  // by TZID: the VTIMEZONE of a zone that todod does not know
	otherField  = "ical_other"  // by day: modified occurrences of a repeating to-do
	byField     = "ical_by"     // the PRODID
)

// groups assigns a group to each property that maps to a field. The properties of a group describe the same field.
var groups = map[string]string{"UID": "UID", "SUMMARY": "SUMMARY", "DESCRIPTION": "DESCRIPTION", "X-ALT-DESC": "DESCRIPTION", "DUE": "DUE", "DURATION": "DUE", "DTSTART": "DTSTART",
	"RRULE": "RRULE", "STATUS": "STATUS", "PERCENT-COMPLETE": "STATUS", "COMPLETED": "COMPLETED", "CREATED": "CREATED", "PRIORITY": "PRIORITY", "CATEGORIES": "CATEGORIES", "RELATED-TO": "RELATED-TO"}

// davOnly lists properties that are preserved for CalDAV clients but dropped by an import.
var davOnly = []string{"SEQUENCE"}

// groupOf returns the group of a property, "" for none.
func groupOf(p *prop) string {
	if p.name == "RELATED-TO" && !isGeneratedProp(p) {
		return ""
	}
	return groups[p.name]
}

// davX is the part of x that preserves data for CalDAV clients.
type davX struct {
	As     map[string][]string   `json:"ical_as"`
	Remind map[string][][]string `json:"ical_remind"`
	Zones  map[string][]string   `json:"ical_zones"`
	Other  map[string][]string   `json:"ical_other"`
	By     string                `json:"ical_by"`
}

// davXOf parses these keys of x. Any client can set x, so it drops lines that could end the VTODO or override another field.
func davXOf(fields map[string]json.RawMessage) (x davX) {
	_ = json.Unmarshal(fields[asField], &x.As)
	_ = json.Unmarshal(fields[remindField], &x.Remind)
	_ = json.Unmarshal(fields[zonesField], &x.Zones)
	_ = json.Unmarshal(fields[otherField], &x.Other)
	_ = json.Unmarshal(fields[byField], &x.By)
	maps.DeleteFunc(x.As, func(group string, lines []string) bool {
		return len(lines) == 0 || slices.ContainsFunc(lines[1:], func(line string) bool {
			p, err := parseProp(line)
			return err != nil || !clean(line) || groupOf(&p) != group
		})
	})
	maps.DeleteFunc(x.Remind, func(_ string, alarms [][]string) bool {
		return slices.ContainsFunc(slices.Concat(alarms...), func(line string) bool { return !inAlarm(line) || strings.HasPrefix(strings.ToUpper(line), "TRIGGER") })
	})
	maps.DeleteFunc(x.Zones, func(_ string, lines []string) bool { return !isComponent(lines, "VTIMEZONE") })
	maps.DeleteFunc(x.Other, func(_ string, lines []string) bool { return !isComponent(lines, "VTODO") })
	if !clean(x.By) {
		x.By = ""
	}
	return x
}

// isComponent reports whether lines form exactly one complete component of the given kind.
func isComponent(lines []string, kind string) bool {
	var open []string
	for i, line := range lines {
		p, err := parseProp(line)
		if err != nil || !clean(line) || i > 0 && len(open) == 0 {
			return false
		}
		switch p.name {
		case "BEGIN":
			open = append(open, strings.ToUpper(p.value))
		case "END":
			if len(open) == 0 || open[len(open)-1] != strings.ToUpper(p.value) {
				return false
			}
			open = open[:len(open)-1]
		}
		if i == 0 && (len(open) != 1 || open[0] != kind) {
			return false
		}
	}
	return len(lines) > 0 && len(open) == 0
}

// clientLines returns the CalDAV client's version of lines, which may be empty. Without a current version it returns lines.
func (x *davX) clientLines(group string, lines []string) []string {
	if as := x.As[group]; len(as) > 0 && (as[0] == anyHash || as[0] == hashOf(lines)) {
		return as[1:]
	}
	return lines
}

// anyHash matches all lines. It is used for CREATED, where the client's value always wins.
const anyHash = ""

// hashOf hashes lines that todod writes. The hash is short because many to-dos store several.
func hashOf(lines []string) string { return digest(lines...)[:12] }

// all returns the lines that may name a time zone.
func (x *icalX) all() []string {
	all := x.Lines
	for _, group := range []string{"DUE", "DTSTART"} {
		if as := x.As[group]; len(as) > 0 {
			all = append(slices.Clip(all), as[1:]...)
		}
	}
	for _, day := range slices.Sorted(maps.Keys(x.Other)) {
		all = append(slices.Clip(all), x.Other[day]...)
	}
	return all
}
