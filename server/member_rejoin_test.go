package server

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
)

// A node that crashes at any step of its join is no copy of itself, so it gets its vote after the restart.
func TestJoinContinuesAfterACrashAtEachStep_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShort(t)

	// Each run crashes one step later, until the join ends before it reaches that step.
	reached := true
	for step := int64(1); reached && !t.Failed(); step++ {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t)
			s.startCluster(2)
			s.mustAddEntries("n1", 70) // more than one message of the leader holds

			reached = s.crashWhileJoining("n3", step)
			if !reached && step < 8 {
				t.Errorf("the join had only %d steps, want at least those of the key, the request and the log", step-1)
			}

			s.awaitVoter("n3")
			s.mustAddEntries("n3", 1)
			s.checkAckedWrites()
		})
	}
}

// crashWhileJoining lets a new node join the two voters, crashes it at the step with the given number, and starts it
// again. A step is any point at which the node calls its test hook, counted from the request to join. It returns false,
// without a crash, if the node got its vote in fewer steps.
func (s *sim) crashWhileJoining(id string, step int64) bool {
	// A node cannot be stopped from within a step. So the step cuts its connections and copies its folder to image.
	folder, image := filepath.Join(s.dataDir(id), id), filepath.Join(s.dir, "image")
	var stepsLeft atomic.Int64 // counts down to the crash, and is negative when no crash is planned
	var crashed atomic.Bool
	s.mustStart(id, func(c *Config) {
		c.step = func(context.Context, string) {
			remaining := stepsLeft.Add(-1)
			if remaining != 0 {
				return
			}
			s.net.kill(id + ":70")
			if err := copyRunningFolder(image, folder); err != nil {
				s.t.Errorf("copy the folder of %s: %v", id, err)
			}
			crashed.Store(true)
		}
	})
	s.await(id+" to lead itself", func() bool { return s.groupOf(id).Leadership() != nil })
	time.Sleep(time.Second) // the cluster of one comes to rest

	token := s.joinToken("n1")
	stepsLeft.Store(step)
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
	defer cancel()
	_ = s.node(id).JoinGroup(ctx, token) // it fails if the node has crashed
	s.await("a crash or a vote", func() bool { return crashed.Load() || len(s.groupOf("n1").VoterIDs()) == 3 })
	stepsNotReached := stepsLeft.Swap(-1) // from here on, no step causes a crash
	if stepsNotReached > 0 {
		return false
	}

	// Restart the node on its folder as it was at the step.
	s.await("the image", crashed.Load) // the step may still be copying the folder
	s.crash(id)
	if err := os.RemoveAll(folder); err != nil {
		s.t.Fatal(err)
	}
	if err := os.Rename(image, folder); err != nil {
		s.t.Fatal(err)
	}
	s.mustStart(id, nil)
	return true
}

// The answer to a join is lost, and the folder is moved to another machine before the node asks again.
func TestJoinIsRepeatedOnAnotherMachine(t *testing.T) {
	withCluster(t, 2, func(t *testing.T, s *sim) {
		image, _ := s.imageOfAcceptedNode("n3")
		s.crash("n3")

		moved := s.startCopy("n3", image)
		s.awaitVoters(3)
		if m, _, _ := s.groupOf("n1").replica.Member("n3"); m.Raft != "n3b:70" || moved.Err() != nil {
			t.Errorf("n3 is at %s and has ended with %v, want it to run at n3b:70", m.Raft, moved.Err())
		}
	})
}

// A node's folder is copied while it joins, before it has a vote or a log. The copy is refused, and the original joins.
func TestCopyCannotJoinWhileTheOriginalAnswers(t *testing.T) {
	withCluster(t, 2, func(t *testing.T, s *sim) {
		image, deliver := s.imageOfAcceptedNode("n3")

		copied := s.startCopy("n3", image)
		s.awaitFolderRefused(copied, downAfter)
		if why := copied.Err().Error(); !strings.Contains(why, "already running at n3:70") {
			t.Errorf("the copy exited with %q, want the address of the original", why)
		}

		deliver()
		s.awaitVoter("n3")
	})
}

// imageOfAcceptedNode starts a node that asks to join n1, and pauses it once the cluster has accepted it, before it
// acts on that answer. It returns a data directory with a copy of the node's folder at that moment. deliver lets the
// node go on.
func (s *sim) imageOfAcceptedNode(id string) (data string, deliver func()) {
	var accepted atomic.Bool
	delivered := make(chan struct{})
	s.mustStart(id, func(c *Config) {
		c.Join = []string{s.joinToken("n1")}
		c.step = func(ctx context.Context, at string) {
			if at != "join: accepted" {
				return
			}
			accepted.Store(true)
			select {
			case <-delivered:
			case <-ctx.Done(): // the test has stopped the node instead
			}
		}
	})

	s.await(id+" to be accepted", accepted.Load)
	return s.copyDataDir(id), func() { close(delivered) }
}
