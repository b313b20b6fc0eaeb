package fsm

import (
	"slices"
	"testing"

	"todod/fsm/todo"
)

const newYork, berlin, tokyo = "America/New_York", "Europe/Berlin", "Asia/Tokyo"

// Whether the owner has chosen the time zone of a list. A chosen zone does not follow the owner.
const (
	zoneChosen    = true
	zoneNotChosen = false
)

// zoneOp chooses the time zone of a list. "" goes back to the owner's zone.
func zoneOp(list, zone string) todo.Op {
	return todo.Op{Kind: todo.PatchList, List: list,
		ListFields: &todo.ListFields{Set: todo.ListTZ, ListMore: todo.ListMore{TZ: zone}}}
}

// chosenOp sets whether the present zone of a list counts as chosen.
func chosenOp(list string, chosen bool) todo.Op {
	return todo.Op{Kind: todo.PatchList, List: list,
		ListFields: &todo.ListFields{Set2: todo.ListTZChosen, ListMore: todo.ListMore{TZChosen: chosen}}}
}

// timedOp adds a to-do at 21:00.
func timedOp(list, zone string) todo.Op {
	op := addOp(list, "call")
	op.Fields.Set, op.Fields.More = todo.FieldTime|todo.FieldTZ, &todo.More{Time: "21:00", TZ: zone}
	return op
}

// goldenZones lets the owner of a shared list, a private list and a list with a chosen zone travel.
func goldenZones(n *node) {
	n.addPeople("zia", "zed")
	n.account(hashOf("zia"), Preference{TimeZone, newYork})
	n.do(as("zia", shareOp("shared", "zed", todo.Write)), as("zia", addOp("chosen", "a")), as("zia", zoneOp("chosen", tokyo)))
	n.do(as("zia", addOp("private", "a")), as("zia", chosenOp("private", true)), as("zia", chosenOp("private", false)))
	n.do(fromZone(berlin, "zia", addOp("shared", "b"), addOp("chosen", "b"), addOp("private", "b")))
	n.do(fromZone(berlin, "zia", timedOp("private", "")), fromZone(berlin, "zia", moveToListOp("private", 3, "chosen")))
	n.do(as("zed", shareOp("none", "zia", todo.Read)))
	n.account(hashOf("zed"), Preference{TimeZone, berlin})
	n.do(fromZone("UTC", "zed", timedOp("new", "")))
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

// Ann travels from New York to Berlin. Up to version 8, a list that she writes to takes her new time zone, unless it is shared or she has
// chosen its zone.
func TestOnlyPrivateListsFollowTheirOwner(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.do(versionCommand(8))
	n.addPeople("ann", "eve")
	n.do(fromZone(newYork, "ann", addOp("shared", "a"), addOp("private", "a"), addOp("chosen", "a")))
	n.do(as("ann", shareOp("shared", "eve", todo.Write)), as("ann", zoneOp("chosen", tokyo)))
	trip := n.do(fromZone(berlin, "ann", doneOp("shared", 1), doneOp("private", 1), doneOp("chosen", 1)))[0]
	n.wantZone("on a journey", "shared", newYork, zoneNotChosen)
	n.wantZone("on a journey", "private", berlin, zoneNotChosen)
	n.wantZone("on a journey", "chosen", tokyo, zoneChosen)

	// The new zone is in the change log, but not in the result. An undo does not revert it.
	v := n.view()
	changes, _, _ := v.Changes("", trip.Rev-1, 1, 1<<20)
	v.Close()
	items := changes[0].Items
	if len(trip.Items) != 3 || len(items) != 4 || items[3].Kind != todo.PatchList || items[3].List != "private" {
		t.Errorf("got %d results and the change %+v, want 3 results, and a fourth item for the list that moved",
			len(trip.Items), items)
	}
	code := n.undoAs("ann", trip.Rev)
	if code != todo.OK {
		t.Fatalf("the undo of the ticks has code %d", code)
	}
	n.wantZone("after the undo of a tick", "private", berlin, zoneNotChosen)

	// Without the choice and the share, the other lists follow her too.
	n.do(as("ann", chosenOp("chosen", zoneNotChosen)), as("ann", shareOp("shared", "eve", todo.NoRight)))
	n.do(fromZone(berlin, "ann", addOp("shared", "b"), addOp("chosen", "b")))
	n.wantZone("when nobody shares it", "shared", berlin, zoneNotChosen)
	n.wantZone("when the choice is withdrawn", "chosen", berlin, zoneNotChosen)
	n.flushAndCheck()
}

// Eve is in New York, and Ann's shared lists keep Berlin's time. From cluster version 4, a to-do at 21:00 that is moved
// or copied to a list in another zone takes the zone of its old list along, so that it is due at the same instant.
func TestMovedTimeKeepsItsInstant(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		version  uint64
		from, to string // lists, as Eve names them
		tz, want string // the to-do's own zone before and after; "" means that of its list
	}{
		{4, "mine", "ann/home", "", newYork},
		{4, "ann/home", "mine", "", berlin},
		{4, "ann/home", "new", "", berlin}, // a new list takes Eve's zone
		{4, "mine", "ann/home", tokyo, tokyo},
		{4, "ann/home", "ann/work", "", ""}, // both lists are in Berlin
		{4, "mine", "old", "", ""},          // last written from Tokyo, but her private lists follow her
		{3, "mine", "ann/home", "", ""},
		{9, "mine", "ann/home", "", newYork},
		{9, "ann/home", "new", "", berlin},
		{9, "mine", "new", "", ""},
		{9, "mine", "old", "", newYork}, // that list stays in Tokyo
	} {
		for _, kind := range []todo.Kind{todo.Move, todo.Copy} {
			n := newNode(t)
			n.do(versionCommand(c.version))
			n.addPeople("ann", "eve")
			n.account(hashOf("ann"), Preference{TimeZone, berlin})
			n.do(as("ann", shareOp("home", "eve", todo.Write)), as("ann", shareOp("work", "eve", todo.Write)),
				fromZone(tokyo, "eve", addOp("old", "a")))

			// Eve adds a to-do with a time and one without, and transfers both. The second needs no zone.
			n.do(fromZone(newYork, "eve", timedOp(c.from, c.tz)), fromZone(newYork, "eve", addOp(c.from, "no time")))
			res := n.do(fromZone(newYork, "eve",
				todo.Op{Kind: kind, List: c.from, ID: 1, To: c.to},
				todo.Op{Kind: kind, List: c.from, ID: 2, To: c.to}))[0]
			if res.Code != todo.OK {
				t.Fatalf("%+v: code %d", c, res.Code)
			}
			timed := res.Items[0].Entry.More.Get()
			plain := res.Items[1].Entry.More.Get()
			if timed.Time != "21:00" || timed.TZ != c.want || plain.TZ != "" {
				t.Errorf("%+v, kind %d: got %s in %q, and %q without a time", c, kind, timed.Time, timed.TZ, plain.TZ)
			}

			// After an undo, the original has the zone that it began with.
			code := n.undoAs("eve", res.Rev)
			if code != todo.OK {
				t.Fatalf("%+v: the undo has code %d", c, code)
			}
			if e := n.entryFor("eve", c.from, 1); e.More.Get().TZ != c.tz {
				t.Errorf("%+v: the zone %q after the undo", c, e.More.Get().TZ)
			}
			n.flushAndCheck()
		}
	}
}

// A shared list starts in its owner's time zone. Only the owner can change that zone, or mark it as chosen.
func TestOnlyTheOwnerChoosesAZone(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	n.account(hashOf("ann"), Preference{TimeZone, newYork})
	n.do(as("ann", shareOp("l", "eve", todo.Write)))
	n.wantZone("after sharing", "l", newYork, zoneNotChosen)

	// A guest may only repeat the present zone, which does not make it a choice.
	res := n.do(as("eve", zoneOp("ann/l", newYork)),
		as("eve", zoneOp("ann/l", tokyo)),
		as("eve", chosenOp("ann/l", zoneChosen)))
	if res[0].Code != todo.OK || res[1].Code != NotOwnersZone || res[2].Code != NotOwnersZone {
		t.Errorf("a guest gets the codes %d, %d and %d, want OK and twice NotOwnersZone",
			res[0].Code, res[1].Code, res[2].Code)
	}
	n.wantZone("after a guest named its zone", "l", newYork, zoneNotChosen)

	// The same operation by the owner is a choice, which only she can undo.
	choice := n.do(as("ann", zoneOp("l", newYork)))[0].Rev
	code := n.undoAs("eve", choice)
	if code != Forbidden {
		t.Errorf("a guest's undo of the choice has code %d, want Forbidden", code)
	}
	n.wantZone("after the choice", "l", newYork, zoneChosen)
	n.undoAs("ann", choice)
	n.wantZone("after its undo", "l", newYork, zoneNotChosen)

	// The list takes her new preference only when she resets its zone.
	n.account(hashOf("ann"), Preference{TimeZone, berlin})
	n.wantZone("with a new preference", "l", newYork, zoneNotChosen)
	n.do(as("ann", zoneOp("l", "")))
	n.wantZone("when it is set to the owner's", "l", berlin, zoneNotChosen)
}

// A shared list without a time zone keeps the first that its owner reveals, by a write or by a preference.
func TestSharedListWithoutAZoneTakesTheFirst(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann", "eve")
	n.do(as("ann", shareOp("a", "eve", todo.Write)), as("ann", shareOp("b", "eve", todo.Write)))
	n.do(fromZone(tokyo, "eve", addOp("ann/a", "x")),
		fromZone(berlin, "ann", addOp("a", "y")),
		fromZone(tokyo, "ann", addOp("a", "z")))
	n.wantZone("after three writes", "a", berlin, zoneNotChosen)
	n.account(hashOf("ann"), Preference{TimeZone, newYork}, Preference{TimeZone, tokyo})
	n.wantZone("after two preferences", "b", newYork, zoneNotChosen)
}

// The upgrade to cluster version 3 gives the owner's time zone to each shared list that has none. Shared lists with
// their own zone and private lists stay as they are.
func TestRiseToVersion3StoresTheZonesOfSharedLists(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.do(versionCommand(2))
	n.addPeople("ann", "eve")
	n.account(hashOf("ann"), Preference{TimeZone, newYork})
	n.do(as("ann", shareOp("none", "eve", todo.Read)), as("ann", shareOp("own", "eve", todo.Read)),
		as("ann", addOp("private", "a")))

	// At version 2, even a zone that was set follows the owner's next write.
	n.do(as("ann", zoneOp("own", tokyo)), fromZone(berlin, "ann", addOp("own", "a")))
	n.wantZone("at version 2", "own", berlin, zoneNotChosen)
	n.wantZone("at version 2", "none", "", zoneNotChosen)

	n.do(versionCommand(3))
	n.wantZone("at version 3", "own", berlin, zoneNotChosen)
	n.wantZone("at version 3", "none", newYork, zoneNotChosen)
	n.wantZone("at version 3", "private", "", zoneNotChosen)
	n.flushAndCheck()
}

// A person's time zone and time for reminders decide when the alarms of their lists ring. After a change of
// preferences, ListsWithNewClocks names only the lists whose alarms the leader must schedule again.
func TestPreferencesMoveOnlyTheClocksOfTheirOwner(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann", "bob", "eve")
	n.do(as("ann", addOp("a", "x")), as("bob", addOp("b", "x")), as("eve", addOp("e", "x")))

	// want applies a person's changes, and checks the stored names of the affected lists.
	const listsKnown, anyList = true, false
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

	want("bob", []AccountCommand{Preference{SummaryAt, "07:00"}}, listsKnown) // moves no alarm
	want("bob", []AccountCommand{Preference{TimeZone, berlin}, Preference{RemindAt, "08:00"}}, listsKnown,
		ownedPrefix+idOf("bob")+"/b")
	want("bob", []AccountCommand{Preference{TimeZone, berlin}}, listsKnown)       // the same zone again
	want("ann", []AccountCommand{Preference{RemindAt, "08:00"}}, listsKnown, "a") // the first person's lists have no prefix

	// After more changes than the replica remembers, any list may be affected.
	want("eve", slices.Repeat([]AccountCommand{Preference{SummaryAt, "07:00"}}, maxClockChanges+1), anyList)
}
