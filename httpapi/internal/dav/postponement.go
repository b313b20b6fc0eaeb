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

// withPostponement returns a copy of after with the postponed occurrences of before, if a client has dropped them
// unawares by replacing X, the to-do's free-form JSON. That is so if the date and the rule stay, and the new X has no
// key that begins with ical_. Otherwise the result is nil.
func withPostponement(before, after *todo.Entry) *todo.Entry {
	oldMore, newMore := before.More.Get(), *after.More.Get()
	if oldMore.X == newMore.X || oldMore.Repeat != newMore.Repeat || before.Date != after.Date {
		return nil
	}
	if oldMore.Repeat == "" || !ical.HasOverrides(oldMore.X) {
		return nil
	}

	oldKeys, newKeys := keysOf(oldMore.X), keysOf(newMore.X)
	for key := range newKeys {
		if strings.HasPrefix(key, "ical_") {
			return nil
		}
	}
	for _, key := range postponementKeys {
		if value, has := oldKeys[key]; has && newKeys[key] == nil {
			newKeys[key] = value
		}
	}

	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(newKeys) // the values were JSON
	newMore.X = strings.TrimSpace(text.String())
	result := *after
	result.More = &newMore
	return &result
}

func keysOf(x string) map[string]json.RawMessage {
	keys := map[string]json.RawMessage{}
	_ = json.Unmarshal([]byte(x), &keys) // x is an object or empty
	return keys
}
