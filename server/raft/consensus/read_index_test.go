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
		// An isolated leader appends entries that never commit. A new leader commits others at the same indexes.
		oldID := s.leader().id
		deposed := s.node(oldID)
		s.isolate(oldID)
		var stuck sync.WaitGroup
		for range 20 {
			stuck.Go(func() { _ = s.add(t.Context(), oldID) }) // each fails; withCluster checks its outcome
		}
		s.await("another leader", func() bool { return s.leader().id != oldID })
		successor := s.leader()
		s.mustAdd(successor.id, 20)
		stuck.Wait()
		s.await("the old leader steps down", func() bool { return deposed.raft.State() != raft.Leader })
		last, committed := deposed.raft.LastIndex(), deposed.raft.CommitIndex()
		if last <= committed {
			t.Fatalf("no tail: last %d, committed %d", last, committed)
		}

		// Tell the deposed leader that each index of its tail is committed, with the term of the successor's entry.
		term := successor.raft.CurrentTerm()
		for index := committed + 1; index <= last; index++ {
			indexTerm, err := successor.termOf(index)
			if err != nil || indexTerm == first(deposed.termOf(index)) {
				t.Fatal("the logs do not differ at", index, err)
			}

			// advanceCommit raises a follower's commit index by handing its Raft an empty message in the leader's name.
			// First deliver such a message directly. Raft must reject it, because the terms at that index differ.
			reply, err := deposed.transport.Deliver(&raft.AppendEntriesRequest{
				RPCHeader: raft.RPCHeader{
					ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(successor.id), Addr: []byte(successor.id),
				},
				Term: term, PrevLogEntry: index, PrevLogTerm: indexTerm, LeaderCommitIndex: index,
			})
			if err != nil {
				t.Fatal(err)
			}
			if reply.(*raft.AppendEntriesResponse).Success || deposed.raft.CommitIndex() != committed {
				t.Fatalf("entry %d of a divergent tail counts as committed", index)
			}

			// That message made the node follow the successor, so advanceCommit now passes its checks and sends the
			// same.
			deposed.advanceCommit(commitPoint{leader: successor.id, term: term, index: index, indexTerm: indexTerm})
			if deposed.raft.CommitIndex() != committed {
				t.Fatalf("entry %d of a divergent tail was committed", index)
			}
		}

		// A commit point that is empty, known already, or beyond the log has no effect either.
		for _, at := range []commitPoint{
			{},
			{index: committed},
			{index: last + 100, indexTerm: term},
			{index: committed, indexTerm: term},
		} {
			at.leader, at.term = successor.id, term
			deposed.advanceCommit(at)
		}
		if deposed.raft.CommitIndex() != committed {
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
			t.Errorf("the read gave %v after %s, want an error at once", err, time.Since(began))
		}
	})
}

// On a machine without a free processor, the goroutine that runs the ReadIndex rounds may not start before a read has
// timed out. The error then names the busy node, and not a missing leader.
func TestStarvedReadBlamesNoLeader(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, s *sim) {
		g := s.node("n1")
		g.readIndex.mu.Lock()
		g.readIndex.running = true // as if the goroutine was started, but gets no processor
		g.readIndex.mu.Unlock()

		const want = "this node was too busy to begin the read in time: try again"
		if err := g.AwaitReadIndex(t.Context()); err == nil || nodeerr.As(err).Detail != want {
			t.Errorf("got %v, want %s", err, want)
		}

		// Once the goroutine runs, reads succeed.
		go g.readIndex.run()
		if err := g.AwaitReadIndex(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// A follower may learn of a commit index before it has that entry, and then waits for the entry. Under load there is
// always a newer index to wait for. The follower must still commit within 1 ms after the entries are written.
func TestCatchUpStaysFastUnderLoad(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		leader, id := s.leader(), s.followers()[0]
		follower, term := s.node(id), leader.raft.CurrentTerm()
		write := func() {
			s.mustAdd(leader.id, 1)
		}
		write() // opens the client session, so that each later write is one log entry
		for range 20 {
			// Announce the next entry, and later the entry after it, while neither exists.
			next := leader.raft.LastIndex() + 1
			at := commitPoint{leader: leader.id, term: term, index: next, indexTerm: term}
			follower.catchUp.advanceTo(at)
			time.Sleep(30 * time.Millisecond) // the entry is delayed
			at.index++
			follower.catchUp.advanceTo(at)

			// Write both entries, and time how long the follower takes to commit the second.
			write()
			write()
			begin := time.Now()
			for follower.raft.CommitIndex() <= next {
				time.Sleep(10 * time.Microsecond)
			}
			if took := time.Since(begin); took > time.Millisecond {
				t.Errorf("it took %v until the follower knew of the commit", took)
			}
		}
	})
}
