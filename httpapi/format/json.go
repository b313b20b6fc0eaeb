package format

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// Todod's own JSON holds every field of a to-do. A file is a single object with one line per to-do:
//
//	{"format":"todod","version":1,"list":"bob","rev":42,"entries":[
//	{"list":"bob","id":1,"title":"Dentist",...},
//	{"list":"bob","id":2,...}
//	]}
//
// A bare array of to-dos is also accepted, for handwritten files.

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
}

type jsonEncoder struct {
	w   io.Writer
	any bool
}

func newJSONEncoder(w io.Writer, h Head) (Encoder, error) {
	head, err := marshal(jsonHead{jsonName, jsonVersion, h.List, h.Rev})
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

func decodeJSON(r *source, _ Options, take yieldFunc) error { return decodeValues(r, take, jsonEntry) }

// decodeValues reads a bare array, or the array in a todod document. read converts each element to a to-do.
func decodeValues(r *source, take yieldFunc, read func(raw []byte) (*Entry, error)) error {
	j := &jsonReader{source: r, line: 1}
	c, err := j.space()
	switch {
	case err != nil:
	case c == '[':
		err = j.entries(take, read)
	case c == '{':
		err = j.document(take, read)
	default:
		err = fatalFault(j.line, "the file must be JSON: an object with entries, or an array of them")
	}
	if err != nil {
		return err
	}
	if c, err = j.space(); err == nil {
		return fatalFault(j.line, "must be JSON: %q does not belong after the end", c)
	}
	if _, isFault := err.(*Fault); isFault {
		return io.EOF
	}
	return err
}

// document reads an object with the to-dos in its field entries.
func (j *jsonReader) document(take yieldFunc, read func(raw []byte) (*Entry, error)) error {
	found := false
	for more := true; more; {
		name, err := j.name()
		switch {
		case err != nil:
		case name == "entries" && !found:
			found = true
			if err = j.expect('['); err == nil {
				err = j.entries(take, read)
			}
		default:
			err = j.field(name)
		}
		if err != nil {
			return err
		}
		if more, err = j.comma('}'); err != nil {
			return err
		}
	}
	if !found {
		return fatalFault(j.line, "the file has no to-dos: they belong into an array named entries")
	}
	return nil
}

// entries reads the elements of an array whose opening bracket has been consumed.
func (j *jsonReader) entries(take yieldFunc, read func(raw []byte) (*Entry, error)) error {
	c, err := j.space()
	if err != nil || c == ']' {
		return err
	}
	if err := j.UnreadByte(); err != nil {
		return err
	}
	for more := true; more; {
		line, raw, err := j.value(maxRecord)
		if err != nil && isFatal(err) {
			return err
		}
		var e *Entry
		if err == nil {
			if e, err = read(raw); err == nil {
				e.Line = line
			} else {
				err.(*Fault).Line = line
			}
		}
		if !take(e, err) {
			return io.EOF
		}
		if more, err = j.comma(']'); err != nil {
			return err
		}
	}
	return nil
}

// field reads a top-level value other than entries. It checks only the version.
func (j *jsonReader) field(name string) error {
	line, raw, err := j.value(maxRecord)
	if err == nil && name == "version" && string(raw) != "1" {
		return fatalFault(line, "version %.20q of the format is not known to this program, which reads version %d", raw, jsonVersion)
	}
	return fatal(err)
}

// fatal marks a *Fault as one that stops decoding.
func fatal(err error) error {
	if f, ok := err.(*Fault); ok {
		f.End = true
	}
	return err
}

// comma reads a comma or the closing bracket.
func (j *jsonReader) comma(closing byte) (more bool, err error) {
	c, err := j.space()
	if err == nil && c != ',' && c != closing {
		err = fatalFault(j.line, "must be JSON: %q stands where ',' belongs", c)
	}
	return c == ',', err
}

// jsonEntry parses a to-do. It drops unknown and mistyped fields with a remark.
func jsonEntry(raw []byte) (*Entry, error) {
	e := &Entry{}
	odd, err := readFields(raw, &e.Entry)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(odd)) {
		e.lost(name, string(odd[name]), nil)
	}
	return e, nil
}

// readFields decodes a JSON object into a struct, field by field. It returns the unknown and mistyped fields.
func readFields(raw []byte, to any) (odd map[string]json.RawMessage, err error) {
	if json.Unmarshal(raw, &odd) != nil || odd == nil {
		return nil, fault(0, "a to-do must be a JSON object")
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
