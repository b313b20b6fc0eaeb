package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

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

// goldenFullHistory changes the to-do of goldenUpgrade until it has lost its indexed changes, and linked ones beyond an anchor.
func goldenFullHistory(n *node) {
	const changes = todo.MaxTraces + anchorEvery + 2
	var cmds []*Command
	for i := range changes {
		c := todoCommand(titleOp("early", 1, fmt.Sprint(i)))
		c.Principal = Root
		cmds = append(cmds, c)
	}
	for entry := range slices.Chunk(cmds, 100) {
		for _, res := range n.do(entry...) {
			if res.Code != todo.OK {
				n.tb.Fatalf("a change of the full history got code %d", res.Code)
			}
		}
	}
}

// goldenLinkedSweep sweeps a list row by row. It has changes of a live, a deleted, a restored and a moved to-do.
func goldenLinkedSweep(n *node) {
	n.addPeople("lina")
	for id := uint64(1); id <= 4; id++ {
		n.want(todo.OK, as("lina", addOp("swept", "x")))
		n.want(todo.OK, as("lina", titleOp("swept", id, "y")))
	}
	n.want(todo.OK, as("lina", deleteOp("swept", 2), deleteOp("swept", 3), moveToListOp("swept", 4, "kept")))
	n.want(todo.OK, as("lina", todo.Op{Kind: todo.Untrash, List: "swept", ID: 3}))

	n.finishSweeps()
	n.want(todo.OK, as("lina", deleteListOp("swept")))
	n.want(todo.OK, as("lina", todo.Op{Kind: todo.PurgeList, List: "swept"}))
	n.sweepInStepsOf(1)
}

// goldenMissingTodos has each outcome of Create, MissingOK and Check. It follows goldenDefaultReminders.
func goldenMissingTodos(n *node) {
	exists := todo.Condition{Match: []todo.ETag{todo.AnyETag}}
	absent := todo.Condition{NoneMatch: []todo.ETag{todo.AnyETag}}
	drop := func(list string, id uint64) todo.Op {
		return todo.Op{Kind: todo.Delete, List: list, ID: id, MissingOK: true}
	}
	create := parcelOp("tickets", "")
	create.Kind, create.Key, create.Create = todo.Patch, "t1", true
	create.Fields.Set = todo.FieldTitle | todo.FieldDate | todo.FieldTime
	untitled := create
	untitled.Fields.Set &^= todo.FieldTitle

	for i, step := range []struct {
		want todo.Code
		ops  []todo.Op
	}{
		{todo.OK, []todo.Op{drop("tickets", 1), {Kind: todo.Check, List: "tickets", Key: "t1", If: absent}}},
		{todo.NoList, []todo.Op{untitled}},
		{todo.OK, []todo.Op{create, {Kind: todo.Add, List: "tickets", ParentOf: 1, Fields: todo.Fields{Title: "Sign"}}}},
		{todo.OK, []todo.Op{{Kind: todo.Check, List: "tickets", ID: 1, If: exists}, untitled}},
		{todo.Precondition, []todo.Op{{Kind: todo.Check, List: "tickets", ID: 1, If: absent}}},
		{todo.Precondition, []todo.Op{{Kind: todo.Check, List: "tickets", Key: "t2", If: exists}}},
		{todo.NoEntry, []todo.Op{{Kind: todo.Check, List: "tickets", Key: "t2"}}},
		{todo.Precondition, []todo.Op{{Kind: todo.Delete, List: "tickets", Key: "t2", MissingOK: true, If: exists}}},
		{todo.OK, []todo.Op{moveToListOp("tickets", 2, "closed")}},
		{todo.OK, []todo.Op{drop("tickets", 2), {Kind: todo.Purge, List: "tickets", IDOf: 1}, drop("closed", 1)}},
	} {
		if got := n.do(keyed(as("rex", step.ops...), fmt.Sprint("the key of step ", i)))[0].Code; got != step.want {
			n.tb.Fatalf("step %d: got code %d, want %d", i, got, step.want)
		}
	}
	if got := n.entryFor("rex", "tickets", 1).More.Get().Remind; !slices.Equal(got, []string{"-PT5M"}) {
		n.tb.Fatalf("the created to-do has the reminders %q, want the default", got)
	}
}

// goldenAuditedMembers lets a node join, change its address, leave and be replaced. Repeats and refusals leave no record.
func goldenAuditedMembers(n *node) {
	member := func(folder, http, token string, status Status) *Command {
		return memberCommand(Member{ID: "n20", Folder: folder, HTTP: http, Token: token, Status: status})
	}
	for _, c := range []*Command{
		joinTokenCommand("t20", time.Hour, 1, ""),
		joinTokenCommand("t20", time.Hour, 1, ""),
		member("f20", "a:1", "unknown", Known),
		member("f20", "a:1", "t20", Known),
		member("f20", "b:1", "", Known),
		member("f20", "", "", Removed),
		member("f20", "", "", Removed),
		joinTokenCommand("t21", time.Hour, 1, "n20"),
		member("f21", "a:1", "t21", Known),
	} {
		c.Principal = Root
		n.do(c)
	}

	v := n.view()
	defer v.Close()
	records, _ := v.Audit(0, 5)
	var got []string
	for _, a := range slices.Backward(records) {
		got = append(got, a.Action)
	}
	if want := []string{AuditJoinToken, AuditMember, AuditRemove, AuditJoinToken, AuditMember}; !slices.Equal(got, want) {
		n.tb.Fatalf("the audit log ends with %q, want %q", got, want)
	}
}

// goldenNamesakes lets two nodes with the same history each add an Ivy and a Uma, and returns the backup of the other node.
// In the cluster, Uma has signed in and Ivy is only invited. So the restore removes that Ivy, and renames the backup's Uma.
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
