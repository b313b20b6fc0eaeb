package dav

import (
	"bytes"
	"encoding/json"
	"strings"

	"todod/fsm/todo"
	"todod/httpapi/internal/ical"
)

// postponementKeys are the keys of x that hold the moved occurrences of a series. They depend on the time of its start.
var postponementKeys = []string{"ical_series", "ical_as", "ical_other", "ical_zones", "dtstart"}

// withPostponement returns after with the postponement of before, if a client has replaced x without knowing of it. That is so if
// the date and the rule stay, and the new x has no key that begins with ical_. Otherwise the result is nil.
func withPostponement(before, after *todo.Entry) *todo.Entry {
	was, m := before.More.Get(), *after.More.Get()
	if was.X == m.X || was.Repeat != m.Repeat || before.Date != after.Date {
		return nil
	}
	if was.Repeat == "" || !ical.HasOverrides(was.X) {
		return nil
	}

	old, x := keysOf(was.X), keysOf(m.X)
	for key := range x {
		if strings.HasPrefix(key, "ical_") {
			return nil
		}
	}
	for _, key := range postponementKeys {
		if value, has := old[key]; has && x[key] == nil {
			x[key] = value
		}
	}

	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(x) // the values were JSON
	m.X = strings.TrimSpace(text.String())
	kept := *after
	kept.More = &m
	return &kept
}

func keysOf(x string) map[string]json.RawMessage {
	keys := map[string]json.RawMessage{}
	_ = json.Unmarshal([]byte(x), &keys) // x is an object or empty
	return keys
}
