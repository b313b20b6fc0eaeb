package wire

import (
	"encoding/json"
	"reflect"
	"strconv"
	"strings"

	"todod/fsm/todo"
	"todod/httpapi/api"
)

// This file converts the fields of todo.FieldTable between API types and commands. The fields of api.More and api.EntryPatch are
// matched to rows by their JSON names.

// wireField locates a field of todo.FieldTable in the API types.
type wireField struct {
	row         *todo.Field
	more, patch int    // the index in api.More and in api.EntryPatch
	key         string // the JSON prefix ,"name":
}

var wireFields = func() (all []wireField) {
	for i := range todo.FieldTable {
		row := &todo.FieldTable[i]
		if row.DAV {
			continue
		}
		all = append(all, wireField{row, indexOf[api.More](row.Name), indexOf[api.EntryPatch](row.Name), `,"` + row.Name + `":`})
	}
	return all
}()

// indexOf returns the index of the field of T with a JSON name.
func indexOf[T any](name string) int {
	t := reflect.TypeFor[T]()
	for i := range t.NumField() {
		if tag, _, _ := strings.Cut(t.Field(i).Tag.Get("json"), ","); tag == name {
			return i
		}
	}
	panic(t.String() + " has no field " + name)
}

// fromNames holds the names of todo.From values. The default has none.
var fromNames = [...]string{todo.FromDue: "", todo.FromDone: "done"}

// convert copies *from to *to. One is a field of todo.More, and the other is the matching API field.
func convert(to, from any) {
	switch from := from.(type) {
	case *string:
		switch to := to.(type) {
		case *string:
			*to = *from
		case *todo.From:
			switch *from {
			case "", "due":
			case "done":
				*to = todo.FromDone
			default:
				*to = 255 // which todo.More.Check refuses
			}
		case *json.RawMessage:
			if *from != "" {
				*to = json.RawMessage(*from)
			}
		}
	case *json.RawMessage:
		if text := string(*from); text != "null" {
			*to.(*string) = text
		}
	case *todo.From:
		*to.(*string) = fromNames[*from]
	case *[]string:
		*to.(*[]string) = *from
	case *uint64:
		*to.(*uint64) = *from
	case *uint8:
		*to.(*uint8) = *from
	}
}

// FieldsOf returns the fields of a new entry. Set names the kept fields that have a value.
func FieldsOf(in *api.NewEntry) todo.Fields {
	f := todo.Fields{Title: in.Title, Date: in.Date, Done: in.Done}
	if v := reflect.ValueOf(&in.More).Elem(); !v.IsZero() { // most entries have no optional fields
		f.More = new(todo.More)
		for i := range wireFields {
			row, value := wireFields[i].row, v.Field(wireFields[i].more)
			convert(row.Of(f.More), value.Addr().Interface())
			if row.Set&todo.KeptFields != 0 && value.Len() > 0 {
				f.Set |= row.Set
			}
		}
		f.More = f.More.Normalized()
	}
	return f
}

// WholeOf returns the fields of a body that describes a whole entry. Set names only the kept fields that the body has. The others
// are always replaced, and equal requests must give equal commands.
func WholeOf(p *api.EntryPatch) todo.Fields {
	f := ChangeOf(p)
	f.Set &= todo.KeptFields
	return f
}

// NewEntryOf returns the values that a body has, as they were sent. An array is nil only if the body leaves it out.
func NewEntryOf(p *api.EntryPatch) (e api.NewEntry) {
	var named todo.Fields
	take(&named, todo.FieldTitle, p.Title, &e.Title)
	take(&named, todo.FieldDate, p.Date, &e.Date)
	take(&named, todo.FieldDone, p.Done, &e.Done)

	from, to := reflect.ValueOf(p).Elem(), reflect.ValueOf(&e.More).Elem()
	for i := range wireFields {
		value := from.Field(wireFields[i].patch)
		if value.IsNil() {
			continue
		}
		value = reflect.Indirect(value)
		if value.Kind() == reflect.Slice && value.IsNil() { // it was null
			value = reflect.MakeSlice(value.Type(), 0, 0)
		}
		to.Field(wireFields[i].more).Set(value)
	}
	return e
}

// ChangeOf returns the fields that a patch names.
func ChangeOf(p *api.EntryPatch) (f todo.Fields) {
	take(&f, todo.FieldTitle, p.Title, &f.Title)
	take(&f, todo.FieldDate, p.Date, &f.Date)
	take(&f, todo.FieldDone, p.Done, &f.Done)
	var m todo.More
	v := reflect.ValueOf(p).Elem()
	for i := range wireFields {
		value := v.Field(wireFields[i].patch)
		if value.IsNil() {
			continue
		}
		if value.Kind() != reflect.Pointer { // a json.RawMessage
			value = value.Addr()
		}
		f.Set |= wireFields[i].row.Set
		convert(wireFields[i].row.Of(&m), value.Interface())
	}
	f.More = m.Normalized()
	return f
}

func take[T any](f *todo.Fields, field todo.FieldSet, from, to *T) {
	if from != nil {
		f.Set |= field
		*to = *from
	}
}

// wireMore converts the optional fields to their API type.
func wireMore(m *todo.More) (out api.More) {
	v := reflect.ValueOf(&out).Elem()
	for i := range wireFields {
		convert(v.Field(wireFields[i].more).Addr().Interface(), wireFields[i].row.Of(m))
	}
	return out
}

// appendMore appends the optional fields exactly as encoding/json encodes api.More.
func appendMore(b []byte, m *todo.More) []byte {
	for i := range wireFields {
		f := &wireFields[i]
		switch v := f.row.Of(m).(type) {
		case *string:
			if f.row.Set == todo.FieldX && *v != "" {
				b = append(append(b, f.key...), *v...)
			} else {
				b = appendField(b, f.key, *v)
			}
		case *[]string:
			b = AppendTexts(b, f.key, *v)
		case *uint64:
			b = appendNumber(b, f.key, *v)
		case *uint8:
			b = appendNumber(b, f.key, uint64(*v))
		case *todo.From:
			b = appendField(b, f.key, fromNames[*v])
		}
	}
	return b
}

func appendNumber(b []byte, key string, n uint64) []byte {
	if n == 0 {
		return b
	}
	return strconv.AppendUint(append(b, key...), n, 10)
}
