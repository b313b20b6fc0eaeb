package fsm

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"todod/deploy/testseed"
	"todod/fsm/todo"
)

// watchMove returns a check for after a command. From version 4, a moved time keeps its instant if one of the lists keeps its zone.
func (g *randomLog) watchMove(ops []todo.Op) (check func(Result)) {
	op, keeps := ops[0], false
	if len(ops) > 1 || op.Kind != todo.Move {
		return func(Result) {}
	}
	var old todo.Entry
	g.read(func(v *View) {
		old, _ = v.Entry(op.List, op.ID)
		for _, name := range []string{op.List, op.To} {
			l, _ := v.List(name)
			keeps = keeps || l.KeepsZone(len(v.Shares(name)) > 0)
		}
	})
	return func(res Result) {
		was := old.More.Get()
		if res.Code != todo.OK || g.history[len(g.history)-1].Version < movedInstantsVersion || !keeps || was.Time == "" {
			return
		}
		g.read(func(v *View) {
			from, to, e := first(v.List(op.List)), first(v.List(op.To)), res.Items[0].Entry
			want, is := cmp.Or(was.TZ, from.Zone()), e.More.Get()
			if got := cmp.Or(is.TZ, to.Zone()); e.Date != old.Date || is.Time != was.Time || want != "" && got != want {
				g.t.Errorf("rev %d moved %s %s in %q to %s %s in %q", res.Rev, old.Date, was.Time, want, e.Date, is.Time, got)
			}
		})
	}
}

// A reminder waits while its to-do moves, and other to-dos and lists are deleted.
func TestWaitingReminderOutlastsRandomMoves(t *testing.T) {
	for _, seed := range testseed.Cases(t, 100) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			n, r := newFamily(t), rand.New(rand.NewPCG(seed, 5))
			n.do(as("ann", addReminderOp("l", "Pills")))
			n.elapsed += 1000
			n.fireAt(n.elapsed, "l", 1)
			list, id, moved, steps := "l", uint64(1), uint64(0), []string{}
			do := func(ops ...todo.Op) Result { return n.do(as("ann", ops...))[0] }
			for range 25 {
				other, step := string("labc"[r.IntN(4)]), []string{"move", "move", "undo", "erase", "purge", "delete list", "purge list", "sweep"}[r.IntN(8)]
				switch {
				case step == "move" && other != list:
					res := do(moveToListOp(list, id, other))
					list, id, moved = other, res.Items[0].Entry.ID, res.Rev
				case step == "undo" && moved > 0:
					if res := do(todo.Op{Kind: todo.Undo, Rev: moved}); res.Code == todo.OK { // it is refused if the old list is gone
						moved = res.Rev // the next undo moves it again
					}
					list, id = n.find("Pills", "l", "a", "b", "c")
				case step == "erase":
					n.account(hashOf("ann"), EraseMoved{other, []uint64{1, 2, 3, 4}})
				case step == "purge":
					do(deleteAndPurgeOps(other, do(addOp(other, "x")).Items[0].Entry.ID)...)
				case step == "delete list" && other != list:
					do(deleteListOp(other))
				case step == "purge list" && other != list:
					do(todo.Op{Kind: todo.PurgeList, List: other})
				case step == "sweep":
					n.do(sweepCommand(100))
				default:
					continue
				}
				steps = append(steps, step+" "+other)
				if all := n.waitingFor("ann"); len(all) != 1 || len(all[0].Reminders) != 1 || placeOf(&all[0].Reminders[0]) != fmt.Sprint("Pills ", list, " ", id) {
					t.Fatalf("after %s, it is %d in %s: %+v", strings.Join(steps, ", "), id, list, all)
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

func placeOf(x *Reminder) string { return fmt.Sprint(x.Title, " ", x.List, " ", x.ID) }

func TestFailedReminderFollowsItsToDoOutOfADeletedList(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addReminderOp("l", "Pills")), as("ann", addOp("a", "x")), as("ann", shareOp("a", "eve", todo.Read)))
	n.elapsed += 1000
	n.fireAt(n.elapsed, "l", 1)
	n.failAll()
	n.do(as("ann", moveToListOp("l", 1, "a")), as("ann", todo.Op{Kind: todo.PurgeList, List: "l"}))
	for _, when := range []string{"before the sweep", "after it"} {
		for name, want := range map[string]string{"ann": "Pills a 2", "eve": "Pills ann/a 2", "bob": ""} {
			got := ""
			for _, m := range n.failedOf(name) {
				got += placeOf(&m.Reminders[0])
			}
			if got != want {
				t.Errorf("%s, %s has %q, want %q", when, name, got, want)
			}
		}
		n.do(sweepCommand(100))
		n.crash()
	}
}

// Ann's lists are in Berlin and in Tokyo.
func TestMovedReminderKeepsItsZone(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", zoneOp("l", berlin)), as("ann", addOp("a", "x")), as("ann", zoneOp("a", tokyo)), as("ann", timedReminderOp("l")))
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
