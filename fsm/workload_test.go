package fsm

import (
	"fmt"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// applyWorkload fills a node with a mix of log entries: adds, changes of Raft's configuration, members and sweeps.
// It applies the steps from (inclusive) to (exclusive) of a fixed log, so nodes with the same steps have the same state.
// The pattern repeats every ten steps, and the places in it are arbitrary.
func applyWorkload(n *node, from, to int) {
	for i := from; i < to; i++ {
		switch {
		case i == 0: // open the client session, and begin a term
			n.do(sessionCommand("n1", "boot"), &machine.Command{Type: TypeTerm, Version: 1, Payload: Term{"n1", 7}.Encode()})
		case i%10 == 7: // an entry of Raft itself, which is no command
			conf := raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: raft.ServerAddress(fmt.Sprint("host:", i))}}}
			last := n.log[len(n.log)-1].Index
			log := &raft.Log{Index: last + 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(conf)}
			n.log = append(n.log, log)
			n.r.Apply(log)
		case i%10 == 9: // a step of background cleanup
			n.do(sweepCommand(3))
		default: // an add in the session; two neighbouring steps share an idempotency key
			const session = 1
			number := uint64(i)
			lowestUnanswered := max(1, number-3)
			add := keyed(addCommand(fmt.Sprint("list", i%4), fmt.Sprint("t", i)), fmt.Sprint("key", i/2))
			n.do(numbered(add, session, number, lowestUnanswered))
			if i%10 == 6 { // a node also joins
				n.do(memberCommand(Member{ID: fmt.Sprint("n", i), Folder: fmt.Sprint("f", i), Status: Known}))
			}
		}
	}
}

// applyTrashWorkload applies the steps from (inclusive) to (exclusive) of a fixed log that fills the trash and the
// history. Ten steps of applyWorkload come first, and open a client session. The later steps cycle through trashSteps,
// which add, edit, delete, restore and purge to-dos. Step i is on day i, so that trash expires. All must succeed.
func applyTrashWorkload(n *node, from, to int) {
	n.tb.Helper()
	const warmUpSteps, session = 10, 1
	for i := from; i < to; i++ {
		if i < warmUpSteps {
			applyWorkload(n, i, i+1)
			continue
		}
		step := trashSteps[(i-warmUpSteps)%len(trashSteps)]
		for _, c := range step(n, i) {
			number := n.log[len(n.log)-1].Index + 1000 // above all numbers that the session has used
			lowestUnanswered := number - 3
			res := n.doAt(int64(i)*dayMS, numbered(c, session, number, lowestUnanswered))
			if res.Code != todo.OK {
				n.tb.Fatalf("step %d, command type %v: got code %d, want OK", i, c.Type, res.Code)
			}
		}
	}
}

// trashSteps are the steps of applyTrashWorkload, in order. Some depend on the previous step.
var trashSteps = []func(n *node, i int) []*machine.Command{
	func(_ *node, i int) []*machine.Command { // a tree, and an entry with a UID
		below := todo.Op{Kind: todo.Add, List: "a",
			Fields: todo.Fields{Title: "below", More: &todo.More{Notes: "n"}}, ParentOf: 1}
		known := todo.Op{Kind: todo.Add, List: "a",
			Fields: todo.Fields{Title: "known", More: &todo.More{UID: fmt.Sprint("uid", i), Tags: []string{"home"}}}}
		return []*machine.Command{todoCommand(addOp("a", "to stay"), below, known, addOp("a", "to go")),
			todoCommand(addOp("a", fmt.Sprint("above ", i)), below), todoCommand(addOp("b", "to stay"))}
	},
	func(n *node, i int) []*machine.Command {
		return []*machine.Command{todoCommand(titleOp("a", newestID(n, "a"), fmt.Sprint("title ", i)))}
	},
	func(n *node, _ int) []*machine.Command {
		return []*machine.Command{todoCommand(deleteOp("a", newestParentID(n, "a")))}
	},
	func(n *node, _ int) []*machine.Command {
		return []*machine.Command{todoCommand(untrashOp("a", lastTrashedID(n, "a")))}
	},
	func(n *node, _ int) []*machine.Command { return []*machine.Command{undoLast(n)} }, // the restore: both are in the trash again
	func(n *node, _ int) []*machine.Command {
		first := slices.Min(matchingIDs(n, "a", func(*todo.Entry) bool { return true }))
		return []*machine.Command{todoCommand(todo.Op{Kind: todo.Arrange, List: "a", ID: first, Where: todo.Where{Rel: todo.Last}})}
	},
	func(n *node, _ int) []*machine.Command {
		return []*machine.Command{todoCommand(todo.Op{Kind: todo.Copy, List: "a", ID: newestID(n, "a"), To: "b"})}
	},
	func(n *node, _ int) []*machine.Command {
		return []*machine.Command{todoCommand(todo.Op{Kind: todo.Move, List: "b", ID: newestID(n, "b"), To: "c"})}
	},
	func(n *node, _ int) []*machine.Command { return []*machine.Command{undoLast(n)} }, // the move
	func(_ *node, i int) []*machine.Command {
		return []*machine.Command{{Type: TypeSettings, Version: 1, Payload: Settings{TrashDays: uint64(25 + i%5)}.Encode()}}
	},
	func(n *node, _ int) []*machine.Command {
		return []*machine.Command{todoCommand(deleteOp("a", newestID(n, "a")))}
	},
	func(n *node, _ int) []*machine.Command {
		return []*machine.Command{todoCommand(purgeOp("a", lastTrashedID(n, "a")))}
	},
	func(*node, int) []*machine.Command {
		return []*machine.Command{purgeCommand(2), purgeCommand(1000), sweepCommand(2)}
	},
	func(_ *node, i int) []*machine.Command {
		named := todo.Op{Kind: todo.PatchList, List: "a",
			ListFields: &todo.ListFields{Set: todo.ListTitle, ListMore: todo.ListMore{Title: fmt.Sprint("A ", i)}}}
		return []*machine.Command{todoCommand(named), todoCommand(addOp("gone", "x"), deleteListOp("gone"))}
	},
}

// matchingIDs returns the IDs of the entries of a list that match. It fails the test if there are none.
func matchingIDs(n *node, list string, matches func(e *todo.Entry) bool) (ids []uint64) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	page, _ := v.Entries(list, Query{Limit: todo.MaxPage})
	for i := range page {
		if matches(&page[i]) {
			ids = append(ids, page[i].ID)
		}
	}
	if len(ids) == 0 {
		n.tb.Fatalf("there is no such entry in %s", list)
	}
	return ids
}

// newestID returns the newest entry of a list.
func newestID(n *node, list string) uint64 {
	return slices.Max(matchingIDs(n, list, func(*todo.Entry) bool { return true }))
}

// newestParentID returns the newest entry of a list that has subtasks.
func newestParentID(n *node, list string) (id uint64) {
	v := n.view()
	defer v.Close()
	for _, child := range matchingIDs(n, list, func(e *todo.Entry) bool { return e.More.Get().Parent != 0 }) {
		e, _ := v.Entry(list, child)
		id = max(id, e.More.Get().Parent)
	}
	return id
}

// lastTrashedID returns the entry that was deleted last from a list, not its subtasks.
func lastTrashedID(n *node, list string) (id uint64) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	page, _ := v.Trash(list, 0, todo.MaxPage)
	rev := uint64(0)
	for i := range page {
		t := &page[i]
		deletedDirectly := t.Root == 0 && t.Kind == todo.Deleted // neither with its parent, nor by a move
		if deletedDirectly && t.Rev >= rev {
			id, rev = t.Entry.ID, t.Rev
		}
	}
	if id == 0 {
		n.tb.Fatalf("the trash of %s is empty", list)
	}
	return id
}

func undoLast(n *node) *machine.Command {
	v := n.view()
	defer v.Close()
	return todoCommand(todo.Op{Kind: todo.Undo, Rev: v.Rev()})
}

// backupThenWriteTrash is backupThenWrite with the steps of applyTrashWorkload.
func backupThenWriteTrash(t testing.TB) (b []byte, n *node) {
	n = newNode(t)
	applyTrashWorkload(n, 0, 60)
	b = n.backup()
	applyTrashWorkload(n, 60, 70)
	return b, n
}

// wantRowsInAllTables checks that applyTrashWorkload, which takes one step a day, has done its job after a number of
// steps. Each table for the entries of lists must have a row, and expired trash must have been purged.
func wantRowsInAllTables(t *testing.T, n *node, steps int) {
	t.Helper()
	all := append(slices.Clone(listTables), tabPlace) // each table is named by one letter
	if got := nonEmptyTables(n, all...); got != string(all) {
		t.Errorf("got rows in tables %q, want %q", got, all)
	}

	v := n.view()
	defer v.Close()
	if s := v.Settings(); s.TrashDays < 25 || s.TrashDays >= 30 {
		t.Errorf("the settings are %+v, want the 25 to 29 days of trash that the workload sets", s)
	}

	// The workload purges once in each cycle, so expired trash may stay for one more cycle.
	maxAgeDays := int64(30 + len(trashSteps))
	page, _ := v.Trash("a", 0, todo.MaxPage)
	for i := range page {
		day := (page[i].At - testTime) / dayMS
		if int64(steps)-day > maxAgeDays {
			t.Errorf("the trash holds an expired entry of day %d", day)
		}
	}
}
