package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// importFileOp uploads a file, and returns the operation that imports it in the place of a comment, or at the end for 0.
func (n *node) importFileOp(list string, id, replaces uint64) todo.Op {
	data := []byte("an imported file")
	op := attachOp(list, id, data, n.upload(data))
	op.Comment, op.Comments[0].Imported, op.Comments[0].Author, op.Comments[0].Time = replaces, true, "Sue", 9
	return op
}

func goldenImportedFiles(n *node) {
	n.want(todo.OK, as("nan", addWithComments("album", todo.Comment{Text: "tap.jpg", Time: 5, Author: "Tom"})))
	n.want(todo.OK, as("nan", n.importFileOp("album", 1, 1)))
	n.want(todo.OK, as("nan", n.importFileOp("album", 1, 0)))
}

func TestImportedFiles(t *testing.T) {
	n := newFamily(t)
	added := n.want(todo.OK, as("ann", addWithComments("l", todo.Comment{Text: "name", Time: 5, Author: "Tom"}, todo.Comment{Text: "later", Time: 7})))
	n.want(NotAuthor, as("bob", n.importFileOp("ann/l", 1, 1)))
	n.want(todo.OK, as("ann", n.importFileOp("l", 1, 1)))
	n.want(todo.NoComment, as("ann", n.importFileOp("l", 1, 1)))
	n.want(todo.OK, as("ann", n.importFileOp("l", 1, 0)))
	n.wantThread("eve", "ann/l", 1, "1 ann tap.jpg, 2 ann later, 3 ann tap.jpg")
	v := n.view()
	v.As(hashOf("ann"), testTime+n.elapsed)
	all, _ := v.Comments("l", 1)
	v.Close()
	if all[0].Author != "Tom" || all[0].Time != 5 || all[2].Author != "Sue" || all[2].Time != 9 || !all[2].Imported {
		t.Errorf("got %+v", all)
	}
	n.want(todo.OK, as("ann", todo.Op{Kind: todo.Undo, Rev: added.Rev}))

	n.want(todo.OK, as("ann", addOp("l", "tap")))
	n.want(todo.OK, as("ann", commentOp("l", 2, "tap.jpg")))
	n.want(todo.NoComment, as("ann", n.importFileOp("l", 2, 1))) // nobody imported it
	n.finishSweeps()
	n.checkComments()
	if since := (&todo.Command{Ops: []todo.Op{n.importFileOp("l", 2, 0)}}).Since(); since != 4 {
		t.Errorf("an imported file needs version %d", since)
	}
}
