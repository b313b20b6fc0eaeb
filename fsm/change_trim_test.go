package fsm

import (
	"fmt"
	"strings"
	"testing"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// addLargeChanges makes changes of 400,000 bytes and a little more. Two of them fit into 1 MiB, and ten into 4 MiB.
func (n *node) addLargeChanges(count int) {
	notes := strings.Repeat("n", 16_000)
	for range count {
		var ops []todo.Op
		for i := range 25 {
			ops = append(ops, notesOp(todo.Add, "queue", 0, fmt.Sprint(i, notes)))
		}
		n.want(todo.OK, todoCommand(ops...))
	}
}

func (n *node) setEventsMiB(mib uint64) {
	n.want(todo.OK, new(NewCommand(TypeSettings, Settings{EventsMiB: mib}.Encode())))
}

func (n *node) wantKeptChanges(when string, want int) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	changes, _, ok := v.Changes("", v.Window().First-1, 1000, 1<<30)
	if !ok || len(changes) != want {
		n.tb.Fatalf("%s, %d changes are kept (readable: %v), want %d", when, len(changes), ok, want)
	}
}

func TestEventsMiBBoundsTheNewestChanges(t *testing.T) {
	n := newCurrentNode(t)
	n.setEventsMiB(1)
	n.addLargeChanges(5)
	n.wantKeptChanges("after five large changes", 2)

	n.doAt(testTime+2*dayMS, addCommand("bob", "small"))
	n.wantKeptChanges("two days later", 3)
	n.flushAndCheck()
}

// No write is needed, since a full disk would refuse it.
func TestSweepsTrimChangesToALoweredSize(t *testing.T) {
	for _, forRoom := range []bool{false, true} {
		n := newCurrentNode(t)
		sweep := func() { n.do(new(Sweep{Rows: 1000, ForRoom: forRoom}.Command())) }
		n.addLargeChanges(20)
		sweep()
		n.wantKeptChanges("within the default size", 20)

		n.setEventsMiB(1)
		sweep()
		n.wantKeptChanges("after one sweep of 4 MiB", 20-11)
		if !n.r.NeedsSweep() {
			t.Error("no sweep is needed, although the changes exceed their size")
		}
		sweep()
		sweep()
		n.wantKeptChanges("after more sweeps", 2)
		n.finishSweeps()
		n.flushAndCheck()
	}
}

func TestNewestChangeStaysAboveTheSize(t *testing.T) {
	n := newCurrentNode(t)
	n.r.limits.changeBytes = 1000
	n.addLargeChanges(2)
	n.finishSweeps() // it would never end if the last change counted as work
	n.wantKeptChanges("with room for none", 1)
}

func TestUpgradeTrimsTheNewestChanges(t *testing.T) {
	n := newNode(t)
	n.do(versionCommand(uint64(rule.BoundedEvents) - 1))
	n.setEventsMiB(1)
	n.addLargeChanges(5)
	n.finishSweeps()
	n.wantKeptChanges("at version 9", 5)

	n.do(versionCommand(uint64(rule.BoundedEvents)))
	n.finishSweeps()
	n.wantKeptChanges("at version 10", 2)
	n.flushAndCheck()
}
