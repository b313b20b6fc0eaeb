package format

import (
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"strings"
)

// Todod's own JSON holds every field of a to-do. A file is a single object with one line per to-do:
//
//	{"format":"todod","version":1,"list":"bob","rev":42,"entries":[
//	{"list":"bob","id":1,"title":"Dentist",...},
//	{"list":"bob","id":2,...}
//	]}
//
// An export of all lists has such objects in an array named lists. Each has the properties of its list.

const (
	jsonName    = "todod"
	jsonVersion = 1
)

// jsonHead holds the fields that precede the to-dos.
type jsonHead struct {
	Format  string `json:"format"`
	Version int    `json:"version"`
	List    string `json:"list"`
	Rev     uint64 `json:"rev"`

	Title    string `json:"title,omitempty"`
	Colour   string `json:"colour,omitempty"`
	Archived bool   `json:"archived,omitempty"`
	Sort     string `json:"sort,omitempty"`
	TZ       string `json:"tz,omitempty"`

	Sections []string `json:"sections,omitempty"`
	View     string   `json:"view,omitempty"`
}

type jsonEncoder struct {
	w   io.Writer
	any bool
}

func newJSONEncoder(w io.Writer, h Head) (Encoder, error) {
	p := h.Properties
	head, err := marshal(jsonHead{jsonName, jsonVersion, h.List, h.Rev, p.Title, p.Colour, p.Archived, p.Sort, p.TZ, p.SectionNames(), p.View})
	if err == nil {
		_, err = fmt.Fprintf(w, `%s,"entries":[`, head[:len(head)-1])
	}
	return &jsonEncoder{w: w}, err
}

func (j *jsonEncoder) Encode(e *Entry) error { return j.write(&e.Entry) }

// write writes an array element on a new line.
func (j *jsonEncoder) write(v any) error {
	raw, err := marshal(v)
	if err != nil {
		return err
	}
	before := ",\n"
	if !j.any {
		before = "\n"
	}
	j.any = true
	_, err = j.w.Write(append([]byte(before), raw...))
	return err
}

func (j *jsonEncoder) Close() error {
	_, err := io.WriteString(j.w, "\n]}\n")
	return err
}

// readFields decodes a JSON object into a struct, field by field. It returns the unknown and mistyped fields.
func readFields(raw []byte, to any) (odd map[string]json.RawMessage, err error) {
	if json.Unmarshal(raw, &odd) != nil || odd == nil {
		return nil, checkObject(raw)
	}
	v := reflect.ValueOf(to).Elem()
	for _, field := range reflect.VisibleFields(v.Type()) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		value, given := odd[name]
		if !given || name == "" {
			continue
		}
		at := v.FieldByIndex(field.Index)
		switch {
		case json.Unmarshal(value, at.Addr().Interface()) == nil:
		case at.Kind() == reflect.String && value[0] != '{' && value[0] != '[': // accept a number or boolean as text
			at.SetString(string(value))
		default:
			at.SetZero()
			continue
		}
		delete(odd, name)
	}
	return odd, nil
}
