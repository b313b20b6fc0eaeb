package raftguard

import "todod/server/raft/raftlog"

// claimNewLog gives a new log an owner, any folder and cluster. Only a log with an owner takes entries.
func claimNewLog(log *raftlog.Log) error {
	const folder, cluster, fresh = "F", "G", true
	return log.Claim(folder, cluster, fresh)
}

// fakeReplica is a replica whose last applied entry has this index and term.
type fakeReplica struct{ index, term uint64 }

func (r fakeReplica) LastEntry() (index, term uint64) { return r.index, r.term }
func (r fakeReplica) Applied() (index, rev uint64)    { return r.index, r.index }
