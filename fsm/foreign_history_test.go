package fsm

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// newBusyFamily returns a node with three edits of Ann's to-do, which is assigned to Bob. Each is followed by 20 edits
// in a private list of Eve. It also returns the internal numbers of both lists.
func newBusyFamily(t *testing.T) (n *node, annsList, evesList uint64) {
	n = newFamily(t)
	n.want(todo.OK, as("eve", addOp("private", "x")))
	const assignee = "bob"
	n.want(todo.OK, as("ann", choreOp("l", "bins", assignee)))

	for round := range 3 {
		n.want(todo.OK, as("ann", titleOp("l", 1, fmt.Sprint("bins ", round))))
		var cmds []*machine.Command
		for i := range 20 {
			cmds = append(cmds, as("eve", titleOp("private", 1, fmt.Sprint(round, i))))
		}
		n.do(cmds...)
	}
	n.flushAndCheck()

	n.viewAs("ann", func(v *View) { annsList = v.list("l").Num })
	n.viewAs("eve", func(v *View) { evesList = v.list("private").Num })
	return n, annsList, evesList
}

// damageHistory flips a bit in each change of a list. A read that checks one of them fails.
func (n *node) damageHistory(num uint64) {
	v := n.view()
	keys := v.rows.Keys(string(tabTraces), prefixEnd(string(tabTraces)), 1000)
	v.Close()
	keys = slices.DeleteFunc(keys, func(key string) bool { return placeOfTrace(key).listNum != num })
	for _, key := range keys {
		if err := n.r.store.DB().Update(func(tx *bolt.Tx) error { return flipBit(key)(tx.Bucket(rowsBucket)) }); err != nil {
			n.tb.Fatal(err)
		}
	}
	n.do(as("eve", addOp("other", "x"))) // a flush ends the pooled transactions, which see the old rows
	n.flush()
}

// historyReads count what Bob finds.
var historyReads = map[string]struct {
	read func(v *View) int
	want int
}{
	"news": {func(v *View) int { return len(first(v.news())) }, 1},
	"activity": {func(v *View) (count int) {
		for at, more := (ActivityPlace{}), true; more; more = at.Rev != 0 {
			var page []Activity
			page, at = v.Activity("ann/l", "", at, 1)
			count += len(page)
		}
		return count
	}, 4},
}

// News and activity do not read the changes of other people's lists, whose size therefore costs nothing.
func TestForeignChangesAreNotRead(t *testing.T) {
	n, _, eves := newBusyFamily(t)
	n.damageHistory(eves)
	for name, c := range historyReads {
		n.viewAs("bob", func(v *View) {
			if got := c.read(v); got != c.want {
				t.Errorf("%s: %d items, want %d", name, got, c.want)
			}
		})
	}
}

// News and activity report damage in the changes that they do read.
func TestOwnChangesAreChecked(t *testing.T) {
	for name, c := range historyReads {
		t.Run(name, func(t *testing.T) {
			n, anns, _ := newBusyFamily(t)
			n.damageHistory(anns)
			err := recoverError(func() { n.viewAs("bob", func(v *View) { c.read(v) }) })
			if !errors.Is(err, ErrCorrupt) {
				t.Errorf("got %v, want a damaged replica", err)
			}
		})
	}
}

// A later page of activity skips the changes of other lists, as the first page does.
func TestLaterPageOfActivitySkipsForeignChanges(t *testing.T) {
	n, anns, _ := newBusyFamily(t)
	n.viewAs("ann", func(v *View) {
		_, next := v.Activity("l", "", ActivityPlace{}, 1)
		v.rows.scanTraces(anns, numKey(tabTraces, next.Rev, next.Num, next.ID), func(at tracePlace, _ []byte) bool {
			if at.listNum != anns {
				t.Errorf("the second page passes the change %v", at)
			}
			return true
		})
	})
}
