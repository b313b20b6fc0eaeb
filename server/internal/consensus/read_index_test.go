package consensus

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/nodeerr"
)

// A follower learns the leader's commit index early. If its log has another entry at that index, left from its own time as
// leader, that entry must not count as committed.
func TestAdvanceCommitSkipsDivergentTail(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		old := s.leader().id
		g := s.node(old)
		s.isolate(old)
		var stuck sync.WaitGroup
		for range 20 {
			stuck.Go(func() { _ = s.add(t.Context(), old) })
		}
		s.await("another leader", func() bool { return s.leader().id != old })
		fresh := s.leader()
		s.mustAdd(fresh.id, 20)
		stuck.Wait()
		s.await("the old leader steps down", func() bool { return g.raft.State() != raft.Leader })
		last, committed := g.raft.LastIndex(), g.raft.CommitIndex()
		if last <= committed {
			t.Fatalf("no tail: last %d, committed %d", last, committed)
		}
		term := fresh.raft.CurrentTerm()
		for index := committed + 1; index <= last; index++ {
			indexTerm, err := fresh.termOf(index)
			if err != nil || indexTerm == first(g.termOf(index)) {
				t.Fatal("the logs do not differ at", index, err)
			}
			// This is what advanceCommit sends if its checks passed before the node heard of the new leader.
			reply, err := g.transport.Deliver(&raft.AppendEntriesRequest{
				RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(fresh.id), Addr: []byte(fresh.id)},
				Term:      term, PrevLogEntry: index, PrevLogTerm: indexTerm, LeaderCommitIndex: index,
			})
			if err != nil {
				t.Fatal(err)
			}
			if reply.(*raft.AppendEntriesResponse).Success || g.raft.CommitIndex() != committed {
				t.Fatalf("entry %d of a divergent tail counts as committed", index)
			}
			// Now it follows the new leader in its term, so advanceCommit passes all checks.
			g.advanceCommit(commitPoint{leader: fresh.id, term: term, index: index, indexTerm: indexTerm})
			if g.raft.CommitIndex() != committed {
				t.Fatalf("entry %d of a divergent tail was committed", index)
			}
		}
		for _, at := range []commitPoint{{}, {index: committed}, {index: last + 100, indexTerm: term}, {index: committed, indexTerm: term}} {
			at.leader, at.term = fresh.id, term
			g.advanceCommit(at)
		}
		if g.raft.CommitIndex() != committed {
			t.Fatal("the commit index moved")
		}
	})
}

// A read at a node that stops is refused at once.
func TestReadWhileStopping(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, s *sim) {
		g := s.node("n1")
		g.cancel()
		g.tasks.Close()
		began := time.Now()
		if err := g.AwaitReadIndex(context.Background()); err == nil || time.Since(began) > 0 {
			t.Errorf("%v after %s", err, time.Since(began))
		}
	})
}

// On a machine without a free processor, the goroutine that runs the rounds may not start before a read has timed out.
func TestStarvedReadBlamesNoLeader(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, s *sim) {
		g := s.node("n1")
		g.readIndex.mu.Lock()
		g.readIndex.running = true
		g.readIndex.mu.Unlock()

		const want = "this node was too busy to begin the read in time: try again"
		if err := g.AwaitReadIndex(t.Context()); err == nil || nodeerr.As(err).Detail != want {
			t.Errorf("got %v, want %s", err, want)
		}

		go g.readIndex.run()
		if err := g.AwaitReadIndex(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// Under load there is always a newer commit index to wait for. Such a wait must stay as fast as a new one.
func TestCatchUpStaysFastUnderLoad(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		leader, id := s.leader(), s.followers()[0]
		g, term := s.node(id), leader.raft.CurrentTerm()
		write := func() {
			s.mustAdd(leader.id, 1)
		}
		write()
		for range 20 {
			next := leader.raft.LastIndex() + 1
			at := commitPoint{leader: leader.id, term: term, index: next, indexTerm: term}
			g.readIndex.catchUpTo(at)
			time.Sleep(30 * time.Millisecond) // the entry is delayed
			at.index++
			g.readIndex.catchUpTo(at)
			write()
			write()
			begin := time.Now()
			for g.raft.CommitIndex() <= next {
				time.Sleep(10 * time.Microsecond)
			}
			if took := time.Since(begin); took > time.Millisecond {
				t.Errorf("it took %v until the follower knew of the commit", took)
			}
		}
	})
}
