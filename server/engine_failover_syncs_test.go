package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"todod/server/datadir"
	"todod/server/raft/raftlog"
)

// versionOfSplitVotes is the last cluster version at which a vote takes two rows of raft.db.
const versionOfSplitVotes = 10

// A failover waits for few syncs in a row, wherever the candidate stands in the configuration.
func TestFailoverSyncs(t *testing.T) {
	const syncTime = 400 * time.Millisecond
	for _, c := range []struct {
		size    int
		version uint64 // 0 for the newest
		syncs   time.Duration
	}{{3, 0, 5}, {5, 0, 5}, {3, versionOfSplitVotes, 15}} {
		t.Run(fmt.Sprintf("%d nodes, version %d", c.size, c.version), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t)
				s.set = func(cfg *Config) { cfg.otherMaxVersion = c.version }
				s.startCluster(c.size)
				for _, old := range []string{"n1", "n2", "n3"} {
					time.Sleep(2 * pingEvery) // the nodes learn their round trips
					s.makeLeader(old)
					s.slowDisks(syncTime, s.ids...)

					at := s.followers()[1]
					s.crash(old)
					if took := s.awaitWrite(at); took > c.syncs*syncTime+syncTime/2 {
						t.Errorf("after the crash of %s a write took %s, want %d syncs of %s", old, took, c.syncs, syncTime)
					}
					s.endDelays()
					s.mustStart(old, nil)
					s.awaitEqualReplicas()
				}
			})
		})
	}
}

// A voter stores the term of a candidate before it answers, and a vote only if it grants one.
func TestRefusedCandidateGetsNoStoredVote(t *testing.T) {
	for behind, want := range []string{"n2", ""} {
		withCluster(t, 3, func(t *testing.T, s *sim) {
			s.awaitEqualReplicas()
			index, term := s.groupOf("n3").lastLog()
			req := &raft.RequestVoteRequest{
				RPCHeader:          raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("n2"), Addr: []byte("n2")},
				Term:               term + 1,
				LastLogTerm:        term,
				LastLogIndex:       index - uint64(behind),
				LeadershipTransfer: true,
			}
			var resp raft.RequestVoteResponse
			if err := s.groupOf("n2").transport().RequestVote("n3", "n3", req, &resp); err != nil {
				t.Fatal(err)
			}
			s.crash("n3")

			storedTerm, storedVote := s.voteOnDisk("n3")
			if storedTerm != req.Term || storedVote != want || resp.Granted != (want != "") {
				t.Errorf("%d entries behind: granted %v, and stored term %d with a vote for %q; want term %d and %q",
					behind, resp.Granted, storedTerm, storedVote, req.Term, want)
			}
			s.mustStart("n3", nil)
		})
	}
}

// A candidate has the votes of all others, and loses power before its own is on disk. It has not led that term, and
// the cluster goes on with all acknowledged writes.
func TestCandidateCrashesBeforeItsVote(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.mustAddEntries("n1", 3)
		s.awaitEqualReplicas()
		path := filepath.Join(s.dataDir("n2"), "n2", datadir.HardStateFile)
		before := first(os.ReadFile(path))
		candidate := s.groupOf("n2")
		term := candidate.raft().CurrentTerm()

		s.setSyncTime(200*time.Millisecond, "n2")
		candidate.startElection("a test")
		time.Sleep(100 * time.Millisecond)
		for _, id := range []string{"n1", "n3"} {
			if got := s.groupOf(id).raft().CurrentTerm(); got != term+1 {
				t.Errorf("%s is in term %d while the candidate syncs, want %d", id, got, term+1)
			}
		}
		if candidate.raft().State() == raft.Leader || candidate.raft().CurrentTerm() != term {
			t.Error("the candidate uses a term that is not on its disk")
		}

		s.crash("n2")
		s.endDelays()
		if err := os.WriteFile(path, before, 0o600); err != nil {
			t.Fatal(err)
		}
		s.mustStart("n2", nil)
		s.awaitWrite("n2")
		s.checkAckedWrites()
	})
}

// The followers store a new leader's first entry while the leader does. That does not commit it.
func TestFirstEntryGoesAheadUncommitted(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		const syncTime = 100 * time.Millisecond
		s.slowDisks(syncTime, "n2")
		s.awaitEqualReplicas()
		last, _ := s.groupOf("n2").lastLog()

		s.groupOf("n2").startElection("a test")
		awaitBriefly(func() bool { return s.groupOf("n2").raft().State() == raft.Leader })
		time.Sleep(syncTime / 2)
		for id, want := range map[string]uint64{"n1": last + 1, "n2": last, "n3": last + 1} {
			r := s.groupOf(id).raft()
			if r.LastIndex() != want || r.CommitIndex() > last {
				t.Errorf("%s has stored up to %d and committed %d, want %d and at most %d", id, r.LastIndex(), r.CommitIndex(), want, last)
			}
		}
		s.endDelays()
	})
}

// Release 0.14.0 reads only format 1 of the log, so a cluster that can still go back to it keeps that format.
func TestLogFormatFollowsTheCluster(t *testing.T) {
	for version, want := range map[uint64]string{versionOfSplitVotes: `"version":1`, versionOfSplitVotes + 1: `"version":2`} {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t)
			s.set = func(cfg *Config) { cfg.otherMaxVersion = version }
			s.startCluster(2)
			s.makeLeader("n2")
			s.awaitEqualReplicas()
			for _, id := range s.ids {
				s.crash(id)
				if owner := s.ownerOnDisk(id); !strings.Contains(owner, want) {
					t.Errorf("at version %d the log of %s has the owner %s, want %s", version, id, owner, want)
				}
			}
		})
	}
}

// ownerOnDisk returns the row of a stopped node's raft.db that names the log's format.
func (s *sim) ownerOnDisk(id string) string {
	store, err := raftboltdb.NewBoltStore(filepath.Join(s.dataDir(id), id, datadir.HardStateFile))
	if err != nil {
		s.t.Fatal(err)
	}
	defer store.Close()
	return string(first(store.Get([]byte("Owner"))))
}

// voteOnDisk returns the term of a stopped node, and its vote in that term.
func (s *sim) voteOnDisk(id string) (term uint64, candidate string) {
	log, err := raftlog.OpenReadOnly(filepath.Join(s.dataDir(id), id))
	if err != nil {
		s.t.Fatal(err)
	}
	defer log.Close()
	return log.CurrentVote()
}
