package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// goldenUpgrade raises the version in the middle of a to-do's history. It then undoes a change of each layout.
func goldenUpgrade(n *node) {
	n.do(versionCommand(indexedVersion))
	n.want(todo.OK, addCommand("early", "first"))
	indexed := n.want(todo.OK, todoCommand(titleOp("early", 1, "second"))).Rev

	n.do(versionCommand(releaseVersion))
	linked := n.want(todo.OK, todoCommand(titleOp("early", 1, "third"))).Rev
	n.want(todo.OK, todoCommand(todo.Op{Kind: todo.Undo, Rev: linked}))
	n.want(todo.OK, todoCommand(todo.Op{Kind: todo.Undo, Rev: indexed}))
	n.wantTitles("early", 1, 0, []string{"first", "second", "third", "second"})
}

// goldenFullHistory edits one to-do more often than its history has room for, so that the golden log covers the
// eviction of old changes. The to-do is older than cluster version 6, so its history begins in the old storage layout.
// The new layout indexes one change in every anchorEvery, and the edits are enough to evict such a change too.
func goldenFullHistory(n *node) {
	const changes = todo.MaxTraces + anchorEvery + 2 // MaxTraces is the room in a history
	var cmds []*machine.Command
	for i := range changes {
		c := todoCommand(titleOp("early", 1, fmt.Sprint(i)))
		c.Principal = Root
		cmds = append(cmds, c)
	}
	for logEntry := range slices.Chunk(cmds, 100) {
		for _, res := range n.do(logEntry...) {
			if res.Code != todo.OK {
				n.tb.Fatalf("a change of the full history got code %d", res.Code)
			}
		}
	}
}

// goldenLinkedSweep purges a list for the golden log, and deletes its rows one by one. Its history has changes of a
// live to-do (1), a deleted one (2), a restored one (3) and a moved one (4).
func goldenLinkedSweep(n *node) {
	n.addPeople("lina")
	for id := uint64(1); id <= 4; id++ {
		n.want(todo.OK, as("lina", addOp("swept", "x")))
		n.want(todo.OK, as("lina", titleOp("swept", id, "y")))
	}
	n.want(todo.OK, as("lina", deleteOp("swept", 2), deleteOp("swept", 3), moveToListOp("swept", 4, "kept")))
	n.want(todo.OK, as("lina", untrashOp("swept", 3)))

	n.finishSweeps() // of earlier steps, so that only this list is swept row by row
	n.want(todo.OK, as("lina", deleteListOp("swept")))
	n.want(todo.OK, as("lina", todo.Op{Kind: todo.PurgeList, List: "swept"}))
	n.sweepInStepsOf(1)
}

// goldenMissingTodos adds to the golden log each outcome of the operations that allow for a missing to-do: a patch with
// Create, a delete with MissingOK, and Check, which only tests a condition. rex has a default reminder by now, which
// the created to-do must get.
func goldenMissingTodos(n *node) {
	exists := todo.Condition{Match: []todo.ETag{todo.AnyETag}}
	absent := todo.Condition{NoneMatch: []todo.ETag{todo.AnyETag}}
	drop := func(list string, id uint64) todo.Op {
		return todo.Op{Kind: todo.Delete, List: list, ID: id, MissingOK: true}
	}
	create := parcelOp("tickets", "") // the fields of a to-do that asks for the default reminder
	create.Kind = todo.Patch
	create.Key = "t1"
	create.Create = true
	create.Fields.Set = todo.FieldTitle | todo.FieldDate | todo.FieldTime
	untitled := create // without a title, a patch cannot create the to-do
	untitled.Fields.Set &^= todo.FieldTitle

	for i, step := range []struct {
		want todo.Code
		ops  []todo.Op
	}{
		// The list does not exist yet.
		{todo.OK, []todo.Op{drop("tickets", 1), {Kind: todo.Check, List: "tickets", Key: "t1", If: absent}}},
		{todo.NoList, []todo.Op{untitled}},
		// Create to-do 1 with the key t1, and its subtask 2.
		{todo.OK, []todo.Op{create, {Kind: todo.Add, List: "tickets", ParentOf: 1, Fields: todo.Fields{Title: "Sign"}}}},
		{todo.OK, []todo.Op{{Kind: todo.Check, List: "tickets", ID: 1, If: exists}, untitled}},
		{todo.Precondition, []todo.Op{{Kind: todo.Check, List: "tickets", ID: 1, If: absent}}},
		// No to-do has the key t2.
		{todo.Precondition, []todo.Op{{Kind: todo.Check, List: "tickets", Key: "t2", If: exists}}},
		{todo.NoEntry, []todo.Op{{Kind: todo.Check, List: "tickets", Key: "t2"}}},
		{todo.Precondition, []todo.Op{{Kind: todo.Delete, List: "tickets", Key: "t2", MissingOK: true, If: exists}}},
		// A to-do that has moved away counts as missing.
		{todo.OK, []todo.Op{moveToListOp("tickets", 2, "closed")}},
		{todo.OK, []todo.Op{drop("tickets", 2), {Kind: todo.Purge, List: "tickets", IDOf: 1}, drop("closed", 1)}},
	} {
		res := n.do(keyed(as("rex", step.ops...), fmt.Sprint("the key of step ", i)))[0]
		if got := res.Code; got != step.want {
			n.tb.Fatalf("step %d: got code %d, want %d", i, got, step.want)
		}
	}
	if got := n.entryFor("rex", "tickets", 1).More.Get().Remind; !slices.Equal(got, []string{"-PT5M"}) {
		n.tb.Fatalf("the created to-do has the reminders %q, want the default", got)
	}
}

// goldenAuditedMembers lets a node join, change its address, leave and be replaced. The audit log records only the join
// tokens, the joins and the removal.
func goldenAuditedMembers(n *node) {
	const nodes, replacesNobody = 1, ""
	// member records a state of the node n20. folder is the ID of its data folder, and token is its join token.
	member := func(folder, http, token string, status Status) *machine.Command {
		return memberCommand(Member{ID: "n20", Folder: folder, HTTP: http, Token: token, Status: status})
	}
	for _, c := range []*machine.Command{
		joinTokenCommand("t20", time.Hour, nodes, replacesNobody),
		joinTokenCommand("t20", time.Hour, nodes, replacesNobody), // a repeat
		member("f20", "a:1", "unknown", Known),                    // refused for its token
		member("f20", "a:1", "t20", Known),                        // joins
		member("f20", "b:1", "", Known),                           // a new address
		member("f20", "", "", Removed),
		member("f20", "", "", Removed),                   // a repeat
		joinTokenCommand("t21", time.Hour, nodes, "n20"), // allows a replacement of n20
		member("f21", "a:1", "t21", Known),               // the replacement joins
	} {
		c.Principal = Root
		n.do(c)
	}

	v := n.view()
	defer v.Close()
	records, _ := v.Audit(0, 5) // the newest five, newest first
	var got []string
	for _, a := range slices.Backward(records) {
		got = append(got, a.Action)
	}
	if want := []string{AuditJoinToken, AuditMember, AuditRemove, AuditJoinToken, AuditMember}; !slices.Equal(got, want) {
		n.tb.Fatalf("the audit log ends with %q, want %q", got, want)
	}
}

// goldenNamesakes lets two nodes with the same history each add an Ivy and a Uma, and returns the backup of the other
// node. In the cluster, Uma has signed in and Ivy is only invited. So the restore removes that Ivy, and renames the
// backup's Uma.
func goldenNamesakes(t *testing.T, cluster *node) (backup []byte) {
	other := newNode(t)
	goldenHistory(other)
	for _, name := range []string{"ivy", "uma"} {
		namesake := addPerson(name, defaultRole)
		namesake.ID = idOf("other" + name)
		other.want(todo.OK, new(namesake.Command(Root)))
	}

	cluster.want(todo.OK, new(addPerson("ivy", defaultRole).Command(Root)))
	cluster.addPeople("uma")
	return other.backup()
}

// wantNamesakesRestored checks the restore of the backup from goldenNamesakes.
func (n *node) wantNamesakesRestored() {
	v := n.view()
	defer v.Close()
	if got := strings.Join(v.RemovedInvitations(), " "); got != "ivy" {
		n.tb.Fatalf("the restore removed the invitations of %q, want that of ivy", got)
	}
}
