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
	row                   *todo.Field
	moreIndex, patchIndex int    // the index in api.More and in api.EntryPatch
	key                   string // the JSON prefix ,"name":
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
			case "", "due": // the zero value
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

// FieldsOf converts a new entry of the API to the fields of a command. Set names only those of todo.KeptFields that have a
// value. Those are the fields, such as the assignee, that a replaced entry keeps unless Set names them.
func FieldsOf(in *api.NewEntry) todo.Fields {
	fields := todo.Fields{Title: in.Title, Date: in.Date, Done: in.Done}
	if optional := reflect.ValueOf(&in.More).Elem(); !optional.IsZero() { // most entries have no optional fields
		fields.More = new(todo.More)
		for i := range wireFields {
			row := wireFields[i].row
			value := optional.Field(wireFields[i].moreIndex)
			convert(row.Of(fields.More), value.Addr().Interface())
			if row.Set&todo.KeptFields != 0 && value.Len() > 0 {
				fields.Set |= row.Set
			}
		}
		fields.More = fields.More.Normalized()
	}
	return fields
}

// WholeOf returns the fields of a body that describes a whole entry. Set names only the kept fields that the body has. The others
// are always replaced, and equal requests must give equal commands.
func WholeOf(p *api.EntryPatch) todo.Fields {
	f := ChangeOf(p)
	namesNullX := p.X != nil && len(p.X) == 0
	f.Set &= todo.KeptFields
	if namesNullX { // unlike a missing x, it clears todod's own keys too
		f.Set |= todo.FieldX
	}
	return f
}

// NewEntryOf copies the non-nil fields of a patch into a NewEntry, as they were sent. wireFields pairs the optional fields
// of the two types. An array is nil only if the patch leaves it out.
func NewEntryOf(p *api.EntryPatch) (e api.NewEntry) {
	var unused todo.Fields
	copyIfSet(&unused, todo.FieldTitle, p.Title, &e.Title)
	copyIfSet(&unused, todo.FieldDate, p.Date, &e.Date)
	copyIfSet(&unused, todo.FieldDone, p.Done, &e.Done)

	from, to := reflect.ValueOf(p).Elem(), reflect.ValueOf(&e.More).Elem()
	for i := range wireFields {
		value := from.Field(wireFields[i].patchIndex)
		if value.IsNil() {
			continue
		}
		value = reflect.Indirect(value)
		if value.Kind() == reflect.Slice && value.IsNil() { // it was null
			value = reflect.MakeSlice(value.Type(), 0, 0)
		}
		to.Field(wireFields[i].moreIndex).Set(value)
	}
	return e
}

// ChangeOf converts an API patch to the fields of a command. Each non-nil field is copied, and gets its bit in Set.
// The optional fields are copied by reflection: wireFields pairs each with its place in todo.More.
func ChangeOf(p *api.EntryPatch) (fields todo.Fields) {
	copyIfSet(&fields, todo.FieldTitle, p.Title, &fields.Title)
	copyIfSet(&fields, todo.FieldDate, p.Date, &fields.Date)
	copyIfSet(&fields, todo.FieldDone, p.Done, &fields.Done)
	var more *todo.More // nil until a field needs it
	patch := reflect.ValueOf(p).Elem()
	for i := range wireFields {
		value := patch.Field(wireFields[i].patchIndex)
		if value.IsNil() {
			continue
		}
		if value.Kind() != reflect.Pointer { // a json.RawMessage
			value = value.Addr()
		}
		fields.Set |= wireFields[i].row.Set
		if more == nil {
			more = new(todo.More)
		}
		convert(wireFields[i].row.Of(more), value.Interface())
	}
	fields.More = more.Normalized()
	return fields
}

func copyIfSet[T any](f *todo.Fields, field todo.FieldSet, from, to *T) {
	if from != nil {
		f.Set |= field
		*to = *from
	}
}

// wireMore converts the optional fields to their API type.
func wireMore(m *todo.More) (out api.More) {
	v := reflect.ValueOf(&out).Elem()
	for i := range wireFields {
		convert(v.Field(wireFields[i].moreIndex).Addr().Interface(), wireFields[i].row.Of(m))
	}
	return out
}

// appendMore appends the optional fields exactly as encoding/json encodes api.More.
func appendMore(b []byte, m *todo.More) []byte {
	for i := range wireFields {
		f := &wireFields[i]
		switch v := f.row.Of(m).(type) {
		case *string:
			if f.row.Set == todo.FieldX && *v != "" { // x is JSON already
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
