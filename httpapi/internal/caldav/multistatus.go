package caldav

import (
	"encoding/xml"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// Prop is a property. Its value is XML that uses the namespace prefixes that AppendBegin declares.
type Prop struct {
	Name  xml.Name
	Value string
}

// prefixes maps namespaces to the prefixes that every response declares.
var prefixes = map[string]string{DAV: "D", Cal: "C", Server: "CS", Apple: "A"}

const head = `<?xml version="1.0" encoding="utf-8"?>` + "\n"

const declared = ` xmlns:D="` + DAV + `" xmlns:C="` + Cal + `" xmlns:CS="` + Server + `" xmlns:A="` + Apple + `"`

// AppendBegin begins a multistatus answer (RFC 4918, section 13). AppendEnd ends it.
func AppendBegin(b []byte) []byte { return append(b, head+"<D:multistatus"+declared+">"...) }

// AppendEnd ends a multistatus answer.
func AppendEnd(b []byte) []byte { return append(b, "</D:multistatus>\n"...) }

// AppendToken appends the sync token of a sync-collection report.
func AppendToken(b []byte, token string) []byte {
	return append(b, "<D:sync-token>"+Escape(token)+"</D:sync-token>"...)
}

// AppendResponse appends the response element for a resource, with the properties found and not found.
func AppendResponse(b []byte, href string, found []Prop, missing []xml.Name) []byte {
	b = append(b, "<D:response><D:href>"...)
	b = append(b, Escape(href)...)
	b = append(b, "</D:href>"...)
	if len(found) > 0 || len(missing) == 0 { // a response needs at least one propstat
		b = appendPropstat(b, found, http.StatusOK)
	}
	if len(missing) > 0 {
		props := make([]Prop, len(missing))
		for i, name := range missing {
			props[i].Name = name
		}
		b = appendPropstat(b, props, http.StatusNotFound)
	}
	return append(b, "</D:response>"...)
}

// AppendStatus appends a resource that has a status instead of properties.
func AppendStatus(b []byte, href string, status int) []byte {
	b = append(b, "<D:response><D:href>"+Escape(href)+"</D:href>"...)
	return append(appendStatus(b, status), "</D:response>"...)
}

// AppendChanged appends the result of a PROPPATCH: the status of each property.
func AppendChanged(b []byte, href string, names []xml.Name, status func(xml.Name) int) []byte {
	b = append(b, "<D:response><D:href>"+Escape(href)+"</D:href>"...)
	for _, name := range names {
		b = appendPropstat(b, []Prop{{Name: name}}, status(name))
	}
	return append(b, "</D:response>"...)
}

func appendPropstat(b []byte, props []Prop, status int) []byte {
	b = append(b, "<D:propstat><D:prop>"...)
	for i := range props {
		b = appendProp(b, &props[i])
	}
	b = append(b, "</D:prop>"...)
	return append(appendStatus(b, status), "</D:propstat>"...)
}

func appendStatus(b []byte, status int) []byte {
	return append(b, "<D:status>HTTP/1.1 "+strconv.Itoa(status)+" "+http.StatusText(status)+"</D:status>"...)
}

// appendProp appends a property as an element, such as <D:displayname>Home</D:displayname>. A namespace without a
// standing prefix is declared on the element as X.
func appendProp(b []byte, p *Prop) []byte {
	tag := p.Name.Local
	xmlns := ""
	switch prefix, known := prefixes[p.Name.Space]; {
	case known:
		tag = prefix + ":" + tag
	case p.Name.Space != "":
		tag = "X:" + tag
		xmlns = ` xmlns:X="` + Escape(p.Name.Space) + `"`
	}
	b = append(append(append(b, '<'), tag...), xmlns...)
	if p.Value == "" {
		return append(b, "/>"...)
	}
	b = append(append(b, '>'), p.Value...)
	return append(append(append(b, "</"...), tag...), '>')
}

// AppendError appends an error body that names a failed precondition (RFC 4918, section 16). inner is XML.
func AppendError(b []byte, condition xml.Name, inner string) []byte {
	b = append(b, head+"<D:error"+declared+">"...)
	return append(appendProp(b, &Prop{condition, inner}), "</D:error>\n"...)
}

// Href returns an href element.
func Href(path string) string { return "<D:href>" + Escape(path) + "</D:href>" }

var escaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;", "\r", "&#xD;")

// Escape returns text as character data. Characters that XML cannot have are left out.
func Escape(text string) string {
	if strings.ContainsFunc(text, notXML) {
		text = strings.Map(func(r rune) rune {
			if notXML(r) {
				return -1
			}
			return r
		}, text)
	}
	return escaper.Replace(text)
}

func notXML(r rune) bool {
	return r < ' ' && r != '\t' && r != '\n' && r != '\r' || r == 0xfffe || r == 0xffff || r == 0xfffd
}

// Segment escapes a path segment. It also escapes @, which some clients reject.
func Segment(name string) string { return strings.ReplaceAll(url.PathEscape(name), "@", "%40") }
