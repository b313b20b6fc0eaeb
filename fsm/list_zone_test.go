package fsm

import (
	"slices"
	"testing"

	"todod/fsm/todo"
)

const newYork, berlin, tokyo = "America/New_York", "Europe/Berlin", "Asia/Tokyo"

func zoneOp(list, zone string) todo.Op {
	return todo.Op{Kind: todo.PatchList, List: list, ListFields: &todo.ListFields{Set: todo.ListTZ, ListMore: todo.ListMore{TZ: zone}}}
}

func chosenOp(list string, chosen bool) todo.Op {
	return todo.Op{Kind: todo.PatchList, List: list, ListFields: &todo.ListFields{Set2: todo.ListTZChosen, ListMore: todo.ListMore{TZChosen: chosen}}}
}

// timedOp adds a to-do at 21:00.
func timedOp(list, zone string) todo.Op {
	op := addOp(list, "call")
	op.Fields.Set, op.Fields.More = todo.FieldTime|todo.FieldTZ, &todo.More{Time: "21:00", TZ: zone}
	return op
}

func goldenZones(n *node) {
	n.addPeople("zia", "zed")
	n.account(hashOf("zia"), Preference{TimeZone, newYork})
	n.do(as("zia", shareOp("shared", "zed", todo.Write)), as("zia", addOp("chosen", "a")), as("zia", zoneOp("chosen", tokyo)))
	n.do(as("zia", addOp("private", "a")), as("zia", chosenOp("private", true)), as("zia", chosenOp("private", false)))
	n.do(fromZone(berlin, "zia", addOp("shared", "b"), addOp("chosen", "b"), addOp("private", "b")))
	n.do(fromZone(berlin, "zia", timedOp("private", "")), fromZone(berlin, "zia", todo.Op{Kind: todo.Move, List: "private", ID: 3, To: "chosen"}))
	n.do(as("zed", shareOp("none", "zia", todo.Read)))
	n.account(hashOf("zed"), Preference{TimeZone, berlin})
}

// wantZone checks the stored zone of a list of the first person.
func (n *node) wantZone(when, list, zone string, chosen bool) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	if l, _ := v.List(list); l.More.Get().TZ != zone || l.More.Get().TZChosen != chosen {
		n.tb.Fatalf("%s, %s has %+v, want the zone %q and chosen %v", when, list, l.More.Get(), zone, chosen)
	}
}

func (n *node) undoAs(name string, rev uint64) todo.Code {
	return n.do(as(name, todo.Op{Kind: todo.Undo, Rev: rev}))[0].Code
}

func TestOnlyPrivateListsFollowTheirOwner(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	n.do(fromZone(newYork, "ann", addOp("shared", "a"), addOp("private", "a"), addOp("chosen", "a")))
	n.do(as("ann", shareOp("shared", "eve", todo.Write)), as("ann", zoneOp("chosen", tokyo)))
	trip := n.do(fromZone(berlin, "ann", doneOp("shared", 1), doneOp("private", 1), doneOp("chosen", 1)))[0]
	n.wantZone("on a journey", "shared", newYork, false)
	n.wantZone("on a journey", "private", berlin, false)
	n.wantZone("on a journey", "chosen", tokyo, true)

	v := n.view()
	changes, _, _ := v.Changes("", trip.Rev-1, 1, 1<<20)
	v.Close()
	if items := changes[0].Items; len(trip.Items) != 3 || len(items) != 4 || items[3].Kind != todo.PatchList || items[3].List != "private" {
		t.Errorf("got %d results and the change %+v, want 3 results, and a fourth item for the list that moved", len(trip.Items), items)
	}
	if code := n.undoAs("ann", trip.Rev); code != todo.OK {
		t.Fatalf("the undo of the ticks has code %d", code)
	}
	n.wantZone("after the undo of a tick", "private", berlin, false)

	n.do(as("ann", chosenOp("chosen", false)), as("ann", shareOp("shared", "eve", todo.NoRight)))
	n.do(fromZone(berlin, "ann", addOp("shared", "b"), addOp("chosen", "b")))
	n.wantZone("when nobody shares it", "shared", berlin, false)
	n.wantZone("when the choice is withdrawn", "chosen", berlin, false)
	n.flushAndCheck()
}

// Eve is in New York, and Ann's shared lists keep Berlin's time. A to-do rings at the same instant in each list.
func TestMovedTimeKeepsItsInstant(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		version            uint64
		from, to, tz, want string
	}{
		{4, "mine", "ann/home", "", newYork},
		{4, "ann/home", "mine", "", berlin},
		{4, "ann/home", "new", "", berlin},
		{4, "mine", "ann/home", tokyo, tokyo},
		{4, "ann/home", "ann/work", "", ""},
		{4, "mine", "old", "", ""}, // both follow her
		{3, "mine", "ann/home", "", ""},
	} {
		for _, kind := range []todo.Kind{todo.Move, todo.Copy} {
			n := newNode(t)
			n.do(versionCommand(c.version))
			n.addPeople("ann", "eve")
			n.account(hashOf("ann"), Preference{TimeZone, berlin})
			n.do(as("ann", shareOp("home", "eve", todo.Write)), as("ann", shareOp("work", "eve", todo.Write)), fromZone(tokyo, "eve", addOp("old", "a")))
			n.do(fromZone(newYork, "eve", timedOp(c.from, c.tz)), fromZone(newYork, "eve", addOp(c.from, "no time")))
			res := n.do(fromZone(newYork, "eve", todo.Op{Kind: kind, List: c.from, ID: 1, To: c.to}, todo.Op{Kind: kind, List: c.from, ID: 2, To: c.to}))[0]
			if res.Code != todo.OK {
				t.Fatalf("%+v: code %d", c, res.Code)
			}
			if timed, plain := res.Items[0].Entry.More.Get(), res.Items[1].Entry.More.Get(); timed.Time != "21:00" || timed.TZ != c.want || plain.TZ != "" {
				t.Errorf("%+v, kind %d: got %s in %q, and %q without a time", c, kind, timed.Time, timed.TZ, plain.TZ)
			}
			if code := n.undoAs("eve", res.Rev); code != todo.OK {
				t.Fatalf("%+v: the undo has code %d", c, code)
			}
			if e := n.entryFor("eve", c.from, 1); e.More.Get().TZ != c.tz {
				t.Errorf("%+v: the zone %q after the undo", c, e.More.Get().TZ)
			}
			n.flushAndCheck()
		}
	}
}

func TestOnlyTheOwnerChoosesAZone(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	n.account(hashOf("ann"), Preference{TimeZone, newYork})
	n.do(as("ann", shareOp("l", "eve", todo.Write)))
	n.wantZone("after sharing", "l", newYork, false)
	res := n.do(as("eve", zoneOp("ann/l", newYork)), as("eve", zoneOp("ann/l", tokyo)), as("eve", chosenOp("ann/l", true)))
	if res[0].Code != todo.OK || res[1].Code != NotOwnersZone || res[2].Code != NotOwnersZone {
		t.Errorf("a guest gets the codes %d, %d and %d", res[0].Code, res[1].Code, res[2].Code)
	}
	n.wantZone("after a guest named its zone", "l", newYork, false)

	choice := n.do(as("ann", zoneOp("l", newYork)))[0].Rev
	if code := n.undoAs("eve", choice); code != Forbidden {
		t.Errorf("a guest's undo of the choice has code %d", code)
	}
	n.wantZone("after the choice", "l", newYork, true)
	n.undoAs("ann", choice)
	n.wantZone("after its undo", "l", newYork, false)

	n.account(hashOf("ann"), Preference{TimeZone, berlin})
	n.wantZone("with a new preference", "l", newYork, false)
	n.do(as("ann", zoneOp("l", "")))
	n.wantZone("when it is set to the owner's", "l", berlin, false)
}

func TestSharedListWithoutAZoneTakesTheFirst(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	n.do(as("ann", shareOp("a", "eve", todo.Write)), as("ann", shareOp("b", "eve", todo.Write)))
	n.do(fromZone(tokyo, "eve", addOp("ann/a", "x")), fromZone(berlin, "ann", addOp("a", "y")), fromZone(tokyo, "ann", addOp("a", "z")))
	n.wantZone("after three writes", "a", berlin, false)
	n.account(hashOf("ann"), Preference{TimeZone, newYork}, Preference{TimeZone, tokyo})
	n.wantZone("after two preferences", "b", newYork, false)
}

func TestRiseToVersion3StoresTheZonesOfSharedLists(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.do(versionCommand(2))
	n.addPeople("ann", "eve")
	n.account(hashOf("ann"), Preference{TimeZone, newYork})
	n.do(as("ann", shareOp("none", "eve", todo.Read)), as("ann", shareOp("own", "eve", todo.Read)), as("ann", addOp("private", "a")))
	n.do(as("ann", zoneOp("own", tokyo)), fromZone(berlin, "ann", addOp("own", "a")))
	n.wantZone("at version 2", "own", berlin, false)
	n.wantZone("at version 2", "none", "", false)
	n.do(versionCommand(3))
	n.wantZone("at version 3", "own", berlin, false)
	n.wantZone("at version 3", "none", newYork, false)
	n.wantZone("at version 3", "private", "", false)
	n.flushAndCheck()
}

func TestPreferencesMoveOnlyTheClocksOfTheirOwner(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann", "bob", "eve")
	n.do(as("ann", addOp("a", "x")), as("bob", addOp("b", "x")), as("eve", addOp("e", "x")))
	want := func(person string, changes []AccountCommand, known bool, lists ...string) {
		t.Helper()
		before, _ := n.r.Reminders()
		n.account(hashOf(person), changes...)
		v := n.view()
		defer v.Close()
		if got, ok := v.ListsWithNewClocks(before.Clocks); ok != known || !slices.Equal(got, lists) {
			t.Errorf("%s sets %v: got %q and %v, want %q and %v", person, changes[0], got, ok, lists, known)
		}
	}
	want("bob", []AccountCommand{Preference{SummaryAt, "07:00"}}, true)
	want("bob", []AccountCommand{Preference{TimeZone, berlin}, Preference{RemindAt, "08:00"}}, true, ownedPrefix+idOf("bob")+"/b")
	want("bob", []AccountCommand{Preference{TimeZone, berlin}}, true)
	want("ann", []AccountCommand{Preference{RemindAt, "08:00"}}, true, "a")
	want("eve", slices.Repeat([]AccountCommand{Preference{SummaryAt, "07:00"}}, maxClockChanges+1), false)
}
