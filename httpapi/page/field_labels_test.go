package page

import (
	"os"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// unlabelled has the fields that the history and the questions about conflicts leave out.
const unlabelled = todo.FieldTZ | todo.FieldRepeatFrom | todo.FieldUID | todo.FieldX | todo.FieldStart

func TestEveryFieldHasALabel(t *testing.T) {
	source, err := os.ReadFile("src/ui/field_labels.ts")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range todo.FieldTable {
		if row.DAV || row.Set&unlabelled != 0 {
			continue
		}
		if !strings.Contains(string(source), "\n  "+row.Name+": ") {
			t.Errorf("the history would hide a change of %s: add it to httpapi/page/src/ui/field_labels.ts", row.Name)
		}
	}
}
