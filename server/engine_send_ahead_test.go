package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/server/datadir"
	"todod/server/nodeerr"
)

// cardSync is the sync time of a slow memory card.
const cardSync = 50 * time.Millisecond

// lastIndex returns the index of the last entry that a node has stored.
func (s *sim) lastIndex(id string) uint64 { return s.groupOf(id).raft().LastIndex() }

// addDuringStall starts an add at a node, and returns while the leader n1 is still syncing its entry.
// The channel gets the outcome of the add.
func (s *sim) addDuringStall(id string) <-chan error {
	const stall = 8 * cardSync
	s.disks["n1"].nextStall.Store(int64(stall))
	outcome := make(chan error, 1)
	go func() {
		_, err := s.add(id, "bob", WriteOptions{})
		outcome <- err
	}()
	time.Sleep(stall / 2)
	return outcome
}

// addInParallel lets writers at all nodes make some adds each, and returns the mean time of an add.
func (s *sim) addInParallel(writers, addsEach int) time.Duration {
	began := time.Now()
	var running sync.WaitGroup
	for writer := range writers {
		running.Go(func() {
			for range addsEach {
				if _, err := s.add(s.ids[writer%len(s.ids)], "bob", WriteOptions{}); err != nil {
					s.t.Errorf("an add of writer %d failed: %v", writer, err)
				}
			}
		})
	}
	running.Wait()
	return time.Since(began) / time.Duration(addsEach)
}

// The followers sync an entry while the leader n1 does. No write is acknowledged before the leader's own sync, or
// before the sync of a follower.
func TestWriteTakesOneSync(t *testing.T) {
	for _, slowNodes := range []string{"n1 n2 n3", "n1", "n2 n3"} {
		withCluster(t, 3, func(t *testing.T, s *sim) {
			s.slowDisks(cardSync, strings.Fields(slowNodes)...)
			for _, id := range s.ids {
				if took := s.awaitWrite(id); took < cardSync || took > cardSync*3/2 {
					t.Errorf("with slow disks at %s, a write at %s took %s, want %s", slowNodes, id, took, cardSync)
				}
			}
		})
	}
}

// Under load, a write waits for the entry that is being synced, and then for its own entry.
func TestBusyWriteTakesTwoSyncs(t *testing.T) {
	const writers, addsEach = 48, 10
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.net.setRoundTrip(time.Millisecond)
		s.slowDisks(cardSync, s.ids...)
		if took := s.addInParallel(writers, addsEach); took > cardSync*5/2 {
			t.Errorf("a write took %s, want two syncs of %s", took, cardSync)
		}
	})
}

// A leader may send an entry ahead, before its own sync has ended. A voter gets an entry ahead unless its link is
// slow, and slower than the leader's disk. A non-voter never does.
func TestWhoGetsEntriesAhead(t *testing.T) {
	for name, c := range map[string]struct {
		voters              int
		syncTime, roundTrip time.Duration
		wantAhead           string
	}{
		"slow disk":               {voters: 3, syncTime: cardSync, wantAhead: "n2 n3"},
		"fast disk":               {voters: 3, syncTime: time.Millisecond, wantAhead: "n2 n3"},
		"fast disk and slow link": {voters: 3, syncTime: time.Millisecond, roundTrip: 20 * time.Millisecond},
		"slow link":               {voters: 3, syncTime: cardSync, roundTrip: 2 * cardSync},
		"sole voter":              {voters: 1, syncTime: cardSync},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, c.voters, func(t *testing.T, s *sim) {
				if err := s.joinAsNonVoter("spare"); err != nil {
					t.Fatal(err)
				}
				s.net.setRoundTrip(c.roundTrip)
				s.slowDisks(c.syncTime, s.ids...)

				outcome := s.addDuringStall("n1")
				var ahead []string
				for _, id := range s.ids {
					if s.lastIndex(id) > s.lastIndex("n1") {
						ahead = append(ahead, id)
					}
				}
				if got := strings.Join(ahead, " "); got != c.wantAhead {
					t.Errorf("the nodes %q are ahead of the leader, want %q", got, c.wantAhead)
				}
				if err := <-outcome; err != nil {
					t.Errorf("the write failed: %v", err)
				}
			})
		})
	}
}

// losePower crashes a node, whose folder then lacks the write that it was syncing.
func (s *sim) losePower(id string) {
	s.t.Helper()
	image := filepath.Join(s.dir, "image")
	if err := copyRunningFolder(image, s.dataDir(id)); err != nil {
		s.t.Fatal(err)
	}
	s.crash(id)
	if err := errors.Join(os.RemoveAll(s.dataDir(id)), os.Rename(image, s.dataDir(id))); err != nil {
		s.t.Fatal(err)
	}
}

// failAppend makes the pending write to a node's log fail, and waits until the node has stopped for that reason.
func (s *sim) failAppend(id string) {
	s.t.Helper()
	segments, _ := filepath.Glob(filepath.Join(s.node(id).folder.Dir, datadir.LogFolder, "*"))
	for _, segment := range segments {
		if err := breakFile(segment); err != nil {
			s.t.Fatal(err)
		}
	}
	s.await(id+" to stop", func() bool { return s.node(id).Err() != nil })
	s.crash(id)
}

// The followers have stored an entry, but the leader n1 fails before its own sync. The next leader commits the entry,
// so the write is applied once, and is never reported as not applied. n1 returns as an ordinary member.
func TestLeaderLosesEntryThatWasSentAhead_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	failures := map[string]func(*sim, string){"power cut": (*sim).losePower}
	if runtime.GOOS == "linux" { // breakFile needs /proc
		failures["failed append"] = (*sim).failAppend
	}

	for name, fail := range failures {
		for _, voters := range []int{2, 3, 5} {
			for _, writer := range []string{"n1", "n2"} {
				t.Run(fmt.Sprintf("%s, %d voters, write at %s", name, voters, writer), func(t *testing.T) {
					withCluster(t, voters, func(_ *testing.T, s *sim) { s.checkLostEntry(writer, fail) })
				})
			}
		}
	}
}

// checkLostEntry makes the leader n1 lose an entry that it has sent to its followers ahead of its own sync. It starts a
// write at the node writer, and stops n1 with fail during that sync. The write must be applied once, and n1 must be able
// to lead again. A non-voter, "spare", joins first. No node may exit, as it would if it took n1 for rolled back.
func (s *sim) checkLostEntry(writer string, fail func(*sim, string)) {
	if err := s.joinAsNonVoter("spare"); err != nil {
		s.t.Fatal(err)
	}
	s.slowDisks(cardSync, s.ids...)
	wantTitles := len(s.acked) + 1

	outcome := s.addDuringStall(writer) // returns while n1 is still syncing the entry
	sentAhead := s.lastIndex("n2")
	fail(s, "n1")
	s.mustStart("n1", nil)
	if logEnd := s.node("n1").identity().Last; logEnd != sentAhead-1 {
		s.t.Fatalf("setup: n1 returned with %d entries, want one less than the %d of n2", logEnd, sentAhead)
	}

	// The client may get a success or an unknown outcome.
	if err := <-outcome; err != nil && nodeerr.As(err).Outcome != nodeerr.Unknown {
		s.t.Errorf("the write was reported as not applied: %v", err)
	}
	s.awaitEqualReplicas()
	if titles, err := s.titles("n1", Stale); len(titles) != wantTitles {
		s.t.Errorf("n1 has %d to-dos (%v), want %d", len(titles), err, wantTitles)
	}
	s.makeLeader("n1")
	s.awaitWrite("n1")
	(&diskSim{s}).wantNoExit()
}

// After n1 has lost an entry that it sent ahead, the cluster shrinks to n1 and a non-voter. As the sole voter, n1
// compares the logs at its next start, and must find no rollback.
func TestSoleVoterAfterLostEntry(t *testing.T) {
	withCluster(t, 2, func(t *testing.T, s *sim) {
		s.checkLostEntry("n1", (*sim).losePower)
		s.retryAtLeader("remove n2", func(leader *Node) error { return leader.RemoveMember(t.Context(), "n2") })
		s.crash("n2")

		// n1 loses another unsynced entry, now as the sole voter. No node may exit after its restart.
		outcome := s.addDuringStall("n1")
		s.losePower("n1")
		<-outcome
		s.mustStart("n1", nil)
		s.awaitWrite("spare")
		(&diskSim{s}).wantNoExit()
	})
}

// Writes on slow disks must not delay the heartbeats of a distant leader, neither in bursts nor after a pause.
func TestDistantLeaderOnSlowDisksStays(t *testing.T) {
	const addsEach = 5
	for _, roundTrip := range []time.Duration{140 * time.Millisecond, 300 * time.Millisecond} {
		for _, syncTime := range []time.Duration{10 * time.Millisecond, 400 * time.Millisecond} {
			t.Run(fmt.Sprintf("round trip %s, sync %s", roundTrip, syncTime), func(t *testing.T) {
				withCluster(t, 3, func(t *testing.T, s *sim) {
					term := s.node("n1").Cluster().Term
					s.slowDisks(syncTime, s.ids...)
					s.net.setRoundTrip(roundTrip)

					for _, writers := range []int{1, 12, 3} {
						time.Sleep(2 * time.Second)
						s.addInParallel(writers, addsEach)
					}
					if now := s.node("n1").Cluster(); now.Term != term || now.Leader != "n1" {
						t.Errorf("%q leads term %d, want n1 in term %d", now.Leader, now.Term, term)
					}
				})
			})
		}
	}
}
