package fsm

import (
	"strings"
	"testing"

	"todod/fsm/todo"
)

// A token for the list l must not reach an earlier list of that name after the cluster's time is set back. A token from
// version 2 does not know the rev at which it was made, so the step back sets it.
func TestOlderScopeDoesNotReachBackAfterAStepBack(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.do(versionCommand(2))
	n.addPeople("ann")
	n.passTime(40 * dayMS)
	n.do(as("ann", addOp("l", "diary")), as("ann", deleteListOp("l")), as("ann", addOp("l", "milk")))
	n.addToken("token", "ann", "l")
	n.do(versionCommand(3))
	n.setTime(TimeForced, hourMS)
	if code := n.do(as("token", untrashListOp("l", "")))[0].Code; code != todo.NoTrashedList {
		t.Errorf("the token restores the list: got code %d, want NoTrashedList", code)
	}
}

// A list is deleted while the clock is ahead. A later token for its name must not reach it, also after the time has gone back.
func TestScopeDoesNotReachBackAfterAStepBack(t *testing.T) {
	t.Parallel()
	n := newCurrentNode(t)
	n.addPeople("ann")

	// With the clock 40 days ahead, the list with "diary" is deleted, and a list with "milk" takes its name.
	n.setTime(TimeJumped, 40*dayMS)
	n.do(as("ann", addOp("l", "diary")))
	backup := n.backup()
	deleted := n.do(as("ann", deleteListOp("l")))[0].Rev
	n.do(as("ann", addOp("l", "milk")))
	n.passTime(1000)

	// One token is made before the time steps back, and one after.
	n.addToken("before", "ann", "l")
	n.setTime(TimeCorrected, minute)
	n.addToken("after", "ann", "l")
	n.passTime(1000)
	n.flush()
	n.crash()

	// Neither token can read, restore or purge the deleted list.
	for _, token := range []string{"before", "after"} {
		v := n.view()
		v.As(hashOf(token), 0)
		changes, _, _ := v.Changes("", 0, 100, 1<<20)
		v.Close()
		titles := ""
		for _, c := range changes {
			titles += c.Items[0].Entry.Title
		}
		if strings.Contains(titles, "diary") || !strings.Contains(titles, "milk") {
			t.Errorf("the token from %s the step sees the changes %q, want only milk", token, titles)
		}
		if code := n.do(as(token, untrashListOp("l", "")))[0].Code; code != todo.NoTrashedList {
			t.Errorf("the token from %s the step restores the list: code %d", token, code)
		}
		if code := n.account(hashOf(token), PurgeDeleted{"l", deleted}); code != todo.NoTrashedList {
			t.Errorf("the token from %s the step purges the list: code %d", token, code)
		}
	}

	// Both can delete and restore the list for which they were made.
	for _, token := range []string{"before", "after"} {
		deleteCode := n.do(as(token, deleteListOp("l")))[0].Code
		untrashCode := n.do(as(token, untrashListOp("l", "")))[0].Code
		if deleteCode != todo.OK || untrashCode != todo.OK {
			t.Errorf("the token from %s the step cannot delete and restore its own list", token)
		}
	}

	// The backup has only the older list, so restoring it ends both tokens.
	n.restoreFrom(backup)
	if n.isSignedIn("before") || n.isSignedIn("after") {
		t.Error("a restore gives a token the older list")
	}
}
