package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// importFileOp uploads a file, and returns the operation that imports it in the place of a comment, or at the end for 0.
func (n *node) importFileOp(list string, id, replaces uint64) todo.Op {
	data := []byte("an imported file")
	op := attachOp(list, id, data, n.upload(data))
	op.Comment = replaces
	comment := &op.Comments[0]
	comment.Imported = true
	comment.Author = "Sue"
	comment.Time = 9
	return op
}

func goldenImportedFiles(n *node) {
	n.want(todo.OK, as("nan", addWithComments("album", todo.Comment{Text: "tap.jpg", Time: 5, Author: "Tom"})))
	n.want(todo.OK, as("nan", n.importFileOp("album", 1, 1)))
	n.want(todo.OK, as("nan", n.importFileOp("album", 1, 0)))
}

// An import can attach a file in the place of a text comment that it has imported, or as a new comment.
func TestImportedFiles(t *testing.T) {
	n := newFamily(t) // ann shares l with the writer bob and the reader eve
	const importedTodo, typedTodo = 1, 2
	const firstComment, atEnd = 1, 0
	added := n.want(todo.OK, as("ann", addWithComments("l",
		todo.Comment{Text: "name", Time: 5, Author: "Tom"},
		todo.Comment{Text: "later", Time: 7})))

	// bob may not replace ann's comment. She may, but only once. Each file is tap.jpg, by Sue at the time 9.
	n.want(NotAuthor, as("bob", n.importFileOp("ann/l", importedTodo, firstComment)))
	n.want(todo.OK, as("ann", n.importFileOp("l", importedTodo, firstComment)))
	n.want(todo.NoComment, as("ann", n.importFileOp("l", importedTodo, firstComment)))
	n.want(todo.OK, as("ann", n.importFileOp("l", importedTodo, atEnd)))
	n.wantThread("eve", "ann/l", importedTodo, "1 ann tap.jpg, 2 ann later, 3 ann tap.jpg")

	// A replaced comment keeps its author and time. A new comment has those of the file.
	v := n.view()
	v.As(hashOf("ann"), testTime+n.elapsed)
	all, _ := v.Comments("l", importedTodo)
	v.Close()
	if all[0].Author != "Tom" || all[0].Time != 5 || all[2].Author != "Sue" || all[2].Time != 9 || !all[2].Imported {
		t.Errorf("got %+v, want the first by Tom at 5, and the third imported, by Sue at 9", all)
	}
	n.want(todo.OK, as("ann", todo.Op{Kind: todo.Undo, Rev: added.Rev})) // the files do not block the undo

	// A comment that was not imported cannot be replaced.
	n.want(todo.OK, as("ann", addOp("l", "tap")))
	n.want(todo.OK, as("ann", commentOp("l", typedTodo, "tap.jpg")))
	n.want(todo.NoComment, as("ann", n.importFileOp("l", typedTodo, firstComment)))
	n.finishSweeps()
	n.checkComments()

	cmd := todo.Command{Ops: []todo.Op{n.importFileOp("l", typedTodo, atEnd)}}
	if since := cmd.Since(); since != 4 {
		t.Errorf("an imported file needs cluster version %d, want 4", since)
	}
}
