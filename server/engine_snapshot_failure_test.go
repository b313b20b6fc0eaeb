package server

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
	"todod/server/events"
	"todod/server/nodeerr"
)

// The link to a follower breaks in the middle of each snapshot. Every node names that problem until a snapshot arrives whole.
func TestFailingSnapshotsAreAProblem_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		var flaky atomic.Bool
		s.set = func(c *Config) {
			c.SnapshotEntries, c.TrailingLogs = 64, 16
			dial := c.Dial
			c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
				conn, err := dial(ctx, addr)
				return &hookConn{Conn: conn, onLargeWrite: func() {
					if flaky.Load() { // stall the snapshot until its receiver gives up
						time.Sleep(snapshotSilence + time.Second)
					}
				}}, err
			}
		}
		s.startCluster(3)

		// A follower misses so much that it needs a snapshot.
		away := s.followers()[0]
		time.Sleep(time.Second) // the log is held for a minute for a node that dies before it has caught up
		s.crash(away)
		s.addAtLeader(500)
		s.await("the log to be truncated", func() bool { return s.leader().group().Compacted(300) })

		flaky.Store(true)
		s.mustStart(away, nil)
		for _, id := range s.ids {
			s.await(id+" to name the problem", func() bool {
				return slices.ContainsFunc(s.node(id).Diagnose().Problems, func(p Problem) bool {
					return p.Text == away+" fails to receive the data" && strings.Contains(p.Detail, "times in a row")
				})
			})
		}
		s.await("the loop to be reported", func() bool { return s.countEventsAbout(events.SnapshotLoop, away) == 1 })

		flaky.Store(false)
		s.checkAckedWrites()
		for _, id := range s.ids {
			s.await("the problem to end at "+id, func() bool { return len(s.node(id).Diagnose().Problems) == 0 })
		}
	})
}

// The disk fills up while a node receives a snapshot. Its exit message says how much room the snapshot needs.
func TestNodeWithoutRoomForASnapshotNamesItsSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		_, behind := interruptSnapshot(t, s)
		synctest.Wait()
		n := s.node(behind)
		noSpace := &os.PathError{Op: "write", Path: "/data/received", Err: syscall.ENOSPC}
		n.storageFailed(fmt.Errorf("receive a replica: %w", noSpace))
		want := "the disk is full: this node needs at least 1 MiB of free room to receive the data; " +
			"free some, then start the node again"
		if why := n.Err(); why.Code != nodeerr.ExitStorage || !strings.HasPrefix(why.Reason, want) {
			t.Errorf("got %d %q, want %q", why.Code, why.Reason, want)
		}
	})
}
