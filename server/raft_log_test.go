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

func (s *sim) describeLog(id string, from uint64, limit int) LogDescription {
	s.t.Helper()
	d, err := s.node(id).DescribeLog(from, limit)
	if err != nil {
		s.t.Fatal(err)
	}
	return d
}

// A leader that is cut off stores an entry, stays quiet, and reports that it drops the entry when it returns.
func TestVotesAndDroppedEntriesAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out lockedBuffer
		logged := func() string {
			out.mu.Lock()
			defer out.mu.Unlock()
			return out.String()
		}
		s := newSim(t)
		s.markEvery = time.Hour
		s.set = func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&out, nil)) }
		s.startCluster(3)
		old := s.resolve("leader")
		s.mustAddEntries(old, 1)
		s.awaitEqualReplicas()
		before := s.describeLog(old, 0, 1)

		s.isolate(old)
		if _, err := s.add(old, "bob", WriteOptions{}); err == nil {
			t.Fatal("a node that is cut off acknowledged a write")
		}
		alone := s.describeLog(old, 0, 1)
		if alone.Last != before.Last+1 || alone.Commit != before.Last || alone.Entries[0].Operations[todo.Add] != 1 {
			t.Fatalf("got %+v, want one uncommitted add after entry %d", alone, before.Last)
		}
		next := s.resolve("leader")
		term := s.describeLog(next, 0, 1).Term
		for _, id := range slices.DeleteFunc(s.running(), func(id string) bool { return id == old }) {
			want := events.Event{Type: events.VoteGranted, Node: id, Term: term, Peer: next}
			if got := s.eventsOf(id, events.VoteGranted); !slices.Contains(got, want) || s.describeLog(id, 0, 1).Vote != next {
				t.Errorf("%s reports the votes %+v, want %+v", id, got, want)
			}
		}

		time.Sleep(time.Minute)
		quiet := logged()
		time.Sleep(time.Minute)
		if more := strings.TrimPrefix(logged(), quiet); more != "" {
			t.Errorf("the nodes keep logging during a partition:\n%s", more)
		}

		s.net.heal()
		s.awaitEqualReplicas()
		want := events.Event{Type: events.EntriesDropped, Node: old, Term: term, First: alone.Last, Last: alone.Last, EntryTerm: before.Term}
		if got := s.eventsOf(old, events.EntriesDropped); !slices.Equal(got, []events.Event{want}) {
			t.Errorf("got %+v, want %+v", got, want)
		}
		if vote := s.describeLog(old, 0, 1).Vote; vote != "" {
			t.Errorf("%s missed the election, but reports a vote for %s", old, vote)
		}
		for _, line := range []string{`msg="vote granted"`, `msg="entries dropped" node=` + old} {
			if !strings.Contains(logged(), line) {
				t.Errorf("the info log lacks %s", line)
			}
		}
	})
}

// TakeSnapshot names a member exactly if it is then sent the snapshot.
func TestSnapshotOnRequestNamesWhoNeedsIt(t *testing.T) {
	for missed := range 3 {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t)
			s.markEvery = time.Hour
			s.startCluster(3)
			leader, away := s.resolve("leader"), s.followers()[0]
			s.mustAddEntries(leader, 3)
			time.Sleep(2 * time.Second) // for a pong
			s.crash(away)
			s.mustAddEntries(leader, missed)
			time.Sleep(time.Second)
			before := s.describeLog(leader, 0, 1)

			got, err := s.node(leader).TakeSnapshot(t.Context())
			if err != nil || got.Index != before.Last || got.First != before.Last || got.Deleted != before.Last-1 {
				t.Fatalf("got %+v, %v, want a log of only entry %d", got, err, before.Last)
			}
			var behind []MemberBehind
			var sent, installed []events.Event
			if missed > 0 {
				behind = []MemberBehind{{ID: away, Last: before.Last - uint64(missed)}}
				sent = []events.Event{{Type: events.SnapshotSent, Node: leader, Peer: away, Term: before.Term, Last: before.Last, EntryTerm: before.Term}}
				installed = slices.Clone(sent)
				installed[0].Type, installed[0].Node, installed[0].Peer = events.SnapshotInstalled, away, leader
			}
			if !slices.Equal(got.Behind, behind) {
				t.Errorf("missed %d: got %+v, want %+v", missed, got.Behind, behind)
			}

			s.mustStart(away, nil)
			s.awaitEqualReplicas()
			time.Sleep(time.Second)
			if got := s.eventsOf(leader, events.SnapshotSent); !slices.Equal(got, sent) {
				t.Errorf("missed %d: got %+v, want %+v", missed, got, sent)
			}
			if got := s.eventsOf(away, events.SnapshotInstalled); !slices.Equal(got, installed) {
				t.Errorf("missed %d: got %+v, want %+v", missed, got, installed)
			}
			if d := s.describeLog(away, 0, 5); missed > 0 && (d.First != d.Last+1 || d.Commit != before.Last || d.Entries != nil) {
				t.Errorf("got %+v, want an empty log after entry %d", d, before.Last)
			}
			if n := s.countEventsAbout(events.EntriesDropped, leader) + s.countEventsAbout(events.EntriesDropped, away); n != 0 {
				t.Errorf("a snapshot was reported as %d drops", n)
			}
			s.mustAddEntries(away, 1)
			s.checkAckedWrites()
		})
	}
}

func TestSnapshotOnRequestLeavesAHeldLogAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, away, stop := startWithSlowSnapshots(t)
		leader := s.leader()
		s.mustStart(away, nil)
		s.await("the transfer to begin", func() bool { return s.groupOf(away).SnapshotSize() > 0 })
		before := s.describeLog(leader.id, 0, 1).First
		if _, err := leader.TakeSnapshot(t.Context()); kindOf(err) != nodeerr.Conflict {
			t.Errorf("got %v, want a conflict", err)
		}
		if after := s.describeLog(leader.id, 0, 1).First; after != before {
			t.Errorf("the log began at %d, and now at %d", before, after)
		}

		// A transfer to a node that has died no longer runs.
		s.await("the snapshot to arrive", func() bool { return s.eventsOf(leader.id, events.SnapshotSent) != nil })
		s.crash(away)
		stop()
		time.Sleep(3 * time.Second)
		if _, err := leader.TakeSnapshot(t.Context()); err != nil {
			t.Errorf("got %v after the node died", err)
		}
		s.mustStart(away, nil)
		s.checkAckedWrites()
	})
}

func TestLogDescriptionIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(1)
		id := s.resolve("leader")
		s.mustAddEntries(id, 1)
		small := s.describeLog(id, 0, 1).Last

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
			from  uint64
			limit int
			want  []uint64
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
