// Package caldav reads and writes the XML of CalDAV (RFC 4791) and WebDAV (RFC 4918), and evaluates CalDAV filters. Package
// httpapi/internal/dav handles the lists and the HTTP requests.
package caldav

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"strings"
)

// The namespaces of properties and elements.
const (
	DAV    = "DAV:"
	Cal    = "urn:ietf:params:xml:ns:caldav"
	Server = "http://calendarserver.org/ns/"
	Apple  = "http://apple.com/ns/ical/"
)

// maxDepth is how deep elements may be nested. A filter has about eight levels.
const maxDepth = 32

// Element is an element of a request.
type Element struct {
	Name     xml.Name
	Attr     []xml.Attr
	Children []*Element
	Text     string // all character data directly in it
}

// errXML is the error for a body that is not XML or exceeds a limit.
var errXML = errors.New("the body must be XML without a DOCTYPE, nested at most 32 deep")

// Parse parses a request body. It returns nil for an empty body. It refuses a DOCTYPE, which rules out custom entities.
func Parse(body []byte) (*Element, error) {
	if len(bytes.TrimSpace(body)) == 0 {
		return nil, nil
	}

	dec := xml.NewDecoder(bytes.NewReader(body))
	var root *Element
	var open []*Element // the elements whose end tags are still to come, the innermost last
	for {
		token, err := dec.Token()
		if err == io.EOF && root != nil && len(open) == 0 {
			return root, nil
		}
		if err != nil {
			return nil, errXML
		}

		switch token := token.(type) {
		case xml.Directive: // such as a DOCTYPE
			return nil, errXML
		case xml.StartElement:
			element := &Element{Name: token.Name, Attr: token.Attr}
			isSecondRoot := len(open) == 0 && root != nil
			switch {
			case len(open) == maxDepth || isSecondRoot:
				return nil, errXML
			case len(open) == 0:
				root = element
			default:
				parent := open[len(open)-1]
				parent.Children = append(parent.Children, element)
			}
			open = append(open, element)
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.CharData:
			if len(open) > 0 {
				open[len(open)-1].Text += string(token)
			}
		}
	}
}

// Is reports whether e is an element of that name. It is false for nil.
func (e *Element) Is(space, local string) bool {
	return e != nil && e.Name == xml.Name{Space: space, Local: local}
}

// Child returns the first child of a name, nil if there is none or e is nil.
func (e *Element) Child(space, local string) *Element {
	for _, c := range e.All() {
		if c.Is(space, local) {
			return c
		}
	}
	return nil
}

// All returns the children of e, which may be nil.
func (e *Element) All() []*Element {
	if e == nil {
		return nil
	}
	return e.Children
}

// Attribute returns the value of an attribute, "" if there is none.
func (e *Element) Attribute(name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// Value returns the text of e without spaces around it, "" for nil.
func (e *Element) Value() string {
	if e == nil {
		return ""
	}
	return strings.TrimSpace(e.Text)
}
