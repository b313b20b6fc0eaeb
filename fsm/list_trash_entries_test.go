package fsm

import (
	"fmt"
	"strings"
	"testing"

	"todod/fsm/todo"
)

// A deleted entry stays in the trash over a flush, a crash and a snapshot, comes back with its ID, and is gone with its
// list.
func TestTrashIsKept(t *testing.T) {
	n := newNode(t)
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b"), addOp("bob", "c")))
	n.do(todoCommand(titleOp("bob", 2, "b2")))
	n.do(todoCommand(deleteOp("bob", 1), deleteOp("bob", 2)))
	n.do(todoCommand(untrashOp("bob", 1)))
	check := func(n *node) {
		t.Helper()
		if got := n.titles("bob") + "|" + trashOf(n, "bob"); got != "a c|2" {
			t.Errorf("wrong entries or trash: %s", got)
		}
		if got := historyOf(n, "bob", 1); got != "4:6 > 3:4 >" {
			t.Errorf("1 was changed: %s", got)
		}
		if got := historyOf(n, "bob", 2); got != "3:4 > 2:3 b>b2" {
			t.Errorf("2 was changed: %s", got)
		}
	}
	check(n)
	n.flushAndCheck()
	check(n)
	n.crash()
	check(n)
	other := newNode(t)
	if err := n.snapshot(uint64(len(n.log))); err != nil {
		t.Fatal(err)
	}
	if err := installSnapshot(n, other); err != nil {
		t.Fatal(err)
	}
	check(other)
	n.do(todoCommand(deleteListOp("bob")), addCommand("bob", "anew"))
	if got := trashOf(n, "bob"); got != "" {
		t.Errorf("recreated list: got trash %s, want none", got)
	}
	purgeLists(n, "bob")
	n.sweepInStepsOf(1)
	if got := nonEmptyTables(n, listTables...); got != "" {
		t.Errorf("rows are left in %s", got)
	}
	if bytes := n.r.meta.HistoryBytes; bytes != 0 {
		t.Errorf("got %d bytes of history, want 0", bytes)
	}
	n.flushAndCheck()
}

// A purged entry leaves nothing, not even history.
func TestPurgeLeavesNothing(t *testing.T) {
	n := newNode(t)
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b")))
	n.do(todoCommand(titleOp("bob", 1, "secret"), titleOp("bob", 2, "c")))
	n.do(todoCommand(deleteOp("bob", 1), purgeOp("bob", 1)))
	n.do(todoCommand(deleteOp("bob", 2)))
	n.do(todoCommand(purgeOp("bob", 2)))
	if n.r.Garbage() != 2 {
		t.Errorf("the history of %d entries is to be swept", n.r.Garbage())
	}
	if got := historyOf(n, "bob", 1); got != "none" {
		t.Errorf("the history of the purged entry is %q, want none", got)
	}
	n.flushAndCheck()
	n.sweepInStepsOf(1)
	if got := nonEmptyTables(n, listTables...); got != "" {
		t.Errorf("rows are left in %s", got)
	}
	n.flushAndCheck()
}

// Trash is kept for 30 days and history for 90, by the time in the log. A purge deletes the oldest first, and no more
// rows than it names.
func TestPurgeByAge(t *testing.T) {
	n := newNode(t)
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b"), addOp("bob", "c"), addOp("bob", "d")), todoCommand(titleOp("bob", 4, "d2")))
	n.do(todoCommand(deleteOp("bob", 3)), todoCommand(deleteOp("bob", 1)))
	n.doAt(2*dayMS, todoCommand(deleteOp("bob", 2)))
	for _, c := range []struct {
		day    int64
		rows   uint64
		trash  string
		kept   string // the history of 4
		behind bool   // there is more to do
	}{
		{29, 100, "1 2 3", "2:3 d>d2", false},
		{30, 1, "2 3", "2:3 d>d2", true},
		{30, 100, "2", "2:3 d>d2", false},
		{31, 100, "2", "2:3 d>d2", false},
		{32, 100, "", "2:3 d>d2", false},
		{89, 100, "", "2:3 d>d2", false},
		{90, 100, "", "", true}, // the histories of 1 to 3, not yet swept, are purged first
	} {
		n.doAt(c.day*dayMS, purgeCommand(c.rows))
		if got := trashOf(n, "bob"); got != c.trash {
			t.Errorf("day %d: the trash holds %q, want %q", c.day, got, c.trash)
		}
		if got := historyOf(n, "bob", 4); got != c.kept {
			t.Errorf("day %d: the history is %q, want %q", c.day, got, c.kept)
		}
		if c.day < 90 && n.r.HasExpired(testTime+c.day*dayMS) != c.behind {
			t.Errorf("day %d: HasExpired wrongly returned %t", c.day, !c.behind)
		}
		n.flushAndCheck()
	}
	for n.r.Garbage() > 0 { // the purge has already deleted some of these rows
		n.doAt(90*dayMS, sweepCommand(1))
	}
	if got := nonEmptyTables(n, tabHistory, tabTraces, tabTrashByAge, tabTrash, tabGarbage); got != "" {
		t.Errorf("rows are left in %s", got)
	}
	n.flushAndCheck()
}

// The setting for how long trash is kept survives restarts, snapshots and restores.
func TestTrashDays(t *testing.T) {
	n := newNode(t)
	b := n.backup()
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b")), todoCommand(deleteOp("bob", 1)))
	n.do(&Command{Type: TypeSettings, Version: 1, Payload: Settings{TrashDays: 7}.Encode()})
	n.flushAndCheck()
	n.crash()
	n.doAt(6*dayMS, purgeCommand(10))
	if got := trashOf(n, "bob"); got != "1" || n.r.HasExpired(testTime+6*dayMS) {
		t.Errorf("after 6 days: %s", got)
	}
	if !n.r.HasExpired(testTime + 7*dayMS) {
		t.Error("HasExpired after 7 days: got false, want true")
	}
	n.doAt(7*dayMS, purgeCommand(10))
	if got := trashOf(n, "bob"); got != "" {
		t.Errorf("after 7 days: %s", got)
	}
	n.stageBackup(b)
	n.do(restoreCommand(b, restoredEpoch))
	n.do(&Command{Type: TypeSettings, Version: 1, Payload: Settings{}.Encode()})
	v := n.view()
	defer v.Close()
	if v.Settings().TrashDays != 7 {
		t.Errorf("the settings are %+v, want 7 days of trash", v.Settings())
	}
}

// A full trash evicts the entries of an undone import before older entries.
func TestFullTrashEvictsUndoneImportFirst(t *testing.T) {
	n := newNode(t)
	n.r.limits.trash = 2
	n.do(todoCommand(addOp("bob", "old")))
	n.do(todoCommand(deleteOp("bob", 1)))
	rev := n.doAt(5, todoCommand(addOp("bob", "a"), addOp("bob", "b"), addOp("bob", "c"))).Rev
	n.doAt(6, todoCommand(todo.Op{Kind: todo.Undo, Rev: rev}))
	if got := trashOf(n, "bob"); got != "1 4" {
		t.Errorf("the trash holds %s", got)
	}
	n.flushAndCheck()
}

// The limits delete the oldest trash of a list, the oldest changes of an entry, and the oldest of all changes.
func TestTrashAndHistoryAreBounded(t *testing.T) {
	n := newNode(t)
	n.r.limits.trash, n.r.limits.tracesPerEntry, n.r.limits.historyBytes = 2, 3, 500
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b"), addOp("bob", "c"), addOp("bob", "d")))
	for i, id := range []uint64{4, 2, 1} {
		n.doAt(int64(i), todoCommand(deleteOp("bob", id)))
	}
	if got := trashOf(n, "bob"); got != "1 2" {
		t.Errorf("the trash holds %s", got)
	}
	for i := range 5 {
		n.do(todoCommand(titleOp("bob", 3, fmt.Sprint(i))))
	}
	if got := historyOf(n, "bob", 3); got != "9:3 3>4 8:3 2>3 7:3 1>2" {
		t.Errorf("the history is %s", got)
	}
	n.do(todoCommand(titleOp("bob", 3, strings.Repeat("x", 300))))
	if got := historyOf(n, "bob", 3); !strings.HasPrefix(got, "10:3 4>xxx") || strings.Contains(got, "7:3") {
		t.Errorf("the history is %s", got)
	}
	if got := historyOf(n, "bob", 1); got != "" {
		t.Errorf("oldest history: got %s, want it evicted", got)
	}
	if bytes := n.r.meta.HistoryBytes; bytes > 500 {
		t.Errorf("%d bytes of history", bytes)
	}
	n.flushAndCheck()
}

// Undo works after a restart, and its result is kept under an idempotency key.
func TestUndoWithKey(t *testing.T) {
	n := newNode(t)
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b")))
	n.do(todoCommand(deleteOp("bob", 1), titleOp("bob", 2, "c")))
	n.crash()
	undo := keyed(todoCommand(todo.Op{Kind: todo.Undo, Rev: 2}), "undo it, and once only")
	res := n.do(undo, undo)
	if res[0].Code != todo.OK || len(res[0].Items) != 2 || res[0].Rev != 3 {
		t.Errorf("undo: got %+v, want 2 items at rev 3", res[0])
	}
	if !res[1].Replayed || res[1].Rev != 3 || len(res[1].Items) != 2 {
		t.Errorf("again: %+v", res[1])
	}
	if n.titles("bob") != "a b" {
		t.Error(n.titles("bob"))
	}
	n.r.limits.changeBytes, n.r.limits.minChanges, n.r.limits.minChangesBytes = 1, 0, 0
	n.do(todoCommand(titleOp("bob", 2, "d")))
	n.do(todoCommand(titleOp("bob", 2, "e")))
	if res := n.do(todoCommand(todo.Op{Kind: todo.Undo, Rev: 4}))[0]; res.Code != todo.UndoExpired {
		t.Errorf("undo of a trimmed change: got %+v, want UndoExpired", res)
	}
	n.flushAndCheck()
}
