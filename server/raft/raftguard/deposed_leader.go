package raftguard

import "github.com/hashicorp/raft"

// Raft reads the entries of a message one by one, outside its main goroutine. A newer leader may replace the log meanwhile, so
// that the message joins two logs. A follower that stores it ends with an entry of the newer leader, and nobody compares the wrong
// entries before that one. A node stores the newer term before its log changes. So a message is sent only if its term is still the
// stored one after all entries were read.
//
// Test: TestDeposedLeaderSendsNoMixedLog.

// deposed reports whether this node has stored a newer term than that of its message.
func (t *Transport) deposed(req *raft.AppendEntriesRequest) bool {
	return req.Term < t.cfg.Log.Term.Load()
}
