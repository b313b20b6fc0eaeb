package ical

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"todod/fsm/todo"
	"todod/httpapi/internal/intake"
	"todod/server/calendar/recur"
)

// The keys in x that preserve data for CalDAV clients. See Object.
const (
	asField     = "ical_as"     // by group: the hash, then the lines
	remindField = "ical_remind" // by reminder: the lines of its alarms, without the trigger
	zonesField  = "ical_zones"  // by TZID: the VTIMEZONE of a zone that todod does not know
	otherField  = "ical_other"  // by day: modified occurrences of a repeating to-do
	byField     = "ical_by"     // the PRODID

	// Nodes of format 1 ignore these keys.
	triggersField = "ical_triggers" // by reminder: the trigger and the nested components of each alarm; "" for alarmsField
	partsField    = "ical_parts"    // nested components other than alarms
	SeriesField   = "ical_series"   // a recur.Series
)

// objectFields are the keys in x that an object replaces.
var objectFields = []string{
	icalField, alarmsField, startField, asField, remindField, zonesField, otherField, byField, triggersField,
	partsField, SeriesField,
}

// groups assigns a group to each property that maps to a field. The properties of a group describe the same field.
var groups = map[string]string{
	"UID":              "UID",
	"SUMMARY":          "SUMMARY",
	"DESCRIPTION":      "DESCRIPTION",
	"X-ALT-DESC":       "DESCRIPTION",
	"DUE":              "DUE",
	"DURATION":         "DUE",
	"DTSTART":          "DTSTART",
	"RRULE":            "RRULE",
	"STATUS":           "STATUS",
	"PERCENT-COMPLETE": "STATUS",
	"COMPLETED":        "COMPLETED",
	"CREATED":          "CREATED",
	"PRIORITY":         "PRIORITY",
	"CATEGORIES":       "CATEGORIES",
	"RELATED-TO":       "RELATED-TO",
	"EXDATE":           "EXDATE",
	"RECURRENCE-ID":    "RECURRENCE-ID",
}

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

	Triggers map[string][][]string `json:"ical_triggers"`
	Parts    []string              `json:"ical_parts"`
	Series   recur.Series          `json:"ical_series"`
}

// davXOf parses the keys of a to-do's X field that preserve data for CalDAV clients. Any client can set X, so it ignores
// malformed values, and drops lines that could end the VTODO or override another field.
func davXOf(fields map[string]json.RawMessage) (x davX) {
	_ = json.Unmarshal(fields[asField], &x.As)
	_ = json.Unmarshal(fields[remindField], &x.Remind)
	_ = json.Unmarshal(fields[zonesField], &x.Zones)
	_ = json.Unmarshal(fields[otherField], &x.Other)
	_ = json.Unmarshal(fields[byField], &x.By)
	_ = json.Unmarshal(fields[triggersField], &x.Triggers)
	_ = json.Unmarshal(fields[SeriesField], &x.Series)

	if json.Unmarshal(fields[partsField], &x.Parts) != nil || !areComponents(x.Parts) {
		x.Parts = nil
	}

	// Each group has a hash, followed by lines that must belong to that group.
	maps.DeleteFunc(x.As, func(group string, lines []string) bool {
		return len(lines) == 0 || slices.ContainsFunc(lines[1:], func(line string) bool {
			p, err := parseProp(line)
			return err != nil || !isCleanLine(line) || groupOf(&p) != group
		})
	})
	maps.DeleteFunc(x.Remind, func(_ string, alarms [][]string) bool {
		return slices.ContainsFunc(slices.Concat(alarms...), func(line string) bool {
			return !inAlarm(line) || strings.HasPrefix(strings.ToUpper(line), "TRIGGER")
		})
	})
	maps.DeleteFunc(x.Zones, func(_ string, lines []string) bool { return !isComponent(lines, "VTIMEZONE") })
	maps.DeleteFunc(x.Other, func(_ string, lines []string) bool { return !isComponent(lines, "VTODO") })
	if !isCleanLine(x.By) {
		x.By = ""
	}
	return x
}

// isComponent reports whether lines form exactly one complete component of the given kind.
func isComponent(lines []string, kind string) bool {
	var open []string
	for i, line := range lines {
		p, err := parseProp(line)
		afterEnd := i > 0 && len(open) == 0
		if err != nil || !isCleanLine(line) || afterEnd {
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

// areComponents reports whether lines form complete components, with no property between them.
func areComponents(lines []string) bool {
	depth, from := 0, 0
	for i, p := range componentOf(lines).props {
		depth += nestingStep(p)
		if depth == 0 {
			if !isComponent(lines[from:i+1], strings.ToUpper(p.value)) {
				return false
			}
			from = i + 1
		}
	}
	return from == len(lines)
}

// nestingStep returns 1 for a line that opens a component, and -1 for one that closes it.
func nestingStep(p *prop) int {
	switch p.name {
	case "BEGIN":
		return 1
	case "END":
		return -1
	}
	return 0
}

// linesToWrite returns the content lines of a to-do by property group. plain has those that todod generates. x.As has
// the client's own, each group after a hash of the generated lines. The client's win as long as that hash matches.
func (x *davX) linesToWrite(e *intake.Todo, plain map[string][]string) map[string][]string {
	if len(x.As) == 0 {
		return plain
	}
	fieldChanged := func(group string) bool { return x.As[group] != nil && x.As[group][0] != hashOf(plain[group]) }

	result := map[string][]string{}
	for group, lines := range plain {
		result[group] = x.clientLines(group, lines)
	}

	if fieldChanged("DUE") || fieldChanged("DTSTART") { // the two must have one type, and a DURATION refers to the start
		result["DUE"], result["DTSTART"] = plain["DUE"], plain["DTSTART"]
		if e.Date == "" {
			result["RRULE"], result["EXDATE"] = nil, nil
		} else if len(result["RRULE"]) > 0 && len(result["DTSTART"]) == 0 { // an RRULE needs a DTSTART
			result["DTSTART"] = []string{"DTSTART" + icalWhen(e, e.Date, e.Time)}
		}
	}
	if fieldChanged("CATEGORIES") {
		categories := categoriesOf(componentOf(x.As["CATEGORIES"][1:]))
		result["CATEGORIES"] = categoryLines(withTags(categories, e.Tags))
	}
	if fieldChanged("DESCRIPTION") {
		// The client's text may be longer than the notes can be.
		description := componentOf(x.As["DESCRIPTION"][1:]).text("DESCRIPTION")
		result["DESCRIPTION"] = optionalLine("DESCRIPTION:", escapeText(withTail(description, e.Notes)))
	}
	return result
}

func categoriesOf(c *component) (all []string) {
	for _, p := range c.props {
		if p.name == "CATEGORIES" {
			all = append(all, p.texts()...)
		}
	}
	return all
}

// withTags returns a client's categories, updated to the new tags of the to-do. A category keeps its spelling, and is
// dropped only if its tag was removed. Tags without a category are appended.
func withTags(categories, tags []string) (result []string) {
	tagsOf := func(categories ...string) []string {
		var e intake.Todo
		for _, category := range categories {
			e.AddTag(category)
		}
		e.RepairTags()
		return e.Tags
	}
	oldTags := tagsOf(categories...)
	covered := map[string]bool{}
	for _, category := range categories {
		// Find the tag that stands for the category. It is "" if the category gives no valid tag.
		tag := category
		if !slices.Contains(tags, tag) {
			tag = strings.Join(tagsOf(category), "")
		}
		// A category that never became a tag cannot have been removed by the user.
		removed := !slices.Contains(tags, tag) && slices.Contains(oldTags, tag)
		if category != "" && !removed {
			result = append(result, category)
			covered[tag] = true
		}
	}
	return append(result, slices.DeleteFunc(slices.Clone(tags), func(tag string) bool { return covered[tag] })...)
}

// withTail returns edited notes, followed by the end of a client's description that did not fit into them. Notes that neither
// begin nor end as before are a new text, and get no tail.
func withTail(description, notes string) string {
	const edge = 64
	if len(description) <= todo.MaxNotes {
		return notes
	}
	shown := strings.ToValidUTF8(description[:todo.MaxNotes], "")
	if strings.Contains(notes, shown[len(shown)-edge:]) || strings.HasPrefix(notes, shown[:edge]) && len(notes) > len(shown)/2 {
		return notes + description[len(shown):]
	}
	return notes
}

// clientLines returns the CalDAV client's version of lines, which may be empty. Without a current version it returns lines.
func (x *davX) clientLines(group string, lines []string) []string {
	if as := x.As[group]; len(as) > 0 && (as[0] == anyHash || as[0] == hashOf(lines)) {
		return as[1:]
	}
	return lines
}

// anyHash matches all lines. It is used for times that only the client knows, such as CREATED.
const anyHash = ""

// hashOf hashes lines that todod writes. The hash is short because many to-dos store several.
func hashOf(lines []string) string { return intake.Digest(lines...)[:12] }

// zonedLines returns the lines that may name a time zone.
func (x *icalX) zonedLines() []string {
	all := x.Lines
	for _, group := range []string{"DUE", "DTSTART", "EXDATE", "RECURRENCE-ID", "COMPLETED"} {
		if as := x.As[group]; len(as) > 0 {
			all = append(slices.Clip(all), as[1:]...)
		}
	}
	for _, day := range slices.Sorted(maps.Keys(x.Other)) {
		all = append(slices.Clip(all), x.Other[day]...)
	}
	return all
}
