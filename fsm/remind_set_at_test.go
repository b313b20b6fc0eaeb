package fsm

import (
	"testing"

	"todod/fsm/todo"
)

// wantSetAt checks Watermark.SetAt of the only entry of a list that may ring.
func (n *node) wantSetAt(when, list string, want int64) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	got := int64(-1)
	v.Ringing(list, 0, func(_ *todo.Entry, m todo.Watermark) bool {
		got = m.SetAt
		return true
	})
	if got != want {
		n.tb.Fatalf("%s, the alarms were set at %d, want %d", when, got, want)
	}
}

func TestWatermarkKnowsWhenAlarmsWereSet(t *testing.T) {
	n := newCurrentNode(t)
	later := func(op todo.Op) int64 {
		n.elapsed += 1000
		n.want(todo.OK, todoCommand(op))
		return testTime + n.elapsed
	}
	patch := func(f todo.Fields) todo.Op { return todo.Op{Kind: todo.Patch, List: "a", ID: 1, Fields: f} }

	added := later(addReminderOp("a", "Cake"))
	n.wantSetAt("after an add", "a", added)
	later(doneOp("a", 1))
	later(patch(todo.Fields{Set: todo.FieldDone}))
	n.wantSetAt("after a tick was taken back", "a", added)

	dated := later(patch(todo.Fields{Set: todo.FieldDate, Date: "2040-01-02"}))
	later(titleOp("a", 1, "Bread"))
	n.fireAt(n.elapsed, "a", 1)
	n.wantSetAt("after a new date, a new title and a ring", "a", dated)
	later(moveToListOp("a", 1, "b"))
	n.wantSetAt("after a move", "b", dated)
}

func TestWatermarkHasNoSetAtAtVersion8(t *testing.T) {
	n := newNode(t)
	n.do(versionCommand(8))
	n.want(todo.OK, todoCommand(addReminderOp("a", "Cake")))
	n.wantSetAt("after an add", "a", 0)
}
