package ical

import (
	"slices"
	"strings"
)

// component is an iCalendar component, such as a VTODO with its VALARMs.
type component struct {
	kind    string
	line    int
	props   []*prop // never changed in place, so copies may share them
	parts   []*component
	size    int      // bytes that were read
	remarks []string // about lines that could not be read
}

// get returns the first property of a name that has a value, or nil.
func (c *component) get(name string) *prop {
	for _, p := range c.props {
		if p.name == name && strings.TrimSpace(p.value) != "" {
			return p
		}
	}
	return nil
}

// upperValue returns the value of a property in upper case, "" if it is missing.
func (c *component) upperValue(name string) string {
	if p := c.get(name); p != nil {
		return strings.ToUpper(strings.TrimSpace(p.value))
	}
	return ""
}

// text returns the value of a property of type TEXT, "" if it is missing.
func (c *component) text(name string) string {
	if p := c.get(name); p != nil {
		return p.text()
	}
	return ""
}

// rawLines returns the lines of the properties of a name.
func (c *component) rawLines(name string) (lines []string) {
	for _, p := range c.props {
		if p.name == name {
			lines = append(lines, p.raw)
		}
	}
	return lines
}

// set replaces the properties of a name with lines.
func (c *component) set(name string, lines ...string) {
	named := func(p *prop) bool { return p.name == name }
	at := slices.IndexFunc(c.props, named)
	if at < 0 {
		at = len(c.props)
	}
	c.props = slices.Insert(slices.DeleteFunc(c.props, named), at, componentOf(lines).props...)
}

// componentOf parses lines as the properties of a component. It skips malformed lines.
func componentOf(lines []string) *component {
	c := &component{}
	for _, line := range lines {
		if p, err := parseProp(line); err == nil {
			c.props = append(c.props, &p)
		}
	}
	return c
}

// lines returns the whole component, without lines that have control characters.
func (c *component) lines() []string {
	lines := []string{"BEGIN:" + c.kind}
	for _, p := range c.props {
		lines = append(lines, p.raw)
	}
	for _, part := range c.parts {
		lines = append(lines, part.lines()...)
	}
	return slices.DeleteFunc(append(lines, "END:"+c.kind), func(line string) bool { return !isCleanLine(line) })
}

// cleanOverride removes control characters from the lines that say which occurrence an override is, and whether it is done.
// Otherwise it would be stored without these lines, and mean something else.
func (c *component) cleanOverride() {
	for _, name := range []string{"UID", "RECURRENCE-ID", "STATUS"} {
		if p := c.get(name); p != nil && !isCleanLine(p.raw) {
			c.set(name, strings.Join(strings.FieldsFunc(p.raw, isControlExceptTab), ""))
		}
	}
}

func (c *component) alarms() []*component {
	return slices.DeleteFunc(slices.Clone(c.parts), func(part *component) bool { return part.kind != "VALARM" })
}

// empty reports whether a component has nothing but a DTSTAMP.
func (c *component) empty() bool {
	return len(c.parts) == 0 && len(c.props) == len(c.rawLines("DTSTAMP"))
}

func (c *component) cancelled() bool { return c.upperValue("STATUS") == "CANCELLED" }

// done reports whether a VTODO is completed or cancelled.
func (c *component) done() bool {
	status := c.upperValue("STATUS")
	if status == "" {
		return c.get("COMPLETED") != nil || c.upperValue("PERCENT-COMPLETE") == "100"
	}
	return status == "COMPLETED" || c.cancelled()
}

// setStatus replaces all properties that describe the progress of a VTODO.
func (c *component) setStatus(status string) {
	c.set("STATUS", "STATUS:"+status)
	c.set("PERCENT-COMPLETE")
	c.set("COMPLETED")
}
