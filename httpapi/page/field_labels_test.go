package page

import (
	"os"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// unlabelled has the fields that the history and the questions about conflicts leave out.
const unlabelled = todo.FieldUID | todo.FieldX

func TestEveryFieldHasALabel(t *testing.T) {
	var source []byte
	for _, file := range []string{"src/ui/field_labels.ts", "src/screens/history.ts"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		source = append(source, text...)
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
