package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// mentionOp is commentOp with the mentions that a node finds.
func (n *node) mentionOp(name, list string, id uint64, text string) todo.Op {
	op := todo.Op{Kind: todo.AddComment, List: list, ID: id, Comments: []todo.Comment{{Text: text}}}
	n.viewAs(name, func(v *View) { v.FindMentions(list, &op.Comments[0]) })
	return op
}

// goldenMentions leaves a comment that concerns nobody, and one with a mention.
func goldenMentions(n *node) {
	n.want(todo.OK, as("nan", addOp("named", "bulb")))
	n.want(todo.OK, as("nan", shareOp("named", "ned", todo.Write)))
	n.want(todo.OK, as("nan", n.mentionOp("nan", "named", 1, "@nobody")))
	n.want(todo.OK, as("nan", n.mentionOp("nan", "named", 1, "«@Ned»")))
}

// A retry may find other people, or come from a node that finds none.
func TestARetryMayHaveOtherMentions(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "tap")))
	op := n.mentionOp("ann", "l", 1, "@eve")
	if since := (&todo.Command{Ops: []todo.Op{op}}).Since(); since != 4 {
		t.Errorf("it needs version %d", since)
	}
	n.want(todo.OK, keyed(as("ann", op), "k"))
	n.want(todo.OK, keyed(as("ann", commentOp("l", 1, "@eve")), "k"))
	n.wantThread("ann", "l", 1, "1 ann @eve")
}

func TestAMentionOutsideItsTextIsDamage(t *testing.T) {
	for to, want := range map[int]bool{4: true, 5: false, 0: false} {
		c := todo.Comment{Text: "@eve", Resolved: true, Meant: []todo.Mention{{Person: "id", To: to}}}
		if got := validComment(numKey(tabComment, 1, 1)[1:], appendComment(nil, &c)); got != want {
			t.Errorf("a mention up to byte %d is valid: %v", to, got)
		}
	}
}
