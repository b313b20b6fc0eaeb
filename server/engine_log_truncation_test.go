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
		const most = simTrailing + 1000
		const each = 100
		s.set = func(c *Config) { c.SnapshotEntries = most - simTrailing }
		s.keepShortLogs()
		for round := range most/each + 5 {
			s.mustStart("n1", nil)
			s.awaitWrite("n1")
			s.mustAddEntries("n1", each)
			time.Sleep(2 * compactEvery)
			logs := s.node("n1").group().logs()
			first, _ := logs.FirstIndex()
			last, _ := logs.LastIndex()
			if last-first > most+each {
				t.Fatalf("after %d starts the log goes from %d to %d", round+1, first, last)
			}
			if cut := first > 1; cut != (last > most) {
				t.Errorf("after %d starts the log goes from %d to %d", round+1, first, last)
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
		var long todo.Command
		for range 1000 {
			long.Ops = append(long.Ops, todo.Op{Kind: todo.Add, List: "bob", Fields: todo.Fields{Title: strings.Repeat("x", 900)}})
		}
		n := s.leader()
		for range 2*snapshotBytes/900_000 + 1 {
			if _, err := n.Write(context.Background(), long, WriteOptions{}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * compactEvery)
		}
		logs := n.group().logs()
		first, _ := logs.FirstIndex()
		last, _ := logs.LastIndex()
		if kept := last - first; first == 1 || kept > (trailingBytes+snapshotBytes)/900_000+2 {
			t.Errorf("the log goes from %d to %d", first, last)
		}
	})
}
