package fsm

import (
	"bytes"
	"errors"
	"testing"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// nodeWithTrash returns a node with everything that trash and history may hold.
func nodeWithTrash(t *testing.T) *node {
	n := newNode(t)
	under := addOp("bob", "below")
	under.Fields.More = &todo.More{Parent: 1}
	n.do(todoCommand(addOp("bob", "a"), under, addOp("bob", "c"), addOp("bob", "d"), addOp("eve", "e"), addOp("eve", "f")))
	n.do(todoCommand(titleOp("bob", 2, "b"), titleOp("bob", 3, "c2"), titleOp("eve", 1, "secret")))
	n.do(todoCommand(titleOp("bob", 3, "c3")))
	n.do(todoCommand(deleteOp("bob", 1)))
	n.do(todoCommand(deleteOp("eve", 1), purgeOp("eve", 1)))
	n.do(todoCommand(todo.Op{Kind: todo.Move, List: "bob", ID: 4, To: "eve"}))
	n.do(todoCommand(addOp("gone", "g")), todoCommand(deleteOp("gone", 1)), todoCommand(deleteListOp("gone")))
	return n
}

// A backup restores trash and history, which then continue. Permanently deleted entries stay deleted.
func TestBackupOfTrashAndHistory(t *testing.T) {
	// In the list bob, entries 2 and 3 were retitled, rev 4 deleted entry 1 with its subtask 2, and entry 4 moved away.
	// The entry "secret" of the list eve was purged.
	n := nodeWithTrash(t)
	b := n.backup()
	if !bytes.HasPrefix(b, []byte("todod backup 1\n")) {
		t.Errorf("wrong backup header %q", b[:20])
	}
	if bytes.Contains(b, []byte("secret")) {
		t.Error("the backup contains a purged entry")
	}
	about, err := CheckBackup(bytes.NewReader(b))
	if err != nil || about.Needs != 0 || about.Trash != 4 || about.Traces != 7 {
		t.Errorf("CheckBackup: got %+v, %v, want 4 trashed entries and 7 traces", about, err)
	}

	// Restore in the same cluster, and in one with other trash.
	other := newNode(t)
	other.do(todoCommand(addOp("bob", "another")), todoCommand(deleteOp("bob", 1)))
	for _, n := range []*node{n, other} {
		n.stageBackup(b)
		n.do(restoreCommand(b, restoredEpoch))
		n.flushAndCheck()
		if got, want := trashOf(n, "bob")+"|"+trashOf(n, "eve"), "1 2|"; got != want {
			t.Errorf("the trash holds %q, want %q", got, want)
		}
		// Each change is REV:KIND OLD>NEW, newest first. Kind 3 is a patch, and kind 4 a deletion.
		if got, want := historyOf(n, "bob", 3), "3:3 c2>c3 2:3 c>c2"; got != want {
			t.Errorf("the history is %q, want %q", got, want)
		}
		if got, want := historyOf(n, "bob", 2), "4:4 > 2:3 below>b"; got != want {
			t.Errorf("the history in the trash is %q, want %q", got, want)
		}
		if res := n.do(todoCommand(deleteOp("bob", 4)))[0]; res.Code != todo.Moved {
			t.Errorf("the entry that moved: got code %d, want Moved", res.Code)
		}
		if res := n.do(todoCommand(todo.Op{Kind: todo.Undo, Rev: 4}))[0]; res.Code != todo.UndoExpired {
			t.Errorf("undo of a rev before the backup: got code %d, want UndoExpired", res.Code)
		}
		if res := n.do(todoCommand(untrashOp("bob", 1)))[0]; res.Code != todo.OK || n.titles("bob") != "a b c3" {
			t.Errorf("restoring entry 1 from the trash gave code %d and the titles %q, want OK and \"a b c3\"",
				res.Code, n.titles("bob"))
		}

		// Purging all lists leaves nothing, so the restored indexes and counts were right.
		purgeLists(n, "bob", "eve", "gone")
		n.sweepInStepsOf(2)
		if got := nonEmptyTables(n, listTables...); got != "" || n.r.meta.HistoryBytes != 0 {
			t.Errorf("rows are left in %s, %d bytes of history", got, n.r.meta.HistoryBytes)
		}
		n.flushAndCheck()
	}
}

func TestDamagedBackupOfTrash(t *testing.T) {
	b := nodeWithTrash(t).backup()
	for at := range b {
		damaged := bytes.Clone(b)
		damaged[at] ^= 1 << (at % 8)
		if _, err := CheckBackup(bytes.NewReader(damaged)); !isBackupError(err) {
			t.Fatalf("a bit changed at %d: %v", at, err)
		}
	}
}

// A backup is refused if the records of its trash and history contradict each other.
func TestInconsistentTrashInBackupIsRefused(t *testing.T) {
	list := todo.List{Name: "bob", Num: 1, LastID: 3, Entries: 1, Open: 1, Rev: 3}
	entry := func(id uint64) todo.Entry { return todo.Entry{ID: id, Title: "one", Rev: 2} }
	trash := func(id uint64) func(*backupWriter) {
		return func(w *backupWriter) {
			w.writeRecord(recTrash, appendTrashed(nil, &todo.Trashed{Kind: todo.Deleted, Rev: 3, Entry: entry(id)}))
			w.info.Trash++
		}
	}
	// trace returns a step that writes the record of one change in an entry's history. count numbers the changes of
	// that entry, from 1 for the oldest. Likewise, trash above writes the record of a deleted entry.
	trace := func(id, count uint64, t todo.Trace) func(*backupWriter) {
		return func(w *backupWriter) {
			w.writeRecord(recTrace, appendTrace(appendUvarints(nil, id, count), &t))
			w.info.Traces++
		}
	}
	// build returns a backup at rev 3 with the list, its live entry 1, and the parts.
	build := func(parts ...func(w *backupWriter)) []byte {
		var b bytes.Buffer
		w := newBackupWriter(&b, &BackupInfo{Rev: 3})
		w.writeRecord(recList, appendBackupList(nil, &list))
		one := entry(1)
		w.writeRecord(recEntry, appendEntry(nil, &one))
		w.info.backupCounts = backupCounts{Lists: 1, Entries: 1}
		for _, part := range parts {
			part(w)
		}
		if err := w.end(); err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}

	// The valid order is trash before history, rising IDs, and an entry's newest change first.
	good := []func(*backupWriter){trash(2), trash(3),
		trace(1, 2, todo.Trace{Rev: 2}), trace(1, 1, todo.Trace{Rev: 1}), trace(2, 1, todo.Trace{Rev: 3})}
	n := newNode(t)
	if _, err := n.r.StageBackup(bytes.NewReader(build(good...)), stagedByClient); err != nil {
		t.Fatal(err)
	}
	for what, b := range map[string][]byte{
		"twice in the trash":      build(trash(2), trash(2)),
		"out of order":            build(trash(3), trash(2)),
		"an unassigned id":        build(trash(4)),
		"both live and trashed":   build(trash(1)),
		"trash after history":     build(trace(1, 1, todo.Trace{}), trash(2)),
		"a change of a later rev": build(trace(1, 1, todo.Trace{Rev: 4})),
		"changes out of order":    build(trace(1, 1, todo.Trace{}), trace(1, 2, todo.Trace{})),
		"the history of no entry": build(trace(0, 1, todo.Trace{})),
		"an invalid title":        build(trace(1, 1, todo.Trace{From: todo.Fields{Title: "a\x07"}})),
		"a wrong count":           build(func(w *backupWriter) { w.info.Trash++ }),
	} {
		_, err := n.r.StageBackup(bytes.NewReader(b), stagedByClient)
		if !errors.Is(err, machine.ErrDamaged) && !errors.Is(err, machine.ErrUnknown) {
			t.Errorf("staging a backup with %s gave %v, want ErrDamaged or ErrUnknown", what, err)
		}
	}
}
