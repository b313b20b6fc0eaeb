package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// stateOf describes all entries of a node, one on each line, for comparison with the model. An entry in the trash is
// marked "gone", and ends with the rev of its deletion and the ancestor with which it was deleted.
func stateOf(n *node) string {
	v := n.view()
	defer v.Close()
	var all []string
	lists, _ := v.Lists("", "", 100)
	for _, l := range lists {
		entries, _ := v.Entries(l.Name, Query{Limit: 1000})
		for i := range entries {
			e := &entries[i]
			all = append(all, fmt.Sprint(l.Name, e.ID, " ", e.Title, e.Done, e.More.Get().Parent, e.Rev))
		}
		trash, _ := v.Trash(l.Name, 0, 1000)
		for i := range trash {
			t := &trash[i]
			e := &t.Entry
			all = append(all, fmt.Sprint(l.Name, e.ID, " gone ", e.Title, e.Done, e.More.Get().Parent, t.Rev, t.Root))
		}
	}
	slices.Sort(all)
	return strings.Join(all, "\n")
}

// genTrashOps draws the operations of one command: an undo, an operation on a whole list, or a batch. It keeps to what
// the model m implements, so it adds subtasks only to top-level entries.
// A value that is listed several times is drawn more often.
func genTrashOps(t *rapid.T, m *trashModel) []todo.Op {
	// An undo of one of the last six revs, or of the next rev, which does not exist yet.
	if rapid.IntRange(0, 3).Draw(t, "undo") == 0 {
		rev := rapid.Uint64Range(max(m.rev, 6)-5, m.rev+1).Draw(t, "rev")
		if m.revs[rev].restoredList { // the model cannot undo the restore of a list; TestUndoOfDeletedList covers that
			rev = m.rev + 1
		}
		return []todo.Op{{Kind: todo.Undo, Rev: rev}}
	}

	// An operation on a whole list.
	if rapid.IntRange(0, 5).Draw(t, "whole list") == 0 {
		kinds := []todo.Kind{
			todo.DeleteList, todo.DeleteList, todo.UntrashList, todo.UntrashList, todo.UntrashList, todo.PurgeList,
		}
		op := todo.Op{Kind: rapid.SampledFrom(kinds).Draw(t, "kind"),
			List: rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "list")}
		if op.Kind == todo.UntrashList {
			op.To = rapid.SampledFrom([]string{"", "", "a", "c", "d"}).Draw(t, "to") // "" keeps the name
		}
		return []todo.Op{op}
	}

	// A batch, mostly on entries.
	kinds := []todo.Kind{
		todo.Add, todo.Add, todo.Add, todo.Patch, todo.Patch, todo.Delete, todo.Delete, todo.Delete,
		todo.Untrash, todo.Untrash, todo.Purge, todo.DeleteList,
	}
	ops := make([]todo.Op, rapid.IntRange(1, 4).Draw(t, "ops"))
	for i := range ops {
		op := todo.Op{Kind: rapid.SampledFrom(kinds).Draw(t, "kind"),
			List: rapid.SampledFrom([]string{"a", "b"}).Draw(t, "list"), ID: rapid.Uint64Range(1, 8).Draw(t, "id")}
		if op.Kind == todo.DeleteList && rapid.IntRange(0, 3).Draw(t, "rarely") > 0 {
			op.Kind = todo.Delete
		}
		switch op.Kind {
		case todo.Add:
			op.Fields.Title = genTitle.Draw(t, "title")
			parent, live := m.live[todo.Ref{List: op.List, ID: op.ID}]
			if i == 0 && live && parent.parent == 0 { // add a subtask; later in the batch, the parent might be gone
				op.Fields.More = &todo.More{Parent: op.ID}
			}
			op.ID = 0
		case todo.Patch:
			sets := []todo.FieldSet{todo.FieldTitle, todo.FieldDone, todo.FieldParent, todo.FieldTitle | todo.FieldDone}
			op.Fields = todo.Fields{Set: rapid.SampledFrom(sets).Draw(t, "set"),
				Title: genTitle.Draw(t, "title"), Done: rapid.Bool().Draw(t, "done")}
		}
		ops[i] = op
	}
	return ops
}

// Random deletions, restores and undos must give the same codes, revs and entries as a model that keeps full copies.
// The direct node applies each command alone. The other gets batches, flushes, crashes and receives replicas, and must
// end with the same hashes. Purging all lists must then leave no rows of their entries.
func TestTrashModel_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	dir := t.TempDir()
	testseed.Check(t, func(t *rapid.T) {
		direct, batched := rapidPair(t, dir)
		defer func() {
			direct.r.Abandon()
			batched.r.Abandon()
		}()
		m := newTrashModel()
		var waiting []*machine.Command // applied by direct, and not yet by batched
		sendBatch := func() {
			if len(waiting) > 0 {
				batched.do(waiting...)
				waiting = nil
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"command": func(t *rapid.T) {
				for range 10 {
					ops := genTrashOps(t, m)
					c := todoCommand(ops...)
					waiting = append(waiting, c)
					res := direct.do(c)[0]
					next, code := m.do(ops)
					agrees := res.Code == code
					if ops[0].Kind == todo.Undo { // the model does not tell its refusals apart
						agrees = (res.Code == todo.OK) == (code == todo.OK)
					}
					if !agrees || res.Rev != next.rev {
						t.Fatalf("%+v: got code %d at %d and rev %d, want code %d and rev %d",
							ops, res.Code, res.At, res.Rev, code, next.rev)
					}
					m = next
				}
			},
			"pack":  func(*rapid.T) { sendBatch() },
			"flush": func(*rapid.T) { batched.flushAndCheck() },
			"crash": func(*rapid.T) { batched.crash() },
			"sweep": func(*rapid.T) { // deletes up to three rows of purged lists
				direct.do(sweepCommand(3))
				waiting = append(waiting, sweepCommand(3))
			},
			"receive": func(t *rapid.T) { // a new node installs batched's snapshot, and takes its place
				if rapid.IntRange(0, 3).Draw(t, "rarely") > 0 {
					t.Skip("it is slow")
				}
				batched.flushAndCheck()
				other := rapidNode(t, dir)
				if err := installSnapshot(batched, other); err != nil {
					t.Fatal(err)
				}
				batched.r.Abandon()
				other.log = batched.log
				batched = other
			},
			"": func(t *rapid.T) { // runs after each action
				if got := stateOf(direct); got != m.String() {
					t.Fatalf("got\n%s\nwant\n%s", got, m)
				}
			},
		})
		sendBatch()
		direct.flushAndCheck()
		batched.flushAndCheck()
		wantSameState(t, direct, batched)

		// Purging all lists leaves no rows and no history.
		for name := range m.ids {
			purgeLists(batched, name)
		}
		batched.sweepInStepsOf(3)
		if got := nonEmptyTables(batched, listTables...); got != "" || batched.r.meta.HistoryBytes != 0 {
			t.Fatalf("rows are left in %s, %d bytes of history", got, batched.r.meta.HistoryBytes)
		}
	})
}
