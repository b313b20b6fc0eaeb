package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// resolve gives a new comment the mentions of account names, as a node of version 4 does.
func resolve(v *View, op *todo.Op) {
	c := &op.Comments[0]
	c.Time = v.meta.Time
	c.Meant = v.rows.mentionsOf(v.Readers(op.List)...)(c)
	c.Time, c.Mentions, c.Resolved = 0, nil, true
}

// mentionOp returns an operation that adds a person's comment, with its mentions resolved to accounts.
func (n *node) mentionOp(name, list string, id uint64, text string) todo.Op {
	op := todo.Op{Kind: todo.AddComment, List: list, ID: id, Comments: []todo.Comment{{Text: text}}}
	n.viewAs(name, func(v *View) { resolve(v, &op) })
	return op
}

// goldenMentions leaves a comment that concerns nobody, and one with a mention.
func goldenMentions(n *node) {
	n.want(todo.OK, as("nan", addOp("named", "bulb")))
	n.want(todo.OK, as("nan", shareOp("named", "ned", todo.Write)))
	n.want(todo.OK, as("nan", n.mentionOp("nan", "named", 1, "@nobody")))
	n.want(todo.OK, as("nan", n.mentionOp("nan", "named", 1, "for @Ned")))
}

// A retry may find other people, or come from a node that finds none.
func TestARetryMayHaveOtherMentions(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "tap")))
	op := n.mentionOp("ann", "l", 1, "@eve")
	if since := (&todo.Command{Ops: []todo.Op{op}}).Since(); since != 4 {
		t.Errorf("it needs version %d, want 4", since)
	}
	n.want(todo.OK, keyed(as("ann", op), "k"))
	n.want(todo.OK, keyed(as("ann", commentOp("l", 1, "@eve")), "k"))
	n.wantThread("ann", "l", 1, "1 ann @eve")
}

func TestAMentionOutsideItsTextIsDamage(t *testing.T) {
	for to, want := range map[int]bool{4: true, 5: false, 0: false} {
		c := todo.Comment{Text: "@eve", Resolved: true, Meant: []todo.Mention{{Person: "id", To: to}}}
		if got := validComment(numKey(tabComment, 1, 1)[1:], appendComment(nil, &c)); got != want {
			t.Errorf("a mention up to byte %d is valid: got %v, want %v", to, got, want)
		}
	}
}
