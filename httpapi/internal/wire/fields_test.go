package wire

import (
	"encoding/json"
	"testing"

	"todod/fsm/todo"
)

// Put lists the kept fields by hand. A PUT could not clear one that it lacks.
func TestPutNamesEveryKeptField(t *testing.T) {
	for _, f := range todo.FieldTable {
		if f.Set&todo.KeptFields == 0 {
			continue
		}
		empty := `""`
		if _, many := f.Of(&todo.More{}).(*[]string); many {
			empty = "[]"
		}
		var p Put
		if err := json.Unmarshal([]byte(`{"`+f.Name+`":`+empty+`}`), &p); err != nil {
			t.Fatal(err)
		}
		if got := p.Fields().Set; got != f.Set {
			t.Errorf("a PUT with an empty %s names the fields %#x, want %#x: add it to Put", f.Name, got, f.Set)
		}
	}
}
