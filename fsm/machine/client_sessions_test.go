package machine_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"todod/fsm/machine"
)

// A command that is sent again with the same number in its client session gets its first result, and is not applied
// again.
func TestDuplicateCommandAppliesOnce(t *testing.T) {
	n := newNode(t)
	session := n.openSession("n1", "boot1")
	n.do(put("k", "old"))
	const number, lowestOpen = 1, 1
	cmd := numbered(put("k", "new"), session, number, lowestOpen)
	send := func(when string) {
		t.Helper()
		if got := n.do(cmd)[0]; got != "old" {
			t.Errorf("%s: the put replaced %q, want old", when, got)
		}
		n.wantValue("k", "new", 2)
	}
	send("the first time")
	send("at once")
	send("twice")
	must(t, n.Flush())
	send("after a flush")
	n.crash()
	send("after a crash")

	other := newNode(t)
	must(t, n.Flush())
	must(t, installSnapshot(n, other))
	wantSameState(t, n, other)
	n = other
	send("at a node that received the replica")
	n.flushAndCheck()
}

// Each command of a client session carries two numbers: its own, and the lowest that is still unanswered. All numbers
// below the latter are closed. Their results are dropped, and commands with them are refused.
func TestClosedSequenceNumbersAreRefused(t *testing.T) {
	n := newNode(t)
	session := n.openSession("n1", "boot1")
	got := n.do(
		numbered(put("k", "three"), session, 3, 1),
		numbered(put("k", "two"), session, 2, 2),   // closes 1
		numbered(put("k", "one"), session, 1, 1),   // late
		numbered(put("k", "three"), session, 3, 2), // a duplicate
		numbered(put("k", "nine"), session, 9, 9),  // closes all below
		numbered(put("k", "three"), session, 3, 2), // closed by now
		numbered(put("k", "zero"), session, 0, 0),  // closed too
		numbered(put("k", "x"), session+1, 1, 1),   // an unknown session
		numbered(put("k", "ten"), session, 10, 99), // its own number cannot be closed yet
		numbered(put("k", "ten"), session, 10, 99), // a duplicate
	)
	closed := refused(machine.NumberClosed)
	want := []string{"", "three", closed, "", "two", closed, closed, refused(machine.SessionClosed), "nine", "nine"}
	if !slices.Equal(got, want) {
		t.Errorf("got the results %q, want %q", got, want)
	}
	n.wantValue("k", "ten", 4)
	if kept := n.KeptResults()[session]; kept != 1 {
		t.Errorf("%d results are kept, want that of 10 alone", kept)
	}

	// The numbers stay closed after a restart.
	n.flushAndCheck()
	n.crash()
	if kept := n.KeptResults()[session]; kept != 1 {
		t.Errorf("%d results are kept after a crash, want 1", kept)
	}
	if late := n.do(numbered(put("k", "three"), session, 3, 2))[0]; late != closed {
		t.Errorf("late command after a crash: got %q, want %q", late, closed)
	}
	n.flushAndCheck()
}

// Each boot of a node has one client session. A new boot closes the old session, so a command from the old process is
// refused. The sessions of other nodes stay open.
func TestSessionReopens(t *testing.T) {
	n := newNode(t)
	oldSession := n.openSession("n1", "boot1")
	peerSession := n.openSession("n2", "boot1")
	n.do(numbered(put("k", "a"), oldSession, 1, 1), numbered(put("k", "b"), peerSession, 1, 1))
	must(t, n.Flush()) // their results are rows now
	n.do(numbered(put("k", "c"), oldSession, 2, 1))
	if again := n.openSession("n1", "boot1"); again != oldSession {
		t.Errorf("the same boot got session %d, had %d", again, oldSession)
	}

	// n1 restarts, and a command of its old process follows in the same log entry.
	const newSession = 3
	reopen := &machine.Command{Type: typeOpenSession, Payload: []byte("n1=boot2")}
	got := n.do(reopen, numbered(put("k", "a"), oldSession, 1, 1))
	if want := []string{fmt.Sprint(newSession), refused(machine.SessionClosed)}; !slices.Equal(got, want) {
		t.Errorf("a new boot and the old session got %q, want %q", got, want)
	}

	// The new session counts from 1 again. The duplicate from n2 is still recognised.
	got = n.do(numbered(put("k", "d"), newSession, 1, 1), numbered(put("k", "b"), peerSession, 1, 1))
	if want := []string{"c", "a"}; !slices.Equal(got, want) {
		t.Errorf("the puts replaced %q, want %q", got, want)
	}
	n.wantValue("k", "d", 4)

	// A snapshot carries the two open sessions.
	n.flushAndCheck()
	follower := newNode(t)
	must(t, installSnapshot(n, follower))
	wantKeptResults(follower, map[uint64]int{peerSession: 1, newSession: 1})
	wantSameState(t, n, follower)
}

func wantKeptResults(n *node, want map[uint64]int) {
	n.t.Helper()
	if got := n.KeptResults(); !maps.Equal(got, want) {
		n.t.Errorf("the sessions hold %v results, want %v", got, want)
	}
}

// A closed session leaves nothing in memory, whether or not its results were flushed.
func TestClosedSessionsLeaveNothing(t *testing.T) {
	n := newNode(t)
	stays := n.openSession("stays", "boot1")
	n.do(numbered(put("k", "s"), stays, 1, 1))
	for _, flushed := range []bool{true, false} {
		session := n.openSession("leaves", "boot1")
		n.do(numbered(put("k", "x"), session, 1, 1), numbered(put("k", "x"), session, 3, 1))
		if flushed {
			must(t, n.Flush())
		}

		must(t, n.Store().Begin()) // as in Application.Apply
		n.CloseSessionOf("leaves")
		must(t, n.Store().Commit())
		wantKeptResults(n, map[uint64]int{stays: 1})
	}

	n.flushAndCheck()
	n.crash()
	wantKeptResults(n, map[uint64]int{stays: 1})
}

// A session keeps a result only until its sender has the answer. So after 5,000 commands the rows and results are
// bounded by the number of unanswered commands. More would slow down later commands.
func TestClosedResultsAreDeleted(t *testing.T) {
	const commands, perEntry, inFlight = 5000, 100, 256
	n := newNode(t)
	session := n.openSession("n1", "boot1")
	var batch []*machine.Command
	for number := 1; number <= commands; number++ {
		lowestOpen := max(1, number-inFlight)
		batch = append(batch, numbered(put("k", "x"), session, uint64(number), uint64(lowestOpen)))
		if len(batch) == perEntry {
			n.do(batch...)
			batch = nil
		}
	}
	n.wantValue("k", "x", commands)

	rows := 0
	n.Store().Waiting(func(key string, _ []byte) bool {
		if key[0] == machine.TabResult {
			rows++
		}
		return true
	})
	kept := n.KeptResults()[session]
	if rows > 2*inFlight || kept > inFlight+1 {
		t.Errorf("%d rows wait for a flush and %d results are kept after %d commands", rows, kept, commands)
	}
}
