package server

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
	"todod/fsm/todo"
)

// A node that restarts every few entries truncates its log too. Raft treats the replica as the last snapshot at each start, so by
// its own count none would ever be due.
func TestLogIsTruncatedDespiteRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		const maxEntries = simTrailing + 1000
		const addsPerStart = 100
		s.set = func(c *Config) { c.SnapshotEntries = maxEntries - simTrailing }
		s.keepShortLogs()
		for round := range maxEntries/addsPerStart + 5 { // five rounds more than fill the log
			s.mustStart("n1", nil)
			s.awaitWrite("n1")
			s.mustAddEntries("n1", addsPerStart)
			time.Sleep(2 * compactEvery) // the node checks whether a truncation is due

			logs := s.node("n1").group().logs()
			first, _ := logs.FirstIndex()
			last, _ := logs.LastIndex()
			if last-first > maxEntries+addsPerStart {
				t.Fatalf("after %d starts the log goes from %d to %d, which is too long", round+1, first, last)
			}
			truncated, due := first > 1, last > maxEntries
			if truncated != due {
				t.Errorf("after %d starts the log goes from %d to %d, want truncated: %v", round+1, first, last, due)
			}
			s.crash("n1")
		}
		s.mustStart("n1", nil)
		s.checkAckedWrites()
	})
}

// Large entries are truncated by size: 1,024 of them would take a gigabyte.
func TestLogIsTruncatedBySize_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(1)
		const entryBytes = 900_000 // 1,000 titles of 900 bytes
		title := strings.Repeat("x", 900)
		var long todo.Command
		for range 1000 {
			long.Ops = append(long.Ops, todo.Op{Kind: todo.Add, List: "bob", Fields: todo.Fields{Title: title}})
		}

		// Write twice the bytes that trigger a snapshot.
		n := s.leader()
		for range 2*snapshotBytes/entryBytes + 1 {
			if _, err := n.Write(context.Background(), long, WriteOptions{}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * compactEvery)
		}

		// The log may keep its trailing bytes, and the bytes since the last snapshot.
		logs := n.group().logs()
		first, _ := logs.FirstIndex()
		last, _ := logs.LastIndex()
		const maxKept = (trailingBytes+snapshotBytes)/entryBytes + 2
		if first == 1 || last-first > maxKept {
			t.Errorf("the log goes from %d to %d, want it truncated to %d entries", first, last, maxKept)
		}
	})
}
