package consensus

import (
	"testing"
	"time"

	"todod/deploy/need"
	"todod/fsm/machine"
)

// untilPollsEnd is well over the 500 ms for which a follower keeps asking about an entry.
const untilPollsEnd = 2 * time.Second

// A follower asks the leader for the commit index (a question) only while it has a watcher, such as an event stream,
// and a write that it does not know to be committed. n1 leads, and n2 follows.
func TestFollowerAsksOnlyForWatchedWrites(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		write := func() { s.mustAdd("n1", 1) }
		mark := func() { // an entry at which the nodes compare hashes; it is no write
			if _, err := s.node("n1").Leadership().propose(t.Context(), machine.TypeMark, nil); err != nil {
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
		// The counts are upper limits. If n3 has stored an entry first, n2 may get it as committed and need not ask.
		atMost := func(what string, action func(), most int64) {
			if got := s.countQuestions(action, untilPollsEnd); got > most {
				t.Errorf("%s: %d questions, want at most %d", what, got, most)
			}
		}

		atMost("a write without watchers", write, 0)

		stopFirst := s.node("n2").WatchCommits()
		stopSecond := s.node("n2").WatchCommits()
		atMost("an idle cluster's mark", mark, 0)
		atMost("a write with two watchers", watchedWrite, 1)
		atMost("twenty writes in a row", func() { s.mustAdd("n1", 20) }, 2) // later entries carry the commit index

		stopFirst()
		atMost("a write with one watcher", watchedWrite, 1)
		stopSecond()
		atMost("a write after the last watcher", write, 0)
	})
}

// The leader answers a follower's polls for the commit index, but never commits the entry. The follower polls less and
// less often, and gives up when the entry is 500 ms old.
func TestFollowerStopsAsking(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		g := s.node("n2")
		// n2 believes that it has just stored an entry at an index that no commit reaches. A watcher starts the polls.
		g.commitPoll.newest.Store(&storedWrite{index: farIndex, at: time.Now(), minPause: time.Millisecond})

		var stop func()
		watch := func() { stop = g.WatchCommits() }
		// A pause is a quarter of the entry's age, and at least 1 ms. Four of 1 ms and 21 longer ones fit into 500 ms.
		if got := s.countQuestions(watch, untilPollsEnd); got != 25 {
			t.Errorf("%d questions, want 25", got)
		}
		stop()

		// A new watcher does not restart the polls for that entry.
		if got := s.countQuestions(watch, untilPollsEnd); got != 0 {
			t.Errorf("a new watcher caused %d more questions", got)
		}
		stop()
	})
}

// The leader n1 and the follower n2 lose the other three voters, so nothing commits. n2 has a watcher, so it asks n1
// for the commit index of a new entry (a question). It must ask only a limited number of times, and not at all once n1
// has stepped down.
func TestMinorityWithWatchersIsQuiet_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	withCluster(t, 5, func(t *testing.T, s *sim) {
		stopWatching := s.node("n2").WatchCommits()
		defer stopWatching()
		for _, id := range s.ids[2:] {
			s.isolate(id)
		}

		write := func() { _ = s.add(t.Context(), "n1") } // it fails; withCluster checks its outcome in the end

		// n1 still leads, and sends n2 an entry. At most 25 questions fit into the 500 ms before n2 gives up.
		if got := s.countQuestions(write, untilPollsEnd); got < 1 || got > 25 {
			t.Errorf("%d questions about the last entry, want 1 to 25", got)
		}

		// By now n1 has stepped down, because no majority answered for an election timeout. This write adds no entry.
		if got := s.countQuestions(write, untilPollsEnd); got != 0 {
			t.Errorf("%d questions without a leader", got)
		}
	})
}
