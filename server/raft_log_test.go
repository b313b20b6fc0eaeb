package server

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm/todo"
	"todod/server/events"
	"todod/server/nodeerr"
)

// eventsOf returns a node's events of one type, without their numbers and times.
func (s *sim) eventsOf(id, typ string) (found []events.Event) {
	all, _ := s.node(id).events.Since(0)
	for _, e := range all {
		if e.Type == typ {
			e.Seq, e.Time = 0, time.Time{}
			found = append(found, e)
		}
	}
	return found
}

// describeLog describes a node's log with up to limit entries from an index on, or with the last entries if from is 0.
func (s *sim) describeLog(id string, from uint64, limit int) LogDescription {
	s.t.Helper()
	d, err := s.node(id).DescribeLog(from, limit)
	if err != nil {
		s.t.Fatal(err)
	}
	return d
}

// describeLogEnd describes a node's log with only its last entry.
func (s *sim) describeLogEnd(id string) LogDescription {
	s.t.Helper()
	return s.describeLog(id, 0, 1)
}

// A leader that is cut off stores an entry, stays quiet, and reports that it drops the entry when it returns.
func TestVotesAndDroppedEntriesAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out lockedBuffer
		s := newSim(t)
		s.markEvery = time.Hour // so that no audit adds entries to the log
		s.set = func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&out, nil)) }
		s.startCluster(3)
		old := s.resolve("leader")
		s.mustAddEntries(old, 1)
		s.awaitEqualReplicas()
		before := s.describeLogEnd(old)

		// The isolated leader stores an entry that it cannot commit.
		s.isolate(old)
		if _, err := s.add(old, "bob", WriteOptions{}); err == nil {
			t.Fatal("a node that is cut off acknowledged a write")
		}
		alone := s.describeLogEnd(old)
		if alone.Last != before.Last+1 || alone.Commit != before.Last || alone.Entries[0].Operations[todo.Add] != 1 {
			t.Fatalf("got %+v, want one uncommitted add after entry %d", alone, before.Last)
		}

		// Both other nodes report their votes for the next leader.
		next := s.resolve("leader")
		term := s.describeLogEnd(next).Term
		for _, id := range slices.DeleteFunc(s.running(), func(id string) bool { return id == old }) {
			want := events.Event{Type: events.VoteGranted, Node: id, Term: term, Peer: next}
			got := s.eventsOf(id, events.VoteGranted)
			if !slices.Contains(got, want) || s.describeLogEnd(id).Vote != next {
				t.Errorf("%s reports the votes %+v, want %+v", id, got, want)
			}
		}

		// Nothing is logged in the second minute of the partition.
		time.Sleep(time.Minute)
		quiet := out.String()
		time.Sleep(time.Minute)
		if more := strings.TrimPrefix(out.String(), quiet); more != "" {
			t.Errorf("the nodes keep logging during a partition:\n%s", more)
		}

		// The old leader returns, and drops its uncommitted entry.
		s.net.heal()
		s.awaitEqualReplicas()
		want := events.Event{
			Type: events.EntriesDropped, Node: old, Term: term, First: alone.Last, Last: alone.Last, EntryTerm: before.Term,
		}
		if got := s.eventsOf(old, events.EntriesDropped); !slices.Equal(got, []events.Event{want}) {
			t.Errorf("got %+v, want %+v", got, want)
		}
		if vote := s.describeLogEnd(old).Vote; vote != "" {
			t.Errorf("%s missed the election, but reports a vote for %s", old, vote)
		}
		for _, line := range []string{`msg="vote granted"`, `msg="entries dropped" node=` + old} {
			if !strings.Contains(out.String(), line) {
				t.Errorf("the info log lacks %s", line)
			}
		}
	})
}

// A follower is down and misses 0, 1 or 2 entries before the leader takes a snapshot and cuts its log. TakeSnapshot names
// the follower as behind exactly if the follower is later sent the snapshot.
func TestSnapshotOnRequestNamesWhoNeedsIt(t *testing.T) {
	for missed := range 3 {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t)
			s.markEvery = time.Hour // so that no audit adds entries to the log
			s.startCluster(3)
			leader, away := s.resolve("leader"), s.followers()[0]
			s.mustAddEntries(leader, 3)
			time.Sleep(2 * time.Second) // until a ping has told the leader where the follower's log ends
			s.crash(away)
			s.mustAddEntries(leader, missed)
			time.Sleep(time.Second)
			before := s.describeLogEnd(leader)

			got, err := s.node(leader).TakeSnapshot(t.Context())
			if err != nil || got.Index != before.Last || got.First != before.Last || got.Deleted != before.Last-1 {
				t.Fatalf("got %+v, %v, want a log of only entry %d", got, err, before.Last)
			}

			// All three stay empty if the follower has missed nothing.
			var wantBehind []MemberBehind
			var wantSent, wantInstalled []events.Event
			if missed > 0 {
				wantBehind = []MemberBehind{{ID: away, Last: before.Last - uint64(missed)}}
				event := events.Event{
					Type: events.SnapshotSent, Node: leader, Peer: away,
					Term: before.Term, Last: before.Last, EntryTerm: before.Term,
				}
				wantSent = []events.Event{event}
				event.Type, event.Node, event.Peer = events.SnapshotInstalled, away, leader
				wantInstalled = []events.Event{event}
			}
			if !slices.Equal(got.Behind, wantBehind) {
				t.Errorf("missed %d: got %+v, want %+v", missed, got.Behind, wantBehind)
			}

			// The follower returns and catches up.
			s.mustStart(away, nil)
			s.awaitEqualReplicas()
			time.Sleep(time.Second)
			if got := s.eventsOf(leader, events.SnapshotSent); !slices.Equal(got, wantSent) {
				t.Errorf("missed %d: got %+v, want %+v", missed, got, wantSent)
			}
			if got := s.eventsOf(away, events.SnapshotInstalled); !slices.Equal(got, wantInstalled) {
				t.Errorf("missed %d: got %+v, want %+v", missed, got, wantInstalled)
			}

			// A snapshot empties the follower's log, which does not count as dropping entries. Its return adds a mark.
			d := s.describeLog(away, 0, 5)
			emptied := d.First == before.Last+1 && d.Commit >= before.Last && uint64(len(d.Entries)) == d.Last-before.Last
			if missed > 0 && !emptied {
				t.Errorf("got %+v, want a log that begins after entry %d", d, before.Last)
			}
			drops := s.countEventsAbout(events.EntriesDropped, leader) + s.countEventsAbout(events.EntriesDropped, away)
			if drops != 0 {
				t.Errorf("a snapshot was reported as %d drops", drops)
			}
			s.mustAddEntries(away, 1)
			s.checkAckedWrites()
		})
	}
}

// A follower that receives a snapshot needs the log entries after it. So the leader refuses a request for a new snapshot
// meanwhile, and does not cut its log.
func TestSnapshotOnRequestLeavesAHeldLogAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, away, stopWriters := startWithSlowSnapshots(t)
		leader := s.leader()
		s.mustStart(away, nil)
		s.await("the transfer to begin", func() bool { return s.groupOf(away).SnapshotSize() > 0 })
		before := s.describeLogEnd(leader.id).First
		if _, err := leader.TakeSnapshot(t.Context()); kindOf(err) != nodeerr.Conflict {
			t.Errorf("got %v, want a conflict", err)
		}
		if after := s.describeLogEnd(leader.id).First; after != before {
			t.Errorf("the log began at %d, and now at %d", before, after)
		}

		// The log is no longer held for a follower that has died.
		s.await("the snapshot to arrive", func() bool { return s.eventsOf(leader.id, events.SnapshotSent) != nil })
		s.crash(away)
		stopWriters()
		time.Sleep(3 * time.Second)
		if _, err := leader.TakeSnapshot(t.Context()); err != nil {
			t.Errorf("got %v after the node died", err)
		}
		s.mustStart(away, nil)
		s.checkAckedWrites()
	})
}

// DescribeLog stops at the limit of entries or after 4 MiB, whichever comes first.
func TestLogDescriptionIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(1)
		id := s.resolve("leader")
		s.mustAddEntries(id, 1)
		small := s.describeLogEnd(id).Last // the index before the six large entries

		// Each of these entries has a little over 1 MiB, so the fourth one reaches the bound of 4 MiB.
		large := todo.Command{Batch: true}
		for range 256 {
			op := addCommand("bob", "large").Ops[0]
			op.Fields.More = &todo.More{Notes: strings.Repeat("n", 4096)}
			op.Fields.Set = todo.FieldNotes
			large.Ops = append(large.Ops, op)
		}
		for range 6 {
			if res, err := s.node(id).Write(t.Context(), large, WriteOptions{}); err != nil || res.Code != todo.OK {
				t.Fatalf("the large write gave code %d, %v, want OK", res.Code, err)
			}
		}

		for _, c := range []struct {
			from  uint64 // the first index, or 0 for the end of the log
			limit int
			want  []uint64 // indexes
		}{
			{0, 2, []uint64{small + 5, small + 6}},
			{0, 100, []uint64{small + 3, small + 4, small + 5, small + 6}},
			{1, 3, []uint64{1, 2, 3}},
			{small, 100, []uint64{small, small + 1, small + 2, small + 3, small + 4}},
			{small + 7, 100, nil},
		} {
			var got []uint64
			for _, e := range s.describeLog(id, c.from, c.limit).Entries {
				got = append(got, e.Index)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("from %d, limit %d: got %v, want %v", c.from, c.limit, got, c.want)
			}
		}
	})
}
