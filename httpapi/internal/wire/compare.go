package wire

import (
	"bytes"
	"encoding/json"
	"reflect"

	"todod/fsm/todo"
)

// Unchanged reports whether a patch changes nothing. An entry without its own uid does not get one, and the spelling
// of x does not matter.
func Unchanged(op *todo.Op, old *todo.Entry) bool {
	m := *op.Fields.More.Get()
	if old.More.Get().UID == "" {
		m.UID = ""
	}
	if SameJSON(m.X, old.More.Get().X) {
		m.X = old.More.Get().X
	}
	op.Fields.More = m.Normalized()
	with := old.With(&op.Fields)
	return with.Same(old)
}

// SameJSON reports whether two JSON texts have the same value.
func SameJSON(a, b string) bool {
	if a == b {
		return true
	}
	var v, w any
	for text, to := range map[string]*any{a: &v, b: &w} {
		dec := json.NewDecoder(bytes.NewReader([]byte(text)))
		dec.UseNumber()
		if text != "" && dec.Decode(to) != nil {
			return false
		}
	}
	return reflect.DeepEqual(v, w)
}
