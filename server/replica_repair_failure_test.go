package server

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/testseed"
)

// wantRefusal waits until a node's refusal of requests has all the texts.
func (s *sim) wantRefusal(id string, texts ...string) {
	s.t.Helper()
	for _, text := range texts {
		s.await(id+" to say "+text, func() bool {
			err := s.node(id).Ready()
			return err != nil && strings.Contains(err.Error(), text)
		})
	}
}

func TestRepairWithoutAnyReplicaNamesRecover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWithTruncatedLogs(t, 3)
		for _, id := range s.ids {
			s.crash(id)
			damageFile(t, testseed.Rand(t, 1), fillWithGarbage, s.replicaPath(id))
		}
		for _, id := range s.ids {
			s.mustStart(id, nil)
		}
		s.wantRefusal("n1", "no other node with a replica answers", "'todod recover --help'")
	})
}

// A node needs a new replica, but the only other running node is too far behind. That node copies its whole replica for
// each attempt, so the attempts become rare. The repair succeeds once a current node returns.
func TestRepairFromAnOldReplicaSlowsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWithTruncatedLogs(t, 5)
		behind, damaged := s.followers()[0], s.followers()[1]
		time.Sleep(time.Second) // the log is held for a minute for a node that dies before it has caught up

		// Open a gap between the replica of one follower and the start of the other's log.
		firstMissed := s.groupOf(damaged).raft().LastIndex() + 1
		s.crash(behind)
		s.crash(damaged)
		s.addAtLeader(60)
		s.await("the log to be truncated", func() bool { return s.leader().group().Compacted(firstMissed) })
		s.mustStart(damaged, nil) // it gets a snapshot, and its log begins after that
		s.awaitEqualReplicas()
		s.addAtLeader(1)
		s.awaitEqualReplicas()

		// Only these two return after a crash of all nodes.
		leader := s.resolve("leader")
		for _, id := range s.running() {
			s.crash(id)
		}
		damageFile(t, testseed.Rand(t, 1), fillWithGarbage, s.replicaPath(damaged))
		s.mustStart(damaged, nil)
		s.mustStart(behind, nil)

		// For a minute, count the different copies that are made for the damaged node.
		copies := s.groupOf(behind).copies
		seen := map[any]bool{}
		for range 600 {
			time.Sleep(100 * time.Millisecond)
			copies.mu.Lock()
			if file := copies.files[damaged]; file != nil {
				seen[file] = true
			}
			copies.mu.Unlock()
		}
		if len(seen) < 2 || len(seen) > 8 {
			t.Errorf("got %d copies in a minute, want 2 to 8", len(seen))
		}
		s.wantRefusal(damaged, "node "+behind, "before this node's log", "'todod recover --help'")

		s.mustStart(leader, nil)
		s.await("the repair", func() bool { return s.node(damaged).group() != nil })
		s.checkAckedWrites()
	})
}
