package raftguard

import (
	"testing"

	"github.com/hashicorp/raft"

	"todod/server/raft/raftlog"
)

// A leader's message may begin before this node's truncated log. fitEntries then makes it begin after the last applied
// entry. It also lowers the commit index to the last entry that the message covers.
func TestFitEntries(t *testing.T) {
	const first, applied, term = 5, 6, 1 // the log has the entries 5 and 6 of term 1, and both are applied
	const sentTerm = 7                   // the PrevLogTerm of each message
	log, err := raftlog.Open(t.TempDir(), raftlog.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if err := claimNewLog(log); err != nil {
		t.Fatal(err)
	}
	for i := uint64(first); i <= applied; i++ {
		if err := log.StoreLog(&raft.Log{Index: i, Term: term}); err != nil {
			t.Fatal(err)
		}
	}
	trans := &Transport{cfg: Config{Log: log, Replica: fakeReplica{applied, term}}}

	entries := func(from, to uint64) (all []*raft.Log) {
		for i := from; i <= to; i++ {
			all = append(all, &raft.Log{Index: i})
		}
		return all
	}
	for _, c := range []struct {
		name                string
		prev, to, committed uint64 // the message's previous index, last index and commit index
		wantPrev, wantTerm  uint64
		wantFirst           uint64 // of the entries left; 0 for none
		wantCommitted       uint64
	}{
		{name: "a heartbeat", wantTerm: sentTerm},
		{name: "entries that follow", prev: applied, to: applied + 3, committed: applied + 9,
			wantPrev: applied, wantTerm: sentTerm, wantFirst: applied + 1, wantCommitted: applied + 3},
		{name: "the log has the previous entry", prev: first, to: applied + 1, committed: applied,
			wantPrev: first, wantTerm: sentTerm, wantFirst: first + 1, wantCommitted: applied},
		{name: "only the previous entry was truncated", prev: first - 1, to: applied + 1, committed: applied,
			wantPrev: applied, wantTerm: term, wantFirst: applied + 1, wantCommitted: applied},
		{name: "some were truncated", prev: first - 2, to: applied + 2, committed: applied + 9,
			wantPrev: applied, wantTerm: term, wantFirst: applied + 1, wantCommitted: applied + 2},
		{name: "all were truncated", prev: 0, to: first - 1, committed: applied + 9,
			wantPrev: applied, wantTerm: term, wantCommitted: applied},
	} {
		got := trans.fitEntries(&raft.AppendEntriesRequest{
			PrevLogEntry: c.prev, PrevLogTerm: sentTerm, Entries: entries(c.prev+1, c.to), LeaderCommitIndex: c.committed,
		})
		var gotFirst uint64
		if len(got.Entries) > 0 {
			gotFirst = got.Entries[0].Index
		}
		if got.PrevLogEntry != c.wantPrev || got.PrevLogTerm != c.wantTerm ||
			gotFirst != c.wantFirst || got.LeaderCommitIndex != c.wantCommitted {
			t.Errorf("%s: the fitted request is %+v, want previous entry %d of term %d, first entry %d and commit index %d",
				c.name, got, c.wantPrev, c.wantTerm, c.wantFirst, c.wantCommitted)
		}
	}
}
