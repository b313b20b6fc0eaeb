package raftguard

import (
	"testing"

	"github.com/hashicorp/raft"

	"todod/server/raftlog"
)

// fakeReplica holds all entries up to index.
type fakeReplica struct{ index, term uint64 }

func (r fakeReplica) LastEntry() (index, term uint64) { return r.index, r.term }
func (r fakeReplica) Applied() (index, rev uint64)    { return r.index, r.index }

// A leader's message is compared from where this node's log begins, and commits no more than it covers.
func TestFitEntries(t *testing.T) {
	const first, at, term = 5, 6, 1
	log, err := raftlog.Open(t.TempDir(), raftlog.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if err := log.Claim("F", "G", true); err != nil {
		t.Fatal(err)
	}
	for i := uint64(first); i <= at; i++ {
		if err := log.StoreLog(&raft.Log{Index: i, Term: term}); err != nil {
			t.Fatal(err)
		}
	}
	trans := &Transport{cfg: Config{Log: log, Replica: fakeReplica{at, term}}}
	entries := func(from, to uint64) (all []*raft.Log) {
		for i := from; i <= to; i++ {
			all = append(all, &raft.Log{Index: i})
		}
		return all
	}
	for _, c := range []struct {
		name                string
		prev, to, committed uint64
		wantPrev, wantTerm  uint64
		wantFirst           uint64 // of the entries left; 0 for none
		wantCommitted       uint64
	}{
		{"a heartbeat", 0, 0, 0, 0, 7, 0, 0},
		{"entries that follow", at, at + 3, at + 9, at, 7, at + 1, at + 3},
		{"entries from the start of the log", first - 1, at + 1, at, first - 1, 7, first, at},
		{"some were truncated", first - 2, at + 2, at + 9, at, term, at + 1, at + 2},
		{"all were truncated", 0, first - 1, at + 9, at, term, 0, at},
	} {
		got := trans.fitEntries(&raft.AppendEntriesRequest{PrevLogEntry: c.prev, PrevLogTerm: 7, Entries: entries(c.prev+1, c.to), LeaderCommitIndex: c.committed})
		var left uint64
		if len(got.Entries) > 0 {
			left = got.Entries[0].Index
		}
		if got.PrevLogEntry != c.wantPrev || got.PrevLogTerm != c.wantTerm || left != c.wantFirst || got.LeaderCommitIndex != c.wantCommitted {
			t.Errorf("%s: the fitted request is %+v, want previous entry %d of term %d, first entry %d and commit index %d",
				c.name, got, c.wantPrev, c.wantTerm, c.wantFirst, c.wantCommitted)
		}
	}
}
