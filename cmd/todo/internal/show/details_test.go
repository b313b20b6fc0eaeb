package show

import (
	"encoding/json"
	"slices"
	"testing"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
)

func TestDetailsShowEveryPlainField(t *testing.T) {
	for _, f := range append(todo.Plain(), todo.Labels()...) {
		value, shown := "a text", "a text"
		if f.Day {
			value, shown = "2018-12-19", "Wed 19 Dec 2018"
		}
		var w Whole
		if err := json.Unmarshal([]byte(`{"`+f.Name+`":"`+value+`"}`), &w.Entry); err != nil {
			t.Fatal(err)
		}
		if got, want := w.Lines(Options{Now: now}), cli.Pad(f.Name+" ", 10)+shown; !slices.Contains(got, want) {
			t.Errorf("got %q, want a line %q", got, want)
		}
	}
}
