package format

import (
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/intake"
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

// jsonHead holds the first fields of a list. Its properties and its to-dos follow.
type jsonHead struct {
	Format  string `json:"format"`
	Version int    `json:"version"`
	List    string `json:"list"`
	Rev     uint64 `json:"rev"`
}

type jsonEncoder struct {
	w            io.Writer
	wroteElement bool
}

func newJSONEncoder(w io.Writer, h Head) (Encoder, error) {
	head, _ := intake.Marshal(jsonHead{jsonName, jsonVersion, h.List, h.Rev}) // strings and numbers always encode
	head = head[:len(head)-1]
	for _, row := range todo.ListTable {
		if to := listProperty(&h.Properties, row.Name); to != nil {
			if value, _ := intake.Marshal(to); !slices.Contains([]string{`""`, "false", "null", "[]"}, string(value)) {
				head = fmt.Appendf(head, ",%q:%s", row.Name, value)
			}
		}
	}
	_, err := fmt.Fprintf(w, `%s,"entries":[`, head)
	return &jsonEncoder{w: w}, err
}

// listProperty returns a pointer to the settable field of a list with a JSON name, or nil if there is none.
func listProperty(l *api.List, name string) any {
	if !slices.ContainsFunc(todo.ListTable, func(row todo.ListField) bool { return row.Name == name && !row.DAV }) {
		return nil
	}
	return api.Field(l, name)
}

func (j *jsonEncoder) Encode(e *Entry) error {
	return j.write(struct {
		*api.Entry
		Comments []api.Comment `json:"comments,omitempty"`
		Imported string        `json:"imported,omitempty"`
	}{&e.Entry, e.Comments, e.Imported})
}

// write writes an array element on a new line.
func (j *jsonEncoder) write(v any) error {
	raw, err := intake.Marshal(v)
	if err != nil {
		return err
	}
	before := ",\n"
	if !j.wroteElement {
		before = "\n"
	}
	j.wroteElement = true
	_, err = j.w.Write(append([]byte(before), raw...))
	return err
}

func (j *jsonEncoder) Close() error {
	_, err := io.WriteString(j.w, "\n]}\n")
	return err
}

// readFields decodes a JSON object into the struct that to points to, field by field, so that one bad value loses no
// other. It returns the keys that are unknown or have the wrong type, with their values.
func readFields(raw []byte, to any) (leftover map[string]json.RawMessage, err error) {
	if json.Unmarshal(raw, &leftover) != nil || leftover == nil {
		return nil, checkObject(raw)
	}
	v := reflect.ValueOf(to).Elem()
	for _, field := range reflect.VisibleFields(v.Type()) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		value, given := leftover[name]
		if !given || name == "" {
			continue
		}
		target := v.FieldByIndex(field.Index)
		switch {
		case json.Unmarshal(value, target.Addr().Interface()) == nil:
		case target.Kind() == reflect.String && value[0] != '{' && value[0] != '[': // accept a number or boolean as text
			target.SetString(string(value))
		default: // the wrong type: drop what was partly decoded, and keep the key in leftover
			target.SetZero()
			continue
		}
		delete(leftover, name)
	}
	return leftover, nil
}
