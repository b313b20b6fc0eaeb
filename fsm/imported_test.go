package fsm

import (
	"strings"
	"testing"

	"todod/fsm/todo"
)

// importedOp adds or patches an entry of the list "imported", with the hashes of the values that an import has read.
func importedOp(kind todo.Kind, id uint64, hashes string) todo.Op {
	return todo.Op{Kind: kind, List: "imported", ID: id,
		Fields: todo.Fields{Set: todo.FieldImported, Title: "Milk", More: &todo.More{Imported: hashes}}}
}

// goldenImports leaves the hashes of imported fields in a list, a history and the trash.
func goldenImports(n *node) {
	n.wantOKFromRoot(importedOp(todo.Add, 0, "first"), importedOp(todo.Add, 0, "other"))
	n.wantOKFromRoot(importedOp(todo.Patch, 1, "second"))
	n.wantOKFromRoot(todo.Op{Kind: todo.Copy, List: "imported", ID: 1, To: "imported"})
	n.wantOKFromRoot(deleteOp("imported", 2))
	n.wantOKFromRoot(todo.Op{Kind: todo.Add, List: "imported",
		Fields:  todo.Fields{Title: "Bins", Date: "2431-03-04", More: &todo.More{Repeat: "FREQ=WEEKLY"}},
		Derived: &todo.Fields{Set: todo.FieldCompleted, More: &todo.More{Completed: 77}}})
}

// An import stores hashes of the values that it has read with each entry. An undo reverts them. They survive a put, the
// trash and a move, but a copy does not get them.
func TestImportedHashesStayWithTheirEntry(t *testing.T) {
	n := newCurrentNode(t)
	want := func(when, list string, id uint64, hashes string) {
		t.Helper()
		v := n.view()
		defer v.Close()
		if e, ok := v.Entry(list, id); !ok || e.More.Get().Imported != hashes {
			t.Errorf("%s: got %q (found: %v), want %q", when, e.More.Get().Imported, ok, hashes)
		}
	}

	n.do(todoCommand(importedOp(todo.Add, 0, "first")), todoCommand(importedOp(todo.Patch, 1, "second")))
	want("after a second import", "imported", 1, "second")
	_, rev := n.r.Applied()
	n.do(todoCommand(todo.Op{Kind: todo.Undo, Rev: rev}))
	want("after its undo", "imported", 1, "first")

	n.do(todoCommand(todo.Op{Kind: todo.Put, List: "imported", ID: 1, Fields: todo.Fields{Title: "Oat milk"}}))
	want("after a put", "imported", 1, "first")
	n.do(todoCommand(deleteOp("imported", 1)), todoCommand(untrashOp("imported", 1)))
	want("after the trash", "imported", 1, "first")

	n.do(todoCommand(todo.Op{Kind: todo.Copy, List: "imported", ID: 1, To: "copies"}),
		todoCommand(moveToListOp("imported", 1, "moved")))
	want("in a copy", "copies", 1, "")
	want("after a move", "moved", 1, "first")

	long := todo.Command{Ops: []todo.Op{importedOp(todo.Add, 0, strings.Repeat("a", todo.MaxImported+1))}}
	if long.Check() == nil || long.Since() != 3 {
		t.Errorf("overlong hashes gave %v and need version %d, want an error and version 3", long.Check(), long.Since())
	}
}
