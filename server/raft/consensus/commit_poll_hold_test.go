package consensus

import (
	"encoding/binary"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"todod/server/raft/peer/calls"
)

// farIndex is the index of an entry that no test commits.
const farIndex = 1 << 40

// wantPromptCommits checks that a follower with a watcher, such as an event stream, learns of commits promptly. It makes
// five writes at the leader, and the follower must apply each within the given time after the leader's answer.
func (s *sim) wantPromptCommits(follower string, within time.Duration) {
	s.t.Helper()
	stopWatching := s.node(follower).WatchCommits()
	defer stopWatching()
	s.mustAdd(s.leader().id, 1) // not timed, because a node's first write must open its client session first

	for range 5 {
		time.Sleep(time.Second) // only after a quiet time does a follower ask about an entry at once
		leader := s.leader()
		s.mustAdd(leader.id, 1)
		answered := time.Now()

		index, _ := leader.replica.Applied()
		if err := s.node(follower).replica.WaitIndex(s.t.Context(), index); err != nil {
			s.t.Fatal(err)
		}
		if late := time.Since(answered); late > within {
			s.t.Errorf("%s applied a write %s after its answer, want at most %s", follower, late, within)
		}
	}
}

// A follower asks the leader whether a new entry is committed, and the leader holds its answer until it is. So the
// follower learns of a commit after only the delay of the messages.
func TestHeldQuestionIsAnsweredAtTheCommit(t *testing.T) {
	const slack = pausePerCommand / 2 // allows for minCatchUpPause, but is too short for the follower to ask again
	cases := []struct {
		voters   int
		delay    time.Duration // of each message
		messages time.Duration // how many must travel, one after the other, between the commit and the follower
	}{
		{voters: 3, delay: 0, messages: 1},
		{voters: 3, delay: 15 * time.Millisecond, messages: 1},
		{voters: 5, delay: 0, messages: 3}, // a majority confirms the leader before it answers
		{voters: 5, delay: 15 * time.Millisecond, messages: 3},
	}

	for _, c := range cases {
		t.Run(fmt.Sprintf("%d voters, %s apart", c.voters, c.delay), func(t *testing.T) {
			withCluster(t, c.voters, func(_ *testing.T, s *sim) {
				s.net.delay.Store(int64(c.delay))
				s.wantPromptCommits("n2", c.messages*c.delay+slack)
			})
		})
	}
}

// A leader of 0.8.0 answers at once, perhaps just before the commit. The follower then pauses and asks again.
func TestFollowerPollsLeaderThatIgnoresTheEntry(t *testing.T) {
	withCluster(t, 3, func(_ *testing.T, s *sim) {
		const delay = time.Millisecond
		s.ignoreAwaitedEntry.Store(true)
		s.net.delay.Store(int64(delay))

		s.wantPromptCommits("n2", 3*delay+pausePerCommand)
	})
}

// askAbout sends a question about an entry from n2 to n1. The channel gets the reply.
func (s *sim) askAbout(index uint64) <-chan []byte {
	replies := make(chan []byte, 1)
	go func() {
		body := binary.BigEndian.AppendUint64(nil, index)
		reply, err := s.node("n2").port.Client("n1").Call(s.t.Context(), calls.ReadIndex, body)
		if err != nil {
			s.t.Errorf("ask about entry %d: %v", index, err)
		}
		replies <- reply
	}()

	synctest.Wait()
	return replies
}

// A follower asks the leader n1 about an entry that never commits. After maxHold the leader stops waiting, and answers
// with its current commit index.
func TestLeaderHoldsQuestionForLimitedTime(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		began := time.Now()
		at, _, ok := decodeCommitPoint(<-s.askAbout(farIndex))

		if took := time.Since(began); took != maxHold {
			t.Errorf("the answer took %s, want %s", took, maxHold)
		}
		if want := s.node("n1").raft.CommitIndex(); !ok || at.index != want {
			t.Errorf("the answer has the commit index %d, want %d", at.index, want)
		}
	})
}

// The leader holds n2's question about an entry that never commits, and then hands over to n3. It must not answer with
// a commit index any more, and n2 learns of later commits from n3 without delay.
func TestLeaderStepsDownWhileItHoldsQuestion(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		replies := s.askAbout(farIndex)
		if err := s.node("n1").raft.LeadershipTransferToServer("n3", "n3").Error(); err != nil {
			t.Fatal(err)
		}
		if len(replies) > 0 {
			t.Fatal("the question was answered before the leader stepped down")
		}

		if reply := <-replies; len(reply) > 0 {
			t.Errorf("the former leader answered %x, want an empty reply", reply)
		}
		s.wantPromptCommits("n2", pausePerCommand/2)
	})
}

// A watched follower asks the leader whether an entry is committed, and the leader holds such a question for a while.
// Here n2 asks about an entry that never commits. Meanwhile a linearizable read at any node must not wait.
func TestHeldQuestionDelaysNoRead(t *testing.T) {
	for _, voters := range []int{3, 5} {
		withCluster(t, voters, func(t *testing.T, s *sim) {
			// n2 believes that it has stored such an entry, so it asks for the commit index.
			defer s.node("n2").WatchCommits()()
			before := s.readIndexCalls.Load()
			const commandsInEntry = 1
			s.node("n2").commitPoll.noteWrite(farIndex, commandsInEntry)
			synctest.Wait()
			if got := s.readIndexCalls.Load() - before; got != 1 {
				t.Fatalf("the leader holds %d questions, want 1", got)
			}

			for _, id := range s.ids {
				began := time.Now()
				err := s.node(id).AwaitReadIndex(t.Context())
				if took := time.Since(began); err != nil || took > 0 {
					t.Errorf("a read at %s of %d voters took %s and gave %v, want no wait", id, voters, took, err)
				}
			}
		})
	}
}

// Once the last write is known to be committed, no follower asks the leader for the commit index, even with a watcher.
func TestIdleClusterWithWatchersAsksNothing(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		for _, id := range s.ids {
			defer s.node(id).WatchCommits()()
		}
		s.mustAdd("n1", 1)
		time.Sleep(commitTimeout) // by now the leader has sent the commit index by itself

		idle := func() { time.Sleep(10 * time.Second) }
		if got := s.countQuestions(idle, 2*time.Second); got != 0 {
			t.Errorf("an idle cluster asked %d questions, want 0", got)
		}
	})
}
