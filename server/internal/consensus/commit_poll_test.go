package consensus

import (
	"testing"
	"time"

	"todod/fsm"
)

// questionsAfter counts the ReadIndex calls during an action and in the two seconds after it.
func (s *sim) questionsAfter(action func()) int64 {
	before := s.readIndexCalls.Load()
	action()
	time.Sleep(2 * time.Second)
	return s.readIndexCalls.Load() - before
}

func TestFollowerAsksOnlyForWatchedWrites(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		write := func() { s.mustAdd("n1", 1) }
		mark := func() {
			if _, err := s.node("n1").Leadership().propose(t.Context(), fsm.TypeMark, nil); err != nil {
				t.Fatal(err)
			}
		}
		watchedWrite := func() {
			write()
			time.Sleep(pausePerCommand / 2)
			if s.node("n2").raft.CommitIndex() < s.node("n1").raft.CommitIndex() {
				t.Error("a follower with a watcher has not learned of the commit")
			}
		}
		// A follower need not ask if the other one was quicker, because its entry then comes as committed.
		atMost := func(what string, action func(), most int64) {
			if got := s.questionsAfter(action); got > most {
				t.Errorf("%s: %d questions, want at most %d", what, got, most)
			}
		}

		atMost("a write without watchers", write, 0)
		stopFirst := s.node("n2").WatchCommits()
		stopSecond := s.node("n2").WatchCommits()
		atMost("an idle cluster's mark", mark, 0)
		atMost("a write with two watchers", watchedWrite, 1)
		atMost("twenty writes in a row", func() { s.mustAdd("n1", 20) }, 2) // about the first and the last
		stopFirst()
		atMost("a write with one watcher", watchedWrite, 1)
		stopSecond()
		atMost("a write after the last watcher", write, 0)
	})
}

// The leader answers, but never commits the entry.
func TestFollowerStopsAsking(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		g := s.node("n2")
		g.commitPoll.newest.Store(&storedWrite{index: 1 << 40, at: time.Now(), minPause: time.Millisecond})

		var stop func()
		watch := func() { stop = g.WatchCommits() }
		// Four pauses of 1 ms, and then 21 that each add a quarter to the age, fit into 500 ms.
		if got := s.questionsAfter(watch); got != 25 {
			t.Errorf("%d questions, want 25", got)
		}
		stop()
		if got := s.questionsAfter(watch); got != 0 {
			t.Errorf("a new watcher caused %d more questions", got)
		}
		stop()
	})
}

func TestMinorityWithWatchersIsQuiet(t *testing.T) {
	withCluster(t, 5, func(t *testing.T, s *sim) {
		defer s.node("n2").WatchCommits()()
		for _, id := range s.ids[2:] {
			s.isolate(id)
		}

		write := func() { _ = s.add(t.Context(), "n1") } // the cluster's check compares its outcome
		if got := s.questionsAfter(write); got < 1 || got > 25 {
			t.Errorf("%d questions about the last entry, want 1 to 25", got)
		}
		if got := s.questionsAfter(write); got != 0 {
			t.Errorf("%d questions without a leader", got)
		}
	})
}
