package fsm

import (
	"fmt"
	"testing"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// goldenRights shares a list and makes tokens for the guest. It then renames the list and ends the share.
func goldenRights(n *node) {
	n.addPeople("hal", "gus")
	n.do(as("hal", shareOp("l", "gus", todo.Write)), as("gus", addOp("hal/l", "x")))
	n.addToken("of gus", "gus")
	n.addToken("for l", "gus", "hal/l")
	n.account(hashOf("of gus"), Target{ID: "t", Kind: "webhook", Address: "https://example.org"},
		Preference{TimeZone, "Europe/Berlin"})
	n.do(as("hal", renameListOp("l", "m")), as("hal", shareOp("m", "gus", todo.NoRight)))
}

// If the cluster still has a list, under whatever name, a restore keeps the lower of the present right and the
// backup's. The shares of other lists come back, and are reported.
func TestRestoreRaisesNoRight(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "bob", "eve")
	for _, list := range []string{"same", "withdrawn", "lowered", "renamed", "trashed", "purged"} {
		n.do(as("ann", shareOp(list, "bob", todo.Write)))
	}
	n.do(as("ann", shareOp("raised", "bob", todo.Read)), as("ann", shareOp("purged", "eve", todo.Read)),
		as("ann", addOp("diary", "private")))
	b := n.backup()

	// After the backup, each list or its share changes as the list's name says.
	n.elapsed += 10
	for _, op := range []todo.Op{
		shareOp("withdrawn", "bob", todo.NoRight),
		shareOp("lowered", "bob", todo.Read),
		shareOp("raised", "bob", todo.Write),
		renameListOp("renamed", "m"), shareOp("m", "bob", todo.NoRight),
		shareOp("renamed", "bob", todo.Write), // a new list with the old name
		shareOp("trashed", "bob", todo.NoRight), deleteListOp("trashed"),
		{Kind: todo.PurgeList, List: "purged"},
		deleteListOp("diary"), addOp("diary", "new"),
	} {
		n.do(as("ann", op))
	}
	n.addToken("token", "ann", "m", "diary")
	n.account(Root, SetPerson{Person{ID: idOf("eve"), Role: Dismissed}})

	// The token follows m back to its old name. It was made for the new diary, so it does not get the old one.
	n.stageBackup(b)
	n.do(restoreCommand(b, 99))
	got := n.listsFor("bob", "") + "; " + n.listsFor("token", "")
	if want := "ann/lowered ann/purged ann/raised ann/same; renamed"; got != want {
		t.Errorf("Bob and the token have the lists %q, want %q", got, want)
	}
	n.flushAndCheck()
	v := n.view()
	defer v.Close()
	v.As(hashOf("bob"), 0)
	for list, want := range map[string]todo.Right{
		"same": todo.Write, "lowered": todo.Read, "raised": todo.Read, "purged": todo.Write,
	} {
		if got := v.May("ann/" + list); got != want {
			t.Errorf("the right to %s is %d, want %d", list, got, want)
		}
	}
	// Eve's share of the purged list is not reported, because she was dismissed.
	if got := v.ReturnedShares(); len(got) != 1 || got[0] != (ReturnedShare{"ann/purged", Share{"bob", todo.Write}}) {
		t.Errorf("the shares that came back are %v, want only bob's of ann/purged", got)
	}
}

// At most maxShared lists are shared with one person. At the limit a right can still change, and the share of a deleted
// list makes room.
func TestLimitOfShares(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "bob", "eve")
	for i := range maxShared {
		n.elapsed += minute // stays within the rate limit for new shares
		n.do(as("ann", shareOp(fmt.Sprint("l", i), "bob", todo.Write)))
	}
	for i, step := range []struct {
		cmd  *machine.Command
		want todo.Code
	}{
		{as("eve", shareOp("a", "bob", todo.Read)), SharesFull},
		{as("ann", shareOp("l1", "bob", todo.Read)), todo.OK},
		{as("ann", deleteListOp("l7")), todo.OK},
		{as("eve", shareOp("a", "bob", todo.Read)), todo.OK},
		{as("eve", shareOp("b", "bob", todo.Read)), SharesFull},
	} {
		if got := n.do(step.cmd)[0].Code; got != step.want {
			t.Errorf("step %d: code %d, want %d", i, got, step.want)
		}
	}
}

// The index of changes by person is trimmed with the changes.
func TestAudienceIsTrimmed(t *testing.T) {
	n := newCurrentNode(t)
	n.r.limits.minChanges = 1
	n.addPeople("ann", "bob")
	n.do(as("ann", shareOp("l", "bob", todo.Write)), as("ann", addOp("l", "x")))
	n.doAt(2*dayMS, as("bob", addOp("own", "x"))) // rev 3; the two changes before it have expired
	n.flushAndCheck()
	v := n.view()
	defer v.Close()
	keys := v.rows.Keys(textKey(tabAudience, "\x00"), prefixEnd(string(tabAudience)), 9)
	if len(keys) != 1 || keys[0] != audienceKey(idOf("bob"), 3) {
		t.Errorf("the index has %q, want only Bob's last change", keys)
	}
}

// The trail of a moved entry does not lead into a deleted private list whose name a shared list has now.
func TestMovesDoNotFollowReusedNames(t *testing.T) {
	n := newCurrentNode(t)
	n.addPeople("ann", "bob")
	for _, op := range []todo.Op{
		shareOp("s", "bob", todo.Write), addOp("s", "x"),
		moveToListOp("s", 1, "p"), moveToListOp("p", 1, "l"), // both lists are private
		deleteListOp("l"), shareOp("l", "bob", todo.Write), // a new, shared list takes the name
	} {
		n.do(as("ann", op))
	}

	// Bob asks for the entry at its first place, and does not learn where it went.
	if res := n.do(as("bob", doneOp("ann/s", 1)))[0]; res.Code != todo.NoEntry || len(res.Items) > 0 {
		t.Errorf("a write gets %+v, want NoEntry and no items", res)
	}
	v := n.view()
	defer v.Close()
	v.As(hashOf("bob"), 0)
	if item, ok := v.Moved("ann/s", 1); ok {
		t.Errorf("a read gets %+v, want nothing", item)
	}
}
