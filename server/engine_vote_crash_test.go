package server

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
	"todod/server/datadir"
	"todod/server/raft/raftlog"
)

// Raft stores a vote in several writes, so a crash between them could pair the new term with the candidate of an older
// vote. Here n3 crashes after each of these writes, and its older vote was for n2. n2 lacks three acknowledged writes,
// and asks n3 for its vote in the new term. It must not win.
func TestHalfWrittenVote_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	const olderRelease = "an older release stored only the term"
	for _, crashStep := range []string{
		olderRelease,
		"hard state: stored CurrentTerm",
		"hard state: stored LastVoteCand",
		"hard state: stored LastVoteTerm",
	} {
		t.Run(crashStep, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t)

				// Once captureNext is set, the hook copies n3's file of term and vote as it is at crashStep.
				var captureNext atomic.Bool
				hardStates := make(chan []byte, 1)
				dir := filepath.Join(s.dir, "n3", "n3")
				path := filepath.Join(dir, datadir.HardStateFile)
				s.set = func(c *Config) {
					id := c.ID
					c.otherMaxVersion = versionOfSplitVotes
					c.step = func(_ context.Context, step string) {
						if id == "n3" && step == crashStep && captureNext.CompareAndSwap(true, false) {
							hardStates <- first(os.ReadFile(path)) // after a failed read, n3 would not start
						}
					}
				}
				s.leaveOldCandidateBehind() // only n3 runs now; its last vote is for n2, which lacks three writes

				// Leave n3 stopped, with a half-written vote in the next term.
				voteTerm := s.groupOf("n3").raft().CurrentTerm() + 1
				var err error
				if crashStep == olderRelease {
					s.crash("n3")
					err = storeOnlyVoteTerm(dir, voteTerm)
				} else { // n3 votes for itself; putting the copy back undoes all writes after crashStep
					captureNext.Store(true)
					s.groupOf("n3").startElection("a test")
					halfWritten := <-hardStates
					s.crash("n3")
					err = os.WriteFile(path, halfWritten, 0o600)
				}
				if err != nil {
					t.Fatal(err)
				}

				// n2 campaigns in that term. If it won, the acknowledged writes would be lost.
				s.mustStart("n3", nil)
				s.mustStart("n2", nil)
				s.groupOf("n2").startElection("a test")
				synctest.Wait()
				if term := s.groupOf("n2").raft().CurrentTerm(); term != voteTerm {
					t.Fatalf("n2 asks in term %d, not in %d", term, voteTerm)
				}
				s.awaitWrite("n3")
				s.checkAckedWrites()
			})
		})
	}
}

// leaveOldCandidateBehind starts three nodes, and prepares an election that n2 must not win. In the end only n3 runs,
// and its last stored vote is for n2. n2 lacks three acknowledged writes, which n3 and the crashed leader n1 have.
func (s *sim) leaveOldCandidateBehind() {
	s.startCluster(3)
	time.Sleep(2 * pingEvery) // until all nodes have pinged each other
	s.awaitEqualReplicas()

	// n3 votes for n2: of two nodes with equal logs, the one with the lower ID campaigns.
	s.crash("n1")
	s.awaitWrite("n2") // returns once the election is over
	s.mustStart("n1", nil)
	s.awaitEqualReplicas()

	// n1 is elected while n3 is down, so n3 casts no newer vote.
	s.crash("n3")
	s.groupOf("n1").startElection("a test")
	s.await("n1 to lead", func() bool { return s.leader() == s.node("n1") })
	s.mustStart("n3", nil)
	s.mustAddEntries("n1", 1)
	s.awaitEqualReplicas()

	// n2 misses three writes.
	s.crash("n2")
	s.mustAddEntries("n1", 3)
	s.crash("n1")
}

// storeOnlyVoteTerm leaves the files of a stopped node as release 0.2.0 does when it crashes in the middle of a vote.
func storeOnlyVoteTerm(dir string, term uint64) error {
	l, err := raftlog.Open(dir, raftlog.Options{NoSync: true})
	if err != nil {
		return err
	}
	candidate, err := l.Get([]byte("LastVoteCand"))
	if err == nil && string(candidate) != "n2" {
		err = errors.New("the last vote is not for n2")
	}
	return errors.Join(err, l.SetTerm(term), l.SetUint64([]byte("LastVoteTerm"), term),
		l.Set([]byte("LastVoteCand"), candidate), l.Close())
}
