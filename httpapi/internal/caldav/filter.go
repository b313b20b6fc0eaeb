package caldav

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/cases"

	"todod/fsm/todo"
	"todod/httpapi/internal/ical"
	"todod/server/calendar/recur"
)

// Component is a component of an iCalendar object.
type Component struct {
	Name     string
	Props    []ical.Line
	Children []*Component
}

// NewCalendar parses a calendar object that todod wrote. It interprets floating times in zone.
func NewCalendar(text []byte, zone *time.Location) *Component {
	top := &Component{} // a placeholder above the VCALENDAR
	open := []*Component{top}
	for _, line := range ical.Lines(text, zone) {
		current := open[len(open)-1]
		switch line.Name {
		case "BEGIN":
			c := &Component{Name: line.Value}
			current.Children = append(current.Children, c)
			open = append(open, c)
		case "END":
			open = open[:max(1, len(open)-1)] // the placeholder stays open
		default:
			current.Props = append(current.Props, line)
		}
	}
	if len(top.Children) == 0 {
		return top
	}
	return top.Children[0]
}

// Filter is the filter of a calendar-query (RFC 4791, section 9.7).
type Filter struct{ root *Element }

// Unsupported names the precondition that a filter violates.
type Unsupported string

func (u Unsupported) Error() string { return string(u) }

// The preconditions of RFC 4791, section 7.8.
const (
	errFilter      Unsupported = "valid-filter"
	errUnsupported Unsupported = "supported-filter"
	errCollation   Unsupported = "supported-collation"
)

// NewFilter checks a filter element. It fails with an Unsupported.
func NewFilter(filter *Element) (*Filter, error) {
	root := filter.Child(Cal, "comp-filter")
	if root == nil || root.Attribute("name") != "VCALENDAR" {
		return nil, errFilter
	}
	return &Filter{root}, checkFilter(root)
}

// checkFilter validates the CalDAV elements below a filter element, at every depth. It fails with an Unsupported.
func checkFilter(parent *Element) error {
	for _, child := range parent.Children {
		if child.Name.Space != Cal {
			continue
		}
		switch child.Name.Local {
		case "comp-filter", "prop-filter", "param-filter":
			if child.Attribute("name") == "" {
				return errFilter
			}
		case "time-range":
			if _, _, ok := timeRange(child); !ok {
				return errFilter
			}
			if parent.Attribute("name") == "VALARM" { // clients compute alarms themselves
				return errUnsupported
			}
		case "text-match":
			switch child.Attribute("collation") {
			case "", "default", "i;ascii-casemap", "i;octet", "i;unicode-casemap":
			default:
				return errCollation
			}
		}

		if err := checkFilter(child); err != nil {
			return err
		}
	}
	return nil
}

// All reports whether the filter matches every to-do, so that callers can skip Matches.
func (f *Filter) All() bool {
	for _, c := range f.root.Children {
		if !c.Is(Cal, "comp-filter") || c.Attribute("name") != "VTODO" || len(c.Children) > 0 {
			return false
		}
	}
	return true
}

// Matches reports whether the filter matches a calendar.
func (f *Filter) Matches(calendar *Component) bool { return calendar.matches(f.root) }

// matches reports whether a component meets all conditions in a comp-filter. Unknown conditions are ignored.
func (c *Component) matches(filter *Element) bool {
	for _, condition := range filter.Children {
		ok := true
		switch {
		case condition.Is(Cal, "comp-filter"):
			ok = c.hasComponent(condition)
		case condition.Is(Cal, "prop-filter"):
			ok = c.hasProperty(condition)
		case condition.Is(Cal, "time-range"):
			from, to, _ := timeRange(condition)
			ok = c.overlaps(from, to)
		}
		if !ok {
			return false
		}
	}
	return true
}

func (c *Component) hasComponent(filter *Element) bool {
	for _, child := range c.Children {
		if child.Name == strings.ToUpper(filter.Attribute("name")) {
			if filter.Child(Cal, "is-not-defined") != nil {
				return false
			}
			if child.matches(filter) {
				return true
			}
		}
	}
	return filter.Child(Cal, "is-not-defined") != nil
}

func (c *Component) hasProperty(filter *Element) bool {
	for i := range c.Props {
		if p := &c.Props[i]; p.Name == strings.ToUpper(filter.Attribute("name")) {
			if filter.Child(Cal, "is-not-defined") != nil {
				return false
			}
			if propertyMatches(p, filter) {
				return true
			}
		}
	}
	return filter.Child(Cal, "is-not-defined") != nil
}

// propertyMatches reports whether a property meets all conditions in a prop-filter. Unknown conditions are ignored.
func propertyMatches(prop *ical.Line, filter *Element) bool {
	for _, condition := range filter.Children {
		ok := true
		switch {
		case condition.Is(Cal, "text-match"):
			ok = matchText(condition, prop.Value)
		case condition.Is(Cal, "param-filter"):
			ok = matchParam(condition, prop.Params)
		case condition.Is(Cal, "time-range"):
			from, to, _ := timeRange(condition)
			ok = !prop.At.IsZero() && prop.At.Before(to) && !endOf(prop).Before(from)
		}
		if !ok {
			return false
		}
	}
	return true
}

func matchParam(f *Element, params map[string]string) bool {
	value, there := params[strings.ToUpper(f.Attribute("name"))]
	if f.Child(Cal, "is-not-defined") != nil {
		return !there
	}
	text := f.Child(Cal, "text-match")
	return there && (text == nil || matchText(text, value))
}

// matchText evaluates a text-match element (section 9.7.5). The default collation ignores ASCII case.
func matchText(f *Element, value string) bool {
	text := f.Text
	switch f.Attribute("collation") {
	case "i;octet": // bytes are compared as they are
	case "i;unicode-casemap":
		fold := cases.Fold()
		text, value = fold.String(text), fold.String(value)
	default:
		text, value = lowerASCII(text), lowerASCII(value)
	}
	return strings.Contains(value, text) != (f.Attribute("negate-condition") == "yes")
}

func lowerASCII(s string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' {
			r += 'a' - 'A'
		}
		return r
	}, s)
}

// The default bounds of an open-ended time range.
var (
	earliest = time.Date(1, 1, 1, 0, 0, 0, 0, time.UTC)
	latest   = time.Date(10000, 1, 1, 0, 0, 0, 0, time.UTC)
)

// timeRange parses the start and end of a time-range element. Either may be missing.
func timeRange(e *Element) (from, to time.Time, ok bool) {
	from, to = earliest, latest
	for name, at := range map[string]*time.Time{"start": &from, "end": &to} {
		if text := e.Attribute(name); text != "" {
			t, err := time.Parse("20060102T150405Z", text)
			if err != nil {
				return from, to, false
			}
			*at = t
		}
	}
	return from, to, from.Before(to)
}

func endOf(p *ical.Line) time.Time {
	if p.Day {
		return p.At.AddDate(0, 0, 1)
	}
	return p.At
}

// property returns the first property with a name, nil if there is none.
func (c *Component) property(name string) *ical.Line {
	if i := slices.IndexFunc(c.Props, func(p ical.Line) bool { return p.Name == name }); i >= 0 {
		return &c.Props[i]
	}
	return nil
}

// timeProperty returns a property that is a date or a time.
func (c *Component) timeProperty(name string) *ical.Line {
	if p := c.property(name); p != nil && !p.At.IsZero() {
		return p
	}
	return nil
}

// maxOccurrences limits the occurrences compared with a time range. It covers 13 years of a daily repeat.
const maxOccurrences = 5000

// overlaps reports whether any occurrence of a to-do overlaps a time range. It is always true for other components.
func (c *Component) overlaps(from, to time.Time) bool {
	if c.Name != "VTODO" || c.overlapsAt(0, from, to) {
		return true
	}

	rule := c.property("RRULE")
	anchor := cmp.Or(c.timeProperty("DUE"), c.timeProperty("DTSTART"))
	if rule == nil || anchor == nil {
		return false
	}

	entry := todo.Entry{Date: anchor.At.Format(time.DateOnly), More: &todo.More{Repeat: rule.Value}}
	if start := c.timeProperty("DTSTART"); start != nil {
		entry.More.Start = start.At.Format(time.DateOnly)
		entry.More.X = `{"ical_series":{"anchor":"start"}}` // in iCalendar, the rule counts from DTSTART
	}
	series, err := recur.SeriesOf(&entry)
	if err != nil {
		return true // an unsupported rule, such as an hourly one
	}

	firstDay, _ := time.Parse(time.DateOnly, entry.Date)
	compared := 0
	for next := range series.After(entry.Date) {
		day, _ := time.Parse(time.DateOnly, next.Date)
		shift := day.Sub(firstDay)
		compared++
		// An occurrence may start long before it is due, so the search ends only a year after the range.
		if compared > maxOccurrences || anchor.At.Add(shift).After(to.AddDate(1, 0, 0)) {
			return false
		}
		if c.overlapsAt(shift, from, to) {
			return true
		}
	}
	return false
}

// overlapsAt reports whether a to-do, moved later by shift, overlaps a time range. The cases are the rows of the
// table for VTODO in RFC 4791, section 9.9, which chooses a condition by the properties that the to-do has.
func (c *Component) overlapsAt(shift time.Duration, from, to time.Time) bool {
	from, to = from.Add(-shift), to.Add(-shift)
	start := c.timeProperty("DTSTART")
	due := c.timeProperty("DUE")
	completed := c.timeProperty("COMPLETED")
	created := c.timeProperty("CREATED")

	atOrBefore := func(a, b time.Time) bool { return !b.Before(a) } // a <= b
	switch {
	case start != nil && due != nil:
		begin, end := start.At, endOf(due)
		return (from.Before(end) || atOrBefore(from, begin)) && (to.After(begin) || atOrBefore(end, to))
	case start != nil && c.property("DURATION") != nil:
		end := start.At.Add(c.property("DURATION").Length)
		return atOrBefore(from, end) && (to.After(start.At) || atOrBefore(end, to))
	case start != nil:
		return atOrBefore(from, start.At) && to.After(start.At)
	case due != nil:
		return from.Before(endOf(due)) && atOrBefore(due.At, to)
	case completed != nil && created != nil:
		reachesFrom := atOrBefore(from, created.At) || atOrBefore(from, completed.At)
		beginsByTo := atOrBefore(created.At, to) || atOrBefore(completed.At, to)
		return reachesFrom && beginsByTo
	case completed != nil:
		return atOrBefore(from, completed.At) && atOrBefore(completed.At, to)
	case created != nil:
		return to.After(created.At)
	}
	return true
}
