package plan

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// Every text field of a to-do refuses more than MaxX bytes, the largest limit of any field. A list of texts also refuses
// 1,000 items. A number needs no limit, because its type has one.
func TestEveryFieldHasALimit(t *testing.T) {
	long := strings.Repeat("a", todo.MaxX+1)
	var many []string
	for i := range 1000 {
		many = append(many, fmt.Sprint("a", i))
	}

	for _, row := range todo.FieldTable {
		m := &todo.More{}
		switch value := row.Of(m).(type) { // a pointer to the field in m
		case *string:
			*value = long
			wantRefused(t, row, m, "a text of any length")
		case *[]string:
			*value = []string{"a", long}
			wantRefused(t, row, m, "a text of any length")
			*value = many
			wantRefused(t, row, m, "any number of texts")
		}
	}
}

// Every text field that people read refuses an escape character, which could control their terminal.
func TestTextFieldsRefuseControlCharacters(t *testing.T) {
	for _, row := range todo.FieldTable {
		if row.DAV || row.Set == todo.FieldX { // internal fields and extension data, which people do not read
			continue
		}
		m := &todo.More{}
		switch value := row.Of(m).(type) { // a pointer to the field in m
		case *string:
			*value = "a\x1bb"
		case *[]string:
			*value = []string{"a", "a\x1bb"}
		default: // the field holds no text
			continue
		}
		wantRefused(t, row, m, "control characters")
	}
}

// wantRefused fails unless Check refuses a patch of the field to its value in m. what describes that value.
func wantRefused(t *testing.T, row todo.Field, m *todo.More, what string) {
	t.Helper()
	patch := todo.Op{Kind: todo.Patch, List: "bob", ID: 1, Fields: todo.Fields{Set: row.Set, More: m}}
	err := Check(&todo.Command{Ops: []todo.Op{patch}})
	invalid, isInvalid := errors.AsType[*todo.Invalid](err)
	if !isInvalid || invalid.Field != row.Name {
		t.Errorf("%s takes %s: give it a limit in fsm/todo/limits.go, and check it in More.check (got %.100v)",
			row.Name, what, err)
	}
}
