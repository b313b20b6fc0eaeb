package ical

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode/utf8"

	"todod/httpapi/internal/intake"
)

const (
	// maxComponents is the maximum nesting depth of components. An alarm in a to-do in a calendar has depth 3.
	maxComponents = 8
	// maxProps limits the lines that are read per to-do of a file.
	maxProps = 2000
	// maxTZID limits the bytes of the name of a time zone.
	maxTZID = 255
	// maxZones limits the time zones that are remembered per file.
	maxZones = 1024
)

type icalDecoder struct {
	r      intake.LineReader
	open   []string // stack of open components
	names  zoneNames
	prodID string // the PRODID

	zones map[string][]string // the VTIMEZONEs by TZID; nil for an import
}

func newICalDecoder(r *intake.Source) *icalDecoder {
	return &icalDecoder{r: intake.LineReader{Source: r}, names: zoneNames{}}
}

const noCalendar = "the file must begin with BEGIN:VCALENDAR"

// next reads a property, and keeps track of the components that are open.
func (d *icalDecoder) next() (prop, error) {
	for {
		text, line, err := d.r.Unfolded()
		if err == io.EOF && len(d.open) > 0 {
			return prop{}, fatalFault(line, "the file ends too early: %.64q is still open", d.open[len(d.open)-1])
		}
		if err == io.EOF && line == 1 { // the file is empty
			return prop{}, fatalFault(1, noCalendar)
		}
		if err != nil {
			return prop{}, err
		}
		if len(bytes.TrimSpace(text)) == 0 {
			continue
		}

		p, err := parseProp(string(text))
		p.line = line
		if len(d.open) == 0 && p.name != "BEGIN" && p.name != "END" {
			return p, fatalFault(line, noCalendar)
		}
		if err != nil {
			return p, fault(line, "%s", err)
		}
		if quoted := p.unquoted(); d.zones == nil && !utf8.Valid(quoted) { // the source has not seen these bytes
			text := d.r.Encoding.Decode(quoted)
			p.converted = string(text)
			return p, d.r.Check(line, bytes.ReplaceAll(text, []byte{'\n'}, nil))
		}
		err = d.nest(&p)
		return p, err
	}
}

// nest opens or closes a component.
func (d *icalDecoder) nest(p *prop) error {
	kind := strings.ToUpper(strings.TrimSpace(p.value))
	switch p.name {
	case "BEGIN":
		p.value = kind
		if len(d.open) == maxComponents {
			return fatalFault(p.line, "components are nested deeper than %d", maxComponents)
		}
		if len(d.open) == 0 && kind != "VCALENDAR" {
			return fatalFault(p.line, noCalendar)
		}
		d.open = append(d.open, kind)
	case "END":
		p.value = kind
		if len(d.open) == 0 || d.open[len(d.open)-1] != kind {
			return fatalFault(p.line, "%.64q ends nothing that is open", "END:"+kind)
		}
		d.open = d.open[:len(d.open)-1]
	}
	return nil
}

// nextTodo reads up to the end of the next VTODO. Any other component but a VTIMEZONE is a fault.
func (d *icalDecoder) nextTodo() (*component, error) {
	for {
		p, err := d.next()
		switch {
		case err != nil: // returned below
		case p.name == "PRODID":
			d.prodID = p.value
		case p.name != "BEGIN" || len(d.open) == 1: // the calendar's own BEGIN, END and properties
		case p.value == "VTODO":
			return d.component(&p)
		case p.value == "VTIMEZONE":
			err = d.timezone()
		default: // skip the component
			if err = d.eachProp(func(*prop) {}, nil); err == nil {
				err = skippedFault(p.line, "the component %.64q is no to-do and was left out", p.value)
			}
		}
		if err != nil {
			return nil, err
		}
	}
}

// eachProp calls visit for every remaining line of the current component. It passes non-fatal errors to onFault, which
// may be nil.
func (d *icalDecoder) eachProp(visit func(p *prop), onFault func(err error)) error {
	for depth := len(d.open); len(d.open) >= depth; {
		p, err := d.next()
		switch {
		case err == nil:
			visit(&p)
		case isFatal(err):
			return err
		case onFault != nil:
			onFault(err)
		}
	}
	return nil
}

// timezone reads a VTIMEZONE to find the IANA name for its TZID. If no name is recognised, it matches the UTC offsets.
func (d *icalDecoder) timezone() error {
	var tzid, name string
	const standard, daylight, missing = 0, 1, -1
	offsets := [2]int{standard: missing, daylight: missing} // in seconds east of UTC
	daylightFrom := time.January
	kind := standard
	lines := []string{"BEGIN:VTIMEZONE"}

	err := d.eachProp(func(p *prop) {
		if d.zones != nil { // only CalDAV keeps the text
			lines = append(lines, p.raw)
		}
		switch p.name {
		case "BEGIN":
			kind = standard
			if p.value == "DAYLIGHT" {
				kind = daylight
			}
		case "TZID":
			if tzid == "" {
				tzid = strings.Clone(p.value)
			}
		case "X-LIC-LOCATION":
			name = strings.Clone(p.value)
		case "DTSTART":
			if at, ok := parseMoment(p.value); ok && kind == daylight {
				daylightFrom = at.wall.Month()
			}
		case "TZOFFSETTO":
			if at, err := time.Parse("-0700", p.value); err == nil {
				_, offsets[kind] = at.Zone()
			}
		}
	}, nil)

	if d.zones != nil && len(lines) <= maxProps {
		d.zones[tzid] = lines
	}
	// Remember no name beyond the limits, or for a TZID that is understood by itself.
	if len(d.names) == maxZones || len(tzid) > maxTZID || intake.ZoneName(tzid) != "" {
		return err
	}

	if offsets[daylight] == missing {
		offsets[daylight] = offsets[standard]
	}
	january, july := offsets[standard], offsets[daylight]
	if daylightFrom > time.July { // southern hemisphere
		january, july = july, january
	}
	name = intake.ZoneName(name)
	if name == "" && january != missing {
		name = intake.ZoneByOffsets(january, july)
	}
	d.names[tzid] = name
	return err
}

// component reads the rest of the component that begin opened, with its nested components. Lines that are malformed or
// beyond the limits are dropped with a remark.
func (d *icalDecoder) component(begin *prop) (*component, error) {
	c := &component{kind: begin.value, line: begin.line}
	remark := func(format string, args ...any) {
		if len(c.remarks) < intake.MaxRemarks {
			c.remarks = append(c.remarks, fmt.Sprintf(format, args...))
		}
	}

	// Only the decoder for CalDAV keeps zones. It does not limit the lines: an oversized upload is refused as a whole.
	isImport := d.zones == nil
	open := []*component{c}
	lineCount := 0
	err := d.eachProp(func(p *prop) {
		innermost := open[len(open)-1]
		lineCount++
		switch {
		case isImport && lineCount == maxProps:
			remark("only the first %d lines were read", maxProps)
		case isImport && lineCount > maxProps:
		case p.name == "BEGIN":
			part := &component{kind: p.value, line: p.line}
			innermost.parts = append(innermost.parts, part)
			open = append(open, part)
			c.size += len(p.raw)
		case p.name == "END":
			open = open[:len(open)-1]
		case c.size+len(p.raw) > 2*intake.MaxRecord:
			remark("%.64s in line %d could not be kept", p.name, p.line)
		default:
			innermost.props = append(innermost.props, p)
			c.size += len(p.raw)
		}
	}, func(err error) { remark("%s", err) })
	return c, err
}

func fault(line int, format string, args ...any) error {
	return &intake.Fault{Line: line, Reason: fmt.Sprintf(format, args...)}
}

// fatalFault returns a fault that stops decoding.
func fatalFault(line int, format string, args ...any) error {
	return &intake.Fault{Line: line, Reason: fmt.Sprintf(format, args...), End: true}
}

// skippedFault returns the notice for a skipped item that is not a to-do.
func skippedFault(line int, format string, args ...any) error {
	return &intake.Fault{Line: line, Reason: fmt.Sprintf(format, args...), Extra: true}
}

// isFatal reports whether err stops decoding.
func isFatal(err error) bool {
	f, ok := err.(*intake.Fault)
	return !ok || f.End
}
