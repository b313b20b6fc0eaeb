package fsm

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/fsm/todo"
)

// watchMove notes a to-do's due time before the operations are sent, and returns a check for their result. From cluster
// version 4, a to-do that is moved alone must keep its due date, time and time zone, if either list has a fixed zone.
// For any other command, the check does nothing.
func (g *randomLog) watchMove(ops []todo.Op) (check func(Result)) {
	op := ops[0]
	if len(ops) > 1 || op.Kind != todo.Move {
		return func(Result) {}
	}

	var old todo.Entry
	fixedZone := false
	g.read(func(v *View) {
		old, _ = v.Entry(op.List, op.ID)
		for _, name := range []string{op.List, op.To} {
			l, _ := v.List(name)
			shared := len(v.Shares(name)) > 0
			fixedZone = fixedZone || l.KeepsZone(shared)
		}
	})

	return func(res Result) {
		was := old.More.Get()
		version := g.sentCommands[len(g.sentCommands)-1].Version // of the move
		ruleApplies := version >= movedInstantsVersion && fixedZone && was.Time != ""
		if res.Code != todo.OK || res.Elided || !ruleApplies {
			return
		}
		g.read(func(v *View) {
			from, _ := v.List(op.List)
			to, _ := v.List(op.To)
			moved := res.Items[0].Entry
			is := moved.More.Get()
			// A to-do without a zone of its own has the zone of its list.
			oldZone, newZone := cmp.Or(was.TZ, from.Zone()), cmp.Or(is.TZ, to.Zone())
			zoneChanged := oldZone != "" && newZone != oldZone
			if moved.Date != old.Date || is.Time != was.Time || zoneChanged {
				g.t.Errorf("rev %d moved %s %s in %q to %s %s in %q",
					res.Rev, old.Date, was.Time, oldZone, moved.Date, is.Time, newZone)
			}
		})
	}
}

// A reminder waits for delivery while its to-do moves, and other to-dos and lists are deleted. After each random step,
// the reminder must name the to-do's current place.
func TestWaitingReminderOutlastsRandomMoves_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	actions := []string{"move", "move", "undo", "erase", "purge", "delete list", "purge list", "sweep"}
	for _, seed := range testseed.Cases(t, 100) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			n, r := newFamily(t), rand.New(rand.NewPCG(seed, 5))

			// The reminder of ann's to-do rings. Its message stays in the outbox, since nothing delivers it.
			n.do(as("ann", addReminderOp("l", "Pills")))
			n.elapsed += 1000
			n.fireAt(n.elapsed, "l", 1)

			list, id := "l", uint64(1) // where the to-do is
			var moveRev uint64         // of its last move
			var steps []string
			do := func(ops ...todo.Op) Result { return n.do(as("ann", ops...))[0] }
			for range 25 {
				other := string("labc"[r.IntN(4)]) // one of four lists
				step := actions[r.IntN(len(actions))]
				switch {
				case step == "move" && other != list:
					res := do(moveToListOp(list, id, other))
					list, id, moveRev = other, res.Items[0].Entry.ID, res.Rev
				case step == "undo" && moveRev > 0:
					res := do(todo.Op{Kind: todo.Undo, Rev: moveRev})
					if res.Code == todo.OK { // it is refused if the old list is gone
						moveRev = res.Rev // the next undo moves it again
					}
					list, id = n.find("Pills", "l", "a", "b", "c")
				case step == "erase": // the copies that moves have left in the trash
					n.account(hashOf("ann"), EraseMoved{other, []uint64{1, 2, 3, 4}})
				case step == "purge": // another to-do
					added := do(addOp(other, "x")).Items[0].Entry
					do(deleteAndPurgeOps(other, added.ID)...)
				case step == "delete list" && other != list:
					do(deleteListOp(other))
				case step == "purge list" && other != list:
					do(todo.Op{Kind: todo.PurgeList, List: other})
				case step == "sweep": // deletes the leftover rows of whatever was purged
					n.do(sweepCommand(100))
				default: // the step is not possible now
					continue
				}
				steps = append(steps, step+" "+other)

				all, want := n.waitingFor("ann"), fmt.Sprint("Pills ", list, " ", id)
				if len(all) != 1 || len(all[0].Reminders) != 1 || placeOf(&all[0].Reminders[0]) != want {
					t.Fatalf("after %s: got %+v, want one reminder of %s", strings.Join(steps, ", "), all, want)
				}
			}
		})
	}
}

// find returns the place of the first person's to-do with a title.
func (n *node) find(title string, lists ...string) (string, uint64) {
	v := n.view()
	defer v.Close()
	for _, list := range lists {
		for id := range uint64(50) {
			if e, ok := v.Entry(list, id); ok && e.Title == title {
				return list, id
			}
		}
	}
	n.tb.Fatalf("%q is in no list", title)
	return "", 0
}

// placeOf formats a reminder as "TITLE LIST ID".
func placeOf(x *Reminder) string { return fmt.Sprint(x.Title, " ", x.List, " ", x.ID) }

// A reminder could not be delivered to ann, bob and eve. Its to-do then moves to the list a, and the old list is purged.
// Ann and eve see the failed reminder with its new place. Bob cannot read the list a, and sees none.
func TestFailedReminderFollowsItsToDoOutOfADeletedList(t *testing.T) {
	n := newFamily(t) // ann shares the list l with bob and eve
	n.do(as("ann", addReminderOp("l", "Pills")), as("ann", addOp("a", "x")), as("ann", shareOp("a", "eve", todo.Read)))
	n.elapsed += 1000
	n.fireAt(n.elapsed, "l", 1) // the reminder rings
	n.failAll()                 // its deliveries are given up

	n.do(as("ann", moveToListOp("l", 1, "a")), as("ann", todo.Op{Kind: todo.PurgeList, List: "l"}))
	for _, when := range []string{"before the sweep", "after it"} {
		for name, want := range map[string]string{"ann": "Pills a 2", "eve": "Pills ann/a 2", "bob": ""} { // title, list, ID
			got := ""
			for _, m := range n.failedOf(name) {
				got += placeOf(&m.Reminders[0])
			}
			if got != want {
				t.Errorf("%s, %s has %q, want %q", when, name, got, want)
			}
		}
		n.do(sweepCommand(100)) // removes the rows of the purged list
		n.crash()               // restarts the node, which must change nothing
	}
}

// Ann's lists are in Berlin and in Tokyo.
func TestMovedReminderKeepsItsZone(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", zoneOp("l", berlin)), as("ann", addOp("a", "x")), as("ann", zoneOp("a", tokyo)),
		as("ann", timedReminderOp("l")))
	n.elapsed += 1000
	n.fireAt(n.elapsed, "l", 1)
	n.do(as("ann", moveToListOp("l", 1, "a")))
	if x := n.waitingFor("ann")[0].Reminders[0]; x.List != "a" || x.Time != "21:00" || cmp.Or(x.TZ, x.ListTZ) != berlin {
		t.Errorf("21:00 in Berlin is sent as %+v", x)
	}
}

func timedReminderOp(list string) todo.Op {
	op := addReminderOp(list, "Call")
	op.Fields.More.Time = "21:00"
	return op
}

// goldenMovedReminders moves a to-do whose reminder waits for delivery, and purges its old list.
func goldenMovedReminders(n *node) {
	n.addPeople("mo")
	n.account(hashOf("mo"), Target{ID: "mo", Kind: "webhook"})
	n.do(as("mo", timedReminderOp("old")))
	n.elapsed += 1000
	var stored string
	n.viewAs("mo", func(v *View) { stored = v.Stored("old") })
	n.fireAt(n.elapsed, stored, 1)
	n.do(as("mo", moveToListOp("old", 1, "new")), as("mo", todo.Op{Kind: todo.PurgeList, List: "old"}), sweepCommand(maxSweep))
	if all := n.waitingFor("mo"); len(all) != 2 || placeOf(&all[1].Reminders[0]) != "Call new 1" {
		n.tb.Fatalf("the greeting and the reminder are %+v", all)
	}
}
