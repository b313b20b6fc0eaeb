package raftguard

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// Raft's own leadership transfer is not used. After one that failed, 1.7.3 may never finish the next one to the same
// node. If leadership ends meanwhile and comes back, the leader refuses all proposals from then on. The server stops
// proposals itself, waits until the next leader has the whole log, and sends it TimeoutNow.
//
// Nothing is proposed until TimeoutNow is answered, so a node that was paused a moment ago must not block the cluster for the
// transport's own timeout.
//
// Test: TestStories_Slow, with seed_18333146556466230292.txt.

var errNoAnswer = fmt.Errorf("the peer does not answer: %w", context.DeadlineExceeded)

// TimeoutNow tells a node to start an election. It waits for an election timeout at most, because the leader proposes
// nothing meanwhile. The error then matches context.DeadlineExceeded, and the message may still arrive.
func (t *Transport) TimeoutNow(id raft.ServerID, to raft.ServerAddress, req *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	answer := make(chan error, 1)
	var got raft.TimeoutNowResponse // not resp, which a late answer must not change after the return
	go func() {
		// A pooled connection may have died with the node's last process, so such a failure is retried.
		answer <- retryStale(func() error { return t.NetworkTransport.TimeoutNow(id, to, req, &got) })
	}()
	timeout := time.NewTimer(t.cfg.ElectionTimeout)
	defer timeout.Stop()
	select {
	case err := <-answer:
		*resp = got
		return err
	case <-timeout.C:
		return errNoAnswer
	}
}
