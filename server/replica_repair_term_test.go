package server

import (
	"context"
	"testing"
	"testing/synctest"

	"todod/deploy/testseed"
)

// A downloaded replica may hold entries that were committed in terms which the node has missed. It must know those terms
// before any leader reaches it. Otherwise a deposed leader would count as current, and could stop the node by
// contradicting the replica.
func TestRepairLearnsTheTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWithTruncatedLogs(t, 3)
		damaged, next := s.followers()[0], s.followers()[1]
		s.crash(damaged)
		damageFile(t, testseed.Rand(t, 1), fillWithGarbage, s.replicaPath(damaged))
		s.groupOf(next).startElection("forced by the test")
		s.await("the next leader", func() bool { return s.leader() == s.node(next) })
		term := s.groupOf(next).raft().CurrentTerm()

		// The node is cut off right after the download, so only the repair can have told it the new term.
		s.mustStart(damaged, func(c *Config) {
			c.step = func(_ context.Context, step string) {
				if step == "repair: the new file is in place" {
					s.isolate(damaged)
				}
			}
		})
		s.await("the repair", func() bool { return s.groupOf(damaged) != nil })
		if got := s.groupOf(damaged).raft().CurrentTerm(); got != term {
			t.Errorf("the node starts in term %d with a replica of term %d", got, term)
		}
	})
}
