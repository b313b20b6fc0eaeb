package plan

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"fmt"
	"strings"

	"todod/fsm/todo"
)

// withOwnKeys returns after, the result of op on before, with todod's own keys of x that op does not name. It removes
// those that op sets to null. It fails with a *todo.Invalid if x gets too large.
func (p *planner) withOwnKeys(op *todo.Op, before *todo.Entry, after todo.Entry) (todo.Entry, error) {
	more := *after.More.Get()
	clearsAll := op.Fields.Set&todo.FieldX != 0 && more.X == ""
	if !p.keepsOwnX || clearsAll || more.X == before.More.Get().X {
		return after, nil
	}
	if !before.HasCalendarData() && !after.HasCalendarData() { // saves parsing a program's own data
		return after, nil
	}

	more.X = mergeOwnKeys(before.More.Get().X, more.X)
	if len(more.X) > todo.MaxX {
		reason := fmt.Sprintf("must be at most %d bytes with the to-do's calendar data: send less", todo.MaxX)
		return after, &todo.Invalid{Field: "x", Reason: reason}
	}
	after.More = more.Normalized()
	return after, nil
}

// mergeOwnKeys returns the x that results if a program sends one for a to-do that has the stored one.
func mergeOwnKeys(stored, sent string) string {
	keys := keysOf(sent)
	changed := false
	for key, value := range keysOf(stored) {
		if isOwnKey(key) && keys[key] == nil {
			keys[key] = value
			changed = true
		}
	}
	for key, value := range keys {
		if isOwnKey(key) && string(value) == "null" {
			delete(keys, key)
			changed = true
		}
	}

	switch {
	case !changed: // it keeps the program's order of keys
		return sent
	case len(keys) == 0:
		return ""
	}
	text, _ := jsonv2.Marshal(keys, json.DefaultOptionsV1(), jsontext.EscapeForHTML(false)) // the values were JSON
	return string(text)
}

// isOwnKey reports whether todod keeps postponements or calendar data under a key of x.
func isOwnKey(key string) bool { return key == "dtstart" || strings.HasPrefix(key, "ical") }

func keysOf(x string) map[string]json.RawMessage {
	keys := map[string]json.RawMessage{}
	_ = json.Unmarshal([]byte(x), &keys) // x is an object or empty
	return keys
}
