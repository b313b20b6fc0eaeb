package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// timedKey returns a UUID of version 7 with a time in ms.
func timedKey(ms int64, number int) string {
	return fmt.Sprintf("%08x-%04x-7000-8000-%012x", ms>>16, ms&0xffff, number)
}

// anyValueOp returns the put of a value of any size.
func anyValueOp(key, value string) todo.Op {
	if todo.FitsNotes(value) {
		return valueOp("app", key, value, 0)
	}
	return bytesOp("app", key, []byte(value))
}

// putCommand returns the command that a node makes of the PUT of a value.
func (n *node) putCommand(key, value string) *machine.Command {
	cmd := todo.Command{Ops: []todo.Op{anyValueOp(key, value)}, Unplanned: true, Minimal: true}
	cmd.ForVersion(n.r.ClusterVersion())
	return new(TodoCommand(&cmd))
}

// combinedCommand returns the command that a node makes of a batch of the package kv.
func combinedCommand(ops ...todo.Op) *machine.Command {
	return new(TodoCommand(&todo.Command{Ops: ops, Batch: true, Unplanned: true, Minimal: true, TrashToDos: true}))
}

// goldenKeyRows stores and replays each kind of row, and deletes a value and a to-do as the package kv does.
func goldenKeyRows(n *node) {
	send := func(number int, c *machine.Command) {
		c.Principal = as("kay", addOp("app", "any")).Principal
		n.do(keyed(c, timedKey(testTime, number)))
		n.do(c)
	}
	send(1, n.putCommand("a", "first"))
	send(2, todoCommand(valueOp("app", "a", "second", 0), valueOp("app", "b", "third", 0)))
	send(3, combinedCommand(slices.Repeat([]todo.Op{valueOp("app", "a", "fourth", 0)}, 2)...))
	send(4, todoCommand(putKeyOp("app", "milk", "Buy milk")))
	purge := func(key string) todo.Op { return todo.Op{Kind: todo.Delete, List: "app", Key: key, Purge: true} }
	send(5, combinedCommand(purge("a"), purge("milk")))
}

func nodeAt(t *testing.T, version uint64) *node {
	n := newNode(t)
	n.do(versionCommand(version))
	return n
}

// The pool and the rate are both a 5,000th of the real ones, which are 15,000 puts a second.
func TestBusyProgramNeverFillsTheKeys(t *testing.T) {
	const scale, perSecond, seconds = 5000, 3, 600
	longKey := strings.Repeat("k", todo.MaxUID)
	for _, size := range []int{100, 3900, 20_000} {
		n := newCurrentNode(t)
		limitKeys(n, defaultLimits.keys/scale, defaultLimits.keyBytes/scale)
		for second := range int64(seconds) {
			n.elapsed = second * 1000
			var puts []*machine.Command
			for i := range perSecond {
				value := fmt.Sprintf("%*d", size, second)
				puts = append(puts, keyed(n.putCommand(longKey[i:], value), timedKey(testTime+n.elapsed, i)))
			}
			for _, res := range n.do(puts...) {
				if res.Code != todo.OK {
					t.Fatalf("a put of %d bytes got code %d after %d s", size, res.Code, second)
				}
			}
		}
	}
}

// A row has no value, and that of a batch is no larger than at version 9. A retry gets the values back from its request.
func TestKeyRowsRepeatNoValue(t *testing.T) {
	for _, size := range []int{10, 300, 1900, 3900, 5000} {
		value := strings.Repeat("v", size)
		put := func(key string) todo.Op { return valueOp("app", key, value, 0) }
		commands := map[string]todo.Command{
			"a new key":      {Ops: []todo.Op{put("new")}},
			"an old key":     {Ops: []todo.Op{put("old")}},
			"a batch of one": {Ops: []todo.Op{put("old")}, Batch: true},
			"a batch of two": {Ops: []todo.Op{put("new"), put("old")}, Batch: true},
		}
		for name, cmd := range commands {
			rowAt := func(version uint64) []byte {
				n := nodeAt(t, version)
				n.do(todoCommand(valueOp("app", "old", "before", 0)))
				c := keyed(new(TodoCommand(&cmd)), timedKey(testTime, 1))
				n.want(todo.OK, c)

				replay := n.do(c)[0]
				RestoreNotes(&cmd, &replay)
				if !replay.Elided && replay.Items[0].Entry.More.Get().Notes != value {
					t.Errorf("%s of %d bytes: the retry at version %d lacks the value", name, size, version)
				}
				view := n.view()
				defer view.Close()
				_, row := placesOf("", c.Key).find(view.rows)
				return bytes.Clone(row)
			}
			before, now := rowAt(9), rowAt(10)
			if bytes.Contains(now, []byte(value)) {
				t.Errorf("%s of %d bytes: the row has the value", name, size)
			}
			if cmd.Batch && len(now) > len(before) {
				t.Errorf("%s of %d bytes: the row grew from %d to %d bytes", name, size, len(before), len(now))
			}
		}
	}
}

// Rows lie in the order of their keys' times. A key from a wrong clock works like any other.
func TestKeyRowsAreOrderedByTime(t *testing.T) {
	n := newCurrentNode(t)
	times := []int64{0, testTime, testTime + 1, testTime + 2, testTime + 3, 1<<48 - 1}
	for i, ms := range times {
		put := keyed(n.putCommand("k", fmt.Sprint(i)), timedKey(ms, 1))
		if first, retry := n.do(put)[0], n.do(put)[0]; first.Replayed || !retry.Replayed {
			t.Errorf("the key with the time %d was replayed: first %v, then %v", ms, first.Replayed, retry.Replayed)
		}
	}
	if rows := (&keyTable{n: n}).rows(); len(rows) != len(times) || !slices.IsSorted(rows) {
		t.Errorf("the rows are %x, want them in the order of their arrival", rows)
	}
	n.flushAndCheck()
}

// A put is applied once, whichever of its tries comes before the upgrade or a restore.
func TestRetryFindsItsRowAcrossVersions(t *testing.T) {
	wantReplay := func(what string, n *node, c *machine.Command) {
		t.Helper()
		if res := n.do(c)[0]; res.Code != todo.OK || !res.Replayed || res.Items[0].Entry.ID == 0 {
			t.Errorf("%s got %+v, want the first result", what, res)
		}
	}
	keyA, keyB := timedKey(testTime, 1), timedKey(testTime, 2)

	n := nodeAt(t, 9)
	n.want(todo.OK, keyed(n.putCommand("a", "1"), keyA))
	delayed := keyed(n.putCommand("b", "1"), keyB)
	n.r.Stamp(delayed)
	n.do(versionCommand(10))
	wantReplay("a retry after the upgrade", n, keyed(n.putCommand("a", "1"), keyA))

	n.want(todo.OK, keyed(n.putCommand("b", "1"), keyB))
	n.late = true
	wantReplay("a first try that its retry has overtaken", n, delayed)
	n.late = false

	// The list was created at version 9, so nothing but the keys could make the backup need more.
	backup := n.backup()
	for _, version := range []uint64{9, 10} {
		restored := nodeAt(t, version)
		restored.restoreFrom(backup)
		wantReplay(fmt.Sprint("a retry after a restore at version ", version), restored, keyed(restored.putCommand("b", "1"), keyB))
	}
}

// The combined puts of a busy key get no history. A put that comes alone can still be undone.
func TestLonePutOfABusyKeyCanBeUndone(t *testing.T) {
	n := newCurrentNode(t)
	var last Result
	for i := range 2 * busyKey {
		last = n.want(todo.OK, combinedCommand(valueOp("app", "k", fmt.Sprint("combined ", i), 0)))
	}
	if code := n.codeOf(undoOp(last.Rev)); code == todo.OK {
		t.Error("the last combined put was undone, so it has a history")
	}

	n.want(todo.OK, n.putCommand("k", "first"))
	second := n.want(todo.OK, n.putCommand("k", "second"))
	n.want(todo.OK, todoCommand(undoOp(second.Rev)))
	if got := n.entryFor("", "app", 1).More.Get().Notes; got != "first" {
		t.Errorf("the undo left %q, want first", got)
	}
	n.flushAndCheck()
}
