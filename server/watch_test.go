package server

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/server/events"
)

// openStreams starts a stream of the coming changes at each of some nodes.
func (s *sim) openStreams(ids ...string) (streams []*stream) {
	s.awaitEqualReplicas()
	_, since := s.leader().group().replica.Applied()
	var running sync.WaitGroup
	for _, id := range ids {
		st := &stream{node: id}
		streams = append(streams, st)
		running.Go(func() { st.run(s.t.Context(), s, since) })
	}
	s.t.Cleanup(running.Wait)
	return streams
}

// wantPromptEvents adds to-dos at the leader in five rounds. In each, every stream of changes must get the event of the
// last write within the given time after the leader's answer. In the end, all events must match the leader's replica.
func (s *sim) wantPromptEvents(streams []*stream, within time.Duration) {
	s.t.Helper()
	for i := range 5 {
		s.mustAddEntries(s.resolve("leader"), 1+i%2) // one or two writes in a row
		answered := time.Now()
		_, rev := s.leader().group().replica.Applied() // the revision of that write, which its event carries
		for _, st := range streams {
			s.await("an event at "+st.node, func() bool {
				return slices.ContainsFunc(st.events(), func(e streamEvent) bool { return e.rev == rev })
			})
			got := st.events()
			if late := got[len(got)-1].at.Sub(answered); late > within {
				s.t.Errorf("the event came to %s %s after the answer, want at most %s", st.node, late, within)
			}
		}
		time.Sleep(time.Duration(i) * 400 * time.Millisecond) // the streams are idle for longer each time
	}
	if err := s.compareStreams(streams); err != nil {
		s.t.Error(err)
	}
}

func TestEventsArePromptAtFollowers_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, size := range []int{2, 3, 5} {
		for _, delay := range []time.Duration{0, 3 * time.Millisecond} {
			t.Run(fmt.Sprintf("%d voters, %s apart", size, delay), func(t *testing.T) {
				withCluster(t, size, func(t *testing.T, s *sim) {
					s.net.setLatency(func() time.Duration { return delay })
					// A question and the leader's round take four messages. The one before may just miss the commit.
					s.wantPromptEvents(s.openStreams(s.ids...), 3*time.Millisecond+8*delay)
				})
			})
		}
	}
}

// After a log entry with many commands, a follower waits longer before it asks the leader for the commit, but at most
// 20 ms. So its stream has all events of a burst 25 ms after the last answer.
func TestEventsArePromptAfterABurst(t *testing.T) {
	withCluster(t, 2, func(t *testing.T, s *sim) {
		st := s.openStreams(s.followers()...)[0]
		s.net.setLatency(func() time.Duration { return time.Millisecond })
		var writers sync.WaitGroup
		for range 100 {
			writers.Go(func() { _, _ = s.add(s.leader().id, "bob", WriteOptions{}) }) // a failed one has no event
		}
		writers.Wait()

		time.Sleep(25 * time.Millisecond)
		if got := len(st.events()); got != 100 {
			t.Errorf("%d events came, want 100", got)
		}
	})
}

func TestEventsArePromptAfterAFailover(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		streams := s.openStreams(s.followers()...)
		s.crash(s.resolve("leader"))
		s.wantPromptEvents(streams, 3*time.Millisecond)
	})
}

// One follower of five voters has the entry at once, but the commit needs one of three slow disks. The event must reach
// the fast follower's stream within about a quarter of the slow flush after the answer.
func TestEventsArePromptAfterASlowCommit_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, flush := range []time.Duration{10 * time.Millisecond, 40 * time.Millisecond, 120 * time.Millisecond} {
		t.Run(flush.String(), func(t *testing.T) {
			withCluster(t, 5, func(t *testing.T, s *sim) {
				followers := s.followers()
				for _, id := range followers[1:] {
					s.crash(id)
					s.mustStart(id, withSlowLog(flush))
					s.awaitEqualReplicas()
				}
				time.Sleep(time.Second)
				s.wantPromptEvents(s.openStreams(followers[0]), flush/4+2*time.Millisecond)
			})
		})
	}
}

// withSlowLog makes each write to a node's log take the given time.
func withSlowLog(flush time.Duration) func(*Config) {
	return func(c *Config) {
		c.step = func(_ context.Context, step string) {
			if step == "log: stored" {
				time.Sleep(flush)
			}
		}
	}
}

// A stream begins to wait at a follower that has stored an entry, but may not know of its commit. The change comes
// within 2 ms.
func TestStreamThatOpensAfterTheEntryIsPrompt(t *testing.T) {
	withCluster(t, 2, func(t *testing.T, s *sim) {
		s.mustAddEntries(s.leader().id, 1)
		s.awaitEqualReplicas()
		n := s.node(s.followers()[0])
		before, _ := n.group().replica.Window()
		s.mustAddEntries(s.leader().id, 1)
		time.Sleep(2 * time.Millisecond)

		began := time.Now()
		if _, err := n.Window(t.Context(), before); err != nil || time.Since(began) > 2*time.Millisecond {
			t.Errorf("the change came after %s with the error %v, want it within 2ms", time.Since(began), err)
		}
	})
}

// The leader and one follower of five voters store an entry, which the majority then replaces. No stream of changes may
// get an event for that entry.
func TestDroppedEntryHasNoEvent(t *testing.T) {
	withCluster(t, 5, func(t *testing.T, s *sim) {
		oldLeader, followers := s.leader().id, s.followers()
		withLeader, majority := followers[0], followers[1:]
		s.mustAddEntries(oldLeader, 1)
		streams := s.openStreams(s.ids...)
		s.net.cutOff(oldLeader+":70", peerAddrs(majority))
		s.net.cutOff(withLeader+":70", peerAddrs(majority))

		if _, err := s.add(oldLeader, "bob", WriteOptions{}); err == nil {
			t.Fatal("a minority acknowledged a write")
		}
		for _, st := range streams {
			if got := st.events(); len(got) > 0 {
				t.Fatalf("%s sent %s without a majority", st.node, got[0].text)
			}
		}

		// The majority commits two other writes, and all streams get just those.
		s.mustAddEntries(majority[0], 2)
		s.net.heal()
		for _, st := range streams {
			s.await("two events at "+st.node, func() bool { return len(st.events()) == 2 })
		}
		if err := s.compareStreams(streams); err != nil {
			t.Error(err)
		}

		// The follower in the minority really had the entry, and dropped it.
		seen, _ := s.node(withLeader).events.Since(0)
		if !slices.ContainsFunc(seen, func(e events.Event) bool { return e.Type == events.EntriesDropped }) {
			t.Errorf("%s dropped no entry", withLeader)
		}
	})
}
