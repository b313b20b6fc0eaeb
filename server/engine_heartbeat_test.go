package server

import (
	"sync"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// A heartbeat of a newer leader arrives just as a node becomes leader. Until its Raft has processed it, the node appends
// entries in its own term. Otherwise they would count as entries of the other leader.
func TestHeartbeatOfANewerTerm(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		next := s.resolve("follower")
		g := s.node(next).group()

		// Make the follower the leader. Raft calls an observer's filter as it starts to replicate, so the filter can
		// pause Raft at that moment.
		var once sync.Once
		leads, resume := make(chan struct{}), make(chan struct{})
		hold := raft.NewObserver(nil, false, func(o *raft.Observation) bool {
			if _, ok := o.Data.(raft.PeerObservation); ok {
				once.Do(func() {
					close(leads)
					<-resume // Raft's main goroutine leads now, and has appended nothing yet
				})
			}
			return false // the observer needs no event
		})
		g.raft().RegisterObserver(hold)
		defer g.raft().DeregisterObserver(hold)
		var others sync.WaitGroup
		others.Go(func() { _ = s.leader().Transfer(t.Context(), next) })
		<-leads

		// The heartbeat arrives during the pause.
		term := g.raft().CurrentTerm()
		heartbeatTerm := term + 100
		others.Go(func() {
			answer := make(chan raft.RPCResponse, 1)
			g.transport().Heartbeat(raft.RPC{RespChan: answer, Command: &raft.AppendEntriesRequest{
				RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("x"), Addr: []byte("127.0.0.1:1")},
				Term:      heartbeatTerm,
			}})
			<-answer
		})
		synctest.Wait() // the heartbeat is handled or queued
		close(resume)
		others.Wait()

		// The node has left its term, but no entry of its log has the heartbeat's term.
		if g.raft().CurrentTerm() <= term {
			t.Errorf("still in term %d", term)
		}
		s.await("the first entry of the term", func() bool { return first(g.termOf(g.raft().LastIndex())) >= term })
		for index := first(g.logs().FirstIndex()); index <= g.raft().LastIndex(); index++ {
			if first(g.termOf(index)) == heartbeatTerm {
				t.Errorf("entry %d has the heartbeat's term", index)
			}
		}
	})
}
