package api

import (
	"reflect"
	"strings"
)

// Field returns a pointer to the field with the given JSON name in the struct that body points to. It panics if there is none.
// Programs use it for the plain fields of todo.FieldTable, which they know only by name.
func Field(body any, name string) any {
	v := reflect.ValueOf(body).Elem()
	for _, f := range reflect.VisibleFields(v.Type()) {
		if tag, _, _ := strings.Cut(f.Tag.Get("json"), ","); tag == name {
			return v.FieldByIndex(f.Index).Addr().Interface()
		}
	}
	panic(v.Type().String() + " has no field " + name)
}
