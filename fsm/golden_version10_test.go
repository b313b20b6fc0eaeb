package fsm

import (
	"fmt"
	"strings"

	"todod/fsm/todo"
)

// goldenVersion10 uses the rules of version 10 that the other steps do not reach.
func goldenVersion10(n *node) {
	n.addPeople("tia")
	goldenHiddenShare(n)
	goldenBusyValue(n)
	goldenNewSubtask(n)
	goldenFormerZone(n)
	goldenExpiredRetry(n)
	goldenBoundedEvents(n)

	n.account(hashOf("tia"), Target{ID: "of tia", Kind: "webhook"})
	n.want(todo.OK, new(SetPerson{Person{ID: idOf("tia"), Password: "another"}}.Command(hashOf("tia"))))
}

func goldenHiddenShare(n *node) {
	n.want(todo.OK, as("tia", shareOp("for the robot", "robot", todo.Read)))
	n.want(HidesShared, as("of the robot", valueOp("for the robot", "k", "v", 0)))
}

func goldenBusyValue(n *node) {
	for i := range busyKey + 2 {
		put := combinedCommand(valueOp("busy", "k", fmt.Sprint(i, strings.Repeat("v", 60)), 0))
		put.Principal = hashOf("tia")
		n.want(todo.OK, put)
	}
}

func goldenNewSubtask(n *node) {
	seen := n.want(todo.OK, as("tia", addOp("trip", "Pack")))
	subtask := addOp("trip", "Socks")
	subtask.Fields.More = &todo.More{Parent: 1}
	n.want(todo.OK, as("tia", subtask))

	remove := deleteOp("trip", 1)
	remove.SubtasksAsOf = seen.Rev
	n.want(todo.Precondition, as("tia", remove))
}

// goldenFormerZone moves a list to another zone after its reminder has rung, and then edits the to-do.
func goldenFormerZone(n *node) {
	n.want(todo.OK, as("tia", timedReminderOp("calls")))
	n.elapsed += 1000
	var stored string
	n.viewAs("tia", func(v *View) { stored = v.Stored("calls") })
	n.fireAt(n.elapsed, stored, 1)
	n.want(todo.OK, as("tia", zoneOp("calls", tokyo)))
	n.want(todo.OK, as("tia", titleOp("calls", 1, "Call again")))
	n.account(hashOf("tia"), Preference{TimeZone, newYork})
}

func goldenExpiredRetry(n *node) {
	put := valueOp("leases", "k", "secret", 30)
	created := n.want(todo.OK, keyed(as("tia", put), "the key of a lease"))
	n.want(todo.OK, as("tia", expireOp(created)))
	n.elapsed += 2 * 60_000
	n.want(todo.OK, keyed(as("tia", put), "the key of a lease"))
}

// goldenBoundedEvents makes over 1 MiB of changes with small commands, and lowers events_mib below that for one sweep.
func goldenBoundedEvents(n *node) {
	setSize := func(mib uint64) {
		settings := NewCommand(TypeSettings, Settings{EventsMiB: mib}.Encode())
		settings.Principal = Root
		n.want(todo.OK, &settings)
	}
	n.want(todo.OK, as("tia", notesOp(todo.Add, "long", 0, strings.Repeat("n", 16_000))))
	for i := range 70 {
		n.want(todo.OK, as("tia", titleOp("long", 1, fmt.Sprint(i))))
	}

	before := n.r.meta.FirstChange
	setSize(1)
	n.do(sweepCommand(maxSweep))
	if n.r.meta.FirstChange == before {
		n.tb.Fatal("the sweep kept all changes, although they exceed events_mib")
	}
	setSize(9)
}
