package fsm

import (
	"fmt"
	"strings"
	"testing"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// A deleted entry stays in the trash over a flush, a crash and a snapshot, comes back with its ID, and is gone with its
// list.
func TestTrashIsKept(t *testing.T) {
	n := newNode(t)
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b"), addOp("bob", "c")))
	n.do(todoCommand(titleOp("bob", 2, "b2")))                // rev 2
	n.do(todoCommand(deleteOp("bob", 1), deleteOp("bob", 2))) // rev 3
	n.do(todoCommand(untrashOp("bob", 1)))                    // rev 4
	check := func(n *node) {
		t.Helper()
		if titles, trash := n.titles("bob"), trashOf(n, "bob"); titles != "a c" || trash != "2" {
			t.Errorf("got the entries %q and the trash %q, want a c and 2", titles, trash)
		}
		// A change is "REV:KIND OLD>NEW", newest first. Kind 3 is a patch, 4 a delete and 6 a return from the trash.
		if got, want := historyOf(n, "bob", 1), "4:6 > 3:4 >"; got != want {
			t.Errorf("entry 1 has the history %q, want %q", got, want)
		}
		if got, want := historyOf(n, "bob", 2), "3:4 > 2:3 b>b2"; got != want {
			t.Errorf("entry 2 has the history %q, want %q", got, want)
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

	// A new list of the same name does not inherit the trash. Purging both lists leaves no rows.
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

	// Entry 1 is deleted and purged in one batch, entry 2 in two commands. Their histories wait for a sweep, hidden.
	n.do(todoCommand(deleteOp("bob", 1), purgeOp("bob", 1)))
	n.do(todoCommand(deleteOp("bob", 2)))
	n.do(todoCommand(purgeOp("bob", 2)))
	if n.r.garbage() != 2 {
		t.Errorf("the history of %d entries is to be swept, want 2", n.r.garbage())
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
	// On day 0, entry 4 is edited, and 3 and 1 are deleted. Entry 2 is deleted on day 2.
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b"), addOp("bob", "c"), addOp("bob", "d")),
		todoCommand(titleOp("bob", 4, "d2")))
	n.do(todoCommand(deleteOp("bob", 3)), todoCommand(deleteOp("bob", 1)))
	n.doAt(2*dayMS, todoCommand(deleteOp("bob", 2)))

	const edit = "2:3 d>d2" // as historyOf shows it
	for _, c := range []struct {
		day     int64
		rows    uint64 // the limit of the purge
		trash   string // the IDs that are left
		history string // of entry 4
		behind  bool   // expired rows are left
	}{
		{day: 29, rows: 100, trash: "1 2 3", history: edit},
		{day: 30, rows: 1, trash: "2 3", history: edit, behind: true},
		{day: 30, rows: 100, trash: "2", history: edit},
		{day: 31, rows: 100, trash: "2", history: edit},
		{day: 32, rows: 100, trash: "", history: edit},
		{day: 89, rows: 100, trash: "", history: edit},
		{day: 90, rows: 100, trash: "", history: ""},
	} {
		n.doAt(c.day*dayMS, purgeCommand(c.rows))
		if got := trashOf(n, "bob"); got != c.trash {
			t.Errorf("day %d: the trash holds %q, want %q", c.day, got, c.trash)
		}
		if got := historyOf(n, "bob", 4); got != c.history {
			t.Errorf("day %d: the history is %q, want %q", c.day, got, c.history)
		}
		if n.r.HasExpired(testTime+c.day*dayMS) != c.behind {
			t.Errorf("day %d: HasExpired wrongly returned %t", c.day, !c.behind)
		}
		n.flushAndCheck()
	}

	for n.r.garbage() > 0 { // the purge has already deleted some of these rows
		n.doAt(90*dayMS, sweepCommand(1))
	}
	if got := nonEmptyTables(n, tabHistory, tabTraces, tabTrashByAge, tabTrash, tabGarbage); got != "" {
		t.Errorf("rows are left in %s", got)
	}
	n.flushAndCheck()
}

// The setting for how long trash is kept decides when it expires. It survives a restart and a restore.
func TestTrashDays(t *testing.T) {
	n := newNode(t)
	earlyBackup := n.backup()
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b")), todoCommand(deleteOp("bob", 1)))
	n.do(&machine.Command{Type: TypeSettings, Version: 1, Payload: Settings{TrashDays: 7}.Encode()})
	n.flushAndCheck()
	n.crash()

	n.doAt(6*dayMS, purgeCommand(10))
	if got := trashOf(n, "bob"); got != "1" || n.r.HasExpired(testTime+6*dayMS) {
		t.Errorf("after 6 days: got the trash %q, want entry 1 and nothing expired", got)
	}
	if !n.r.HasExpired(testTime + 7*dayMS) {
		t.Error("HasExpired after 7 days: got false, want true")
	}
	n.doAt(7*dayMS, purgeCommand(10))
	if got := trashOf(n, "bob"); got != "" {
		t.Errorf("after 7 days: got the trash %q, want it empty", got)
	}

	// Neither a backup from before the setting nor a command with zero values resets it.
	n.stageBackup(earlyBackup)
	n.do(restoreCommand(earlyBackup, restoredEpoch))
	n.do(&machine.Command{Type: TypeSettings, Version: 1, Payload: Settings{}.Encode()})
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
		t.Errorf("the trash holds %s, want the old entry 1 and the last imported entry 4", got)
	}
	n.flushAndCheck()
}

// The limits delete the oldest trash of a list, the oldest changes of an entry, and the oldest of all changes.
func TestTrashAndHistoryAreBounded(t *testing.T) {
	n := newNode(t)
	n.r.limits.trash = 2
	n.r.limits.tracesPerEntry = 3
	n.r.limits.historyBytes = 500
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b"), addOp("bob", "c"), addOp("bob", "d")))

	// The third deletion evicts the first from the trash.
	for i, id := range []uint64{4, 2, 1} {
		n.doAt(int64(i), todoCommand(deleteOp("bob", id)))
	}
	if got := trashOf(n, "bob"); got != "1 2" {
		t.Errorf("the trash holds %s, want 1 2", got)
	}

	// Of five edits, at revs 5 to 9, three are kept. A change is "REV:KIND OLD>NEW", and kind 3 is a patch.
	for i := range 5 {
		n.do(todoCommand(titleOp("bob", 3, fmt.Sprint(i))))
	}
	if got := historyOf(n, "bob", 3); got != "9:3 3>4 8:3 2>3 7:3 1>2" {
		t.Errorf("the history is %s, want revs 9, 8 and 7", got)
	}

	// A large edit exceeds the total limit, which also evicts the older changes of other entries.
	n.do(todoCommand(titleOp("bob", 3, strings.Repeat("x", 300))))
	if got := historyOf(n, "bob", 3); !strings.HasPrefix(got, "10:3 4>xxx") || strings.Contains(got, "7:3") {
		t.Errorf("the history is %s, want it to begin with rev 10 and to lack rev 7", got)
	}
	if got := historyOf(n, "bob", 1); got != "" {
		t.Errorf("oldest history: got %s, want it evicted", got)
	}
	if bytes := n.r.meta.HistoryBytes; bytes > 500 {
		t.Errorf("%d bytes of history, want at most 500", bytes)
	}
	n.flushAndCheck()
}

// Undo works after a restart, and its result is kept under an idempotency key.
func TestUndoWithKey(t *testing.T) {
	n := newNode(t)
	n.do(todoCommand(addOp("bob", "a"), addOp("bob", "b")))
	n.do(todoCommand(deleteOp("bob", 1), titleOp("bob", 2, "c"))) // rev 2
	n.crash()

	undo := keyed(todoCommand(todo.Op{Kind: todo.Undo, Rev: 2}), "undo it, and once only")
	res := n.do(undo, undo)
	if res[0].Code != todo.OK || len(res[0].Items) != 2 || res[0].Rev != 3 {
		t.Errorf("undo: got %+v, want 2 items at rev 3", res[0])
	}
	if !res[1].Replayed || res[1].Rev != 3 || len(res[1].Items) != 2 {
		t.Errorf("again: got %+v, want a replay of 2 items at rev 3", res[1])
	}
	if n.titles("bob") != "a b" {
		t.Errorf("got the titles %q, want a b", n.titles("bob"))
	}

	// An undo needs its rev in the change log. With tiny limits, rev 5 evicts rev 4.
	n.r.limits.changeBytes, n.r.limits.minChanges, n.r.limits.minChangesBytes = 1, 0, 0
	n.do(todoCommand(titleOp("bob", 2, "d")))
	n.do(todoCommand(titleOp("bob", 2, "e")))
	code := n.codeOf(todo.Op{Kind: todo.Undo, Rev: 4})
	if code != todo.UndoExpired {
		t.Errorf("undo of a trimmed change: got code %d, want UndoExpired", code)
	}
	n.flushAndCheck()
}
