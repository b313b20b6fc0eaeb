package raftguard

import (
	"time"

	"github.com/hashicorp/raft"
)

// Raft never answers some proposals that are pending at shutdown, nor callers that wait for unapplied entries. Their goroutines
// would block forever.
//
// Test: TestSimulator.

// Shutdown stops Raft. Before and after, it waits up to timeout for idle to close, which signals that no proposal is pending.
func Shutdown(r *raft.Raft, idle <-chan struct{}, timeout time.Duration) error {
	await := func() {
		select {
		case <-idle:
		case <-time.After(timeout):
		}
	}
	await()
	err := r.Shutdown().Error()
	await()
	return err
}
