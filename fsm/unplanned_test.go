package fsm

import (
	"testing"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// unplanned returns a command whose receiving node has guessed that it needs no plan.
func unplanned(ops ...todo.Op) *machine.Command {
	return new(TodoCommand(&todo.Command{Ops: ops, Unplanned: true}))
}

// putMoreOp creates or replaces the to-do with the key k, with the given optional fields.
func putMoreOp(more todo.More) todo.Op {
	return todo.Op{Kind: todo.Put, List: "plans", Key: "k",
		Fields: todo.Fields{Title: "Rent", Date: "2027-01-04", More: more.Normalized()}}
}

// calendarX is a value of the extension field X with data from a calendar app.
const calendarX = `{"ical":["X-A:b"]}`

func goldenUnplanned(n *node) {
	for _, x := range []string{`{"mine":1}`, calendarX} {
		c := unplanned(putMoreOp(todo.More{X: x}))
		c.Principal = hashOf("kay")
		n.do(c)
	}
}

// An edit that affects calendar data in the extension field X needs a plan: a node prepares it from the current to-do.
// An unplanned edit has skipped that step, on the node's guess. Apply refuses it only if it involves calendar data.
// So writers that race for any other to-do never conflict.
func TestUnplannedEdits(t *testing.T) {
	t.Parallel()
	rename := todo.Op{Kind: todo.Patch, List: "plans", Key: "k", Fields: todo.Fields{Set: todo.FieldTitle, Title: "Loan"}}
	delay := todo.Op{Kind: todo.Patch, List: "plans", Key: "k", Fields: todo.Fields{Set: todo.FieldDate, Date: "2027-01-05"}}
	for name, c := range map[string]struct {
		stored todo.More
		edit   todo.Op
		want   todo.Code
	}{
		"a patch":                          {todo.More{}, rename, todo.OK},
		"a patch of a repeat":              {todo.More{Repeat: "FREQ=WEEKLY"}, rename, todo.OK},
		"a put of a program's x":           {todo.More{X: `{"n":1}`}, putMoreOp(todo.More{X: `{"n":2}`}), todo.OK},
		"a plain put over calendar data":   {todo.More{X: calendarX}, putMoreOp(todo.More{}), todo.Outdated},
		"a new title beside calendar data": {todo.More{X: calendarX}, rename, todo.OK},
		"a new title of moved occurrences": {todo.More{X: `{"ical_other":{}}`}, rename, todo.Outdated},
		"a new date beside calendar data":  {todo.More{X: calendarX}, delay, todo.Outdated},
		"a new date beside a start time":   {todo.More{X: `{"dtstart":"08:00"}`}, delay, todo.Outdated},
		"a put of an x over calendar data": {todo.More{X: calendarX}, putMoreOp(todo.More{X: `{"n":2}`}), todo.Outdated},
		"a put that brings calendar data":  {todo.More{}, putMoreOp(todo.More{X: calendarX}), todo.Outdated},
	} {
		n := newCurrentNode(t)
		n.do(todoCommand(putMoreOp(c.stored)))
		const key = "the key of an edit"
		if got := n.do(keyed(unplanned(c.edit), key))[0]; got.Code != c.want {
			t.Errorf("%s: code %d, want %d", name, got.Code, c.want)
		}

		// The guess is no part of the request, so the same edit with a plan is its retry.
		// It replays a success, and is applied anew after a refusal.
		again := n.do(keyed(todoCommand(c.edit), key))[0]
		wantReplay := c.want == todo.OK
		if again.Code != todo.OK || again.Replayed != wantReplay {
			t.Errorf("%s with a plan: got code %d, replayed %v, want OK, %v", name, again.Code, again.Replayed, wantReplay)
		}
	}
}

// A logged put keeps its result.
func TestPlainPutReplacesCalendarDataAtVersion8(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.do(versionCommand(8))
	n.do(todoCommand(putMoreOp(todo.More{X: calendarX})))
	if got := n.do(unplanned(putMoreOp(todo.More{})))[0]; got.Code != todo.OK {
		t.Errorf("got code %d, want OK", got.Code)
	}
}
