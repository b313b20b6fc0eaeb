package wire

import (
	"encoding/json"
	"testing"

	"todod/fsm/todo"
	"todod/httpapi/api"
)

// A PUT could not clear a kept field that its command does not name.
func TestPutNamesEveryKeptField(t *testing.T) {
	for _, f := range todo.FieldTable {
		if f.Set&todo.KeptFields == 0 {
			continue
		}
		empty := `""`
		if _, many := f.Of(&todo.More{}).(*[]string); many {
			empty = "[]"
		}
		var p api.EntryPatch
		if err := json.Unmarshal([]byte(`{"title":"x","`+f.Name+`":`+empty+`}`), &p); err != nil {
			t.Fatal(err)
		}
		if got := WholeOf(&p).Set; got != f.Set {
			t.Errorf("a PUT with an empty %s names the fields %#x, want %#x", f.Name, got, f.Set)
		}
	}
}
