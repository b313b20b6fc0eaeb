package server

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
	"todod/fsm/todo"
	"todod/server/nodeerr"
)

// slowSim is a cluster of three with a to-do. The follower far can be put behind a slow link.
type slowSim struct {
	*sim
	lead, near, far string
	rate            int       // of the slow link, in bytes a second
	term            uint64    // before the test's faults
	began           time.Time // when the link became slow
}

// withSlowSim runs a test on a slowSim in virtual time. Afterwards it checks that no acknowledged add was lost.
func withSlowSim(t *testing.T, f func(s *slowSim)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &slowSim{sim: newSim(t)}
		s.keepShortLogs()
		s.startCluster(3)
		s.lead, s.near, s.far = s.resolve("leader"), s.followers()[0], s.followers()[1]
		s.mustAddEntries(s.lead, 1)
		time.Sleep(2 * time.Second)
		s.term = s.node(s.lead).Cluster().Term
		f(s)
		s.net.heal()
		s.checkAckedWrites()
	})
}

// slowDown puts a node behind a link with a rate and a round trip, and starts the clock.
func (s *slowSim) slowDown(id string, rate int, trip time.Duration) {
	others := slices.DeleteFunc(slices.Clone(s.ids), func(other string) bool { return other == id })
	s.limitBandwidth(others, []string{id}, rate, trip/2)
	s.limitBandwidth([]string{id}, others, rate, trip/2)
	s.rate, s.began = rate, time.Now()
}

// attach uploads a photo of size random bytes through a node.
func (s *slowSim) attach(at string, size int) {
	s.t.Helper()
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // it never fails
	file := &todo.Attachment{Name: "photo", Type: "image/jpeg", Size: int64(size), SHA256: sha256.Sum256(data)}
	cmd := todo.Command{Ops: []todo.Op{{Kind: todo.AddComment, List: "bob", ID: 1, Comments: []todo.Comment{{File: file}}}}}
	res, err := NewUploader(s.node(at)).Attach(s.t.Context(), cmd, WriteOptions{}, bytes.NewReader(data), 5*time.Second)
	if err != nil || res.Code != todo.OK {
		s.t.Fatalf("upload at %s after %v: code %d, %v", at, time.Since(s.began), res.Code, err)
	}
}

// awaitTransfer waits until a node behind the slow link has the leader's data. Counted from when the link became slow,
// that must take at most twice the time that size bytes need on it, and cause no election. It returns the distinct
// problems that the nodes reported meanwhile, as lines such as "n1: n3 not ready". Tests look for progress reports
// there.
func (s *slowSim) awaitTransfer(id string, size int) (problems string) {
	s.t.Helper()
	linkTime := time.Duration(size) * time.Second / time.Duration(s.rate)
	addProblem := func(line string) {
		if !strings.Contains(problems, line+"\n") {
			problems += line + "\n"
		}
	}

	for {
		for _, at := range s.running() {
			c := s.node(at).Cluster()
			leaderSteppedDown := at == s.lead && c.Leader != at
			termRose := c.Term > s.term
			if termRose || leaderSteppedDown {
				s.t.Fatalf("an election after %v:\n%s", time.Since(s.began), s.describe())
			}
			if d := s.node(at).Diagnose(); d != nil {
				for _, p := range d.Problems {
					addProblem(at + ": " + p.Text)
				}
			}
			if err := s.node(at).Ready(); err != nil {
				addProblem("readyz of " + at + ": " + err.Error())
			}
		}

		took := time.Since(s.began)
		if took > 2*linkTime {
			s.t.Fatalf("%s is at entry %d of %d after %v, and the bytes need %v\n%s",
				id, s.node(id).Cluster().Applied, s.node(s.lead).Cluster().Applied, took, linkTime, problems)
		}
		if s.node(id).Hash() == s.node(s.lead).Hash() {
			s.t.Logf("%v for bytes that need %v", took, linkTime)
			return problems
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// wantProgress checks that each source in at has two or more lines in problems that match the pattern what.
func (s *slowSim) wantProgress(problems, what string, at ...string) {
	s.t.Helper()
	for _, id := range at {
		if found := regexp.MustCompile("(?m)^"+id+": "+what+"$").FindAllString(problems, -1); len(found) < 2 {
			s.t.Errorf("want %s to show progress as %q, got:\n%s", id, what, problems)
		}
	}
}

// truncateLeaderLog leaves the leader's log without the entries that a stopped node lacks. It returns the size of its replica.
func (s *slowSim) truncateLeaderLog() int {
	s.t.Helper()
	s.mustAddEntries(s.lead, simTrailing+10)
	if err := s.groupOf(s.lead).hooks().Raft.Snapshot().Error(); err != nil {
		s.t.Fatal(err)
	}
	return s.replicaSize()
}

// replicaSize returns the bytes of a snapshot of the leader's replica.
func (s *slowSim) replicaSize() int {
	s.t.Helper()
	replica := s.groupOf(s.lead).Replica()
	if err := replica.Flush(); err != nil {
		s.t.Fatal(err)
	}
	meta, rc, err := replica.Snapshots().Open("replica")
	if err != nil {
		s.t.Fatal(err)
	}
	defer rc.Close()
	return int(meta.Size)
}

// A follower behind a slow link receives a photo without an election, and its progress is shown. After the upload the
// other follower dies, so the leader depends on heartbeats that share the link with the photo.
func TestSlowFollowerCatchesUp_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, c := range []struct {
		size, rate int
		trip       time.Duration
	}{
		{size: 10 * mib, rate: megabit, trip: 200 * time.Millisecond},
		{size: 5 * mib, rate: 3 * megabit},
		{size: mib, rate: megabit / 2, trip: 60 * time.Millisecond},
	} {
		withSlowSim(t, func(s *slowSim) {
			s.slowDown(s.far, c.rate, c.trip)
			s.attach(s.lead, c.size)
			s.crash(s.near)
			problems := s.awaitTransfer(s.far, c.size)
			s.wantProgress(problems, s.far+` is catching up: \d+ of \d+ log entries`, s.far, s.lead)
			s.mustAddEntries(s.far, 1)
		})
	}
}

// A link with a long round trip and much bandwidth is not held to the pace of a slow one.
func TestDistantFollowerCatchesUp_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	withSlowSim(t, func(s *slowSim) {
		s.slowDown(s.far, 20*megabit, 100*time.Millisecond)
		s.attach(s.lead, 10*mib)
		s.awaitTransfer(s.far, 10*mib)
	})
}

// A round trip of 450 ms and Raft's pause after it are longer than the election timeout. The leader still stays for 20
// s with only that distant follower.
func TestLongRoundTripKeepsLeader(t *testing.T) {
	withSlowSim(t, func(s *slowSim) {
		// The round trip grows in two steps, each of which the nodes can measure.
		s.slowDown(s.far, 100*megabit, 200*time.Millisecond)
		time.Sleep(time.Second)
		s.slowDown(s.far, 100*megabit, 450*time.Millisecond)
		time.Sleep(time.Second)
		s.crash(s.near)
		for range 1000 {
			time.Sleep(20 * time.Millisecond)
			if c := s.node(s.lead).Cluster(); c.Leader != s.lead || c.Term != s.term {
				s.t.Fatalf("an election after %v", time.Since(s.began))
			}
		}
	})
}

// Both followers share the leader's uplink.
func TestSlowLeaderStaysInOffice(t *testing.T) {
	withSlowSim(t, func(s *slowSim) {
		s.slowDown(s.lead, megabit, 200*time.Millisecond)
		s.attach(s.lead, 2*mib)
		s.awaitTransfer(s.far, 2*2*mib)
	})
}

// The leader depends on one follower, which is still receiving a photo over a slow link. A new entry behind the photo
// must not commit before that follower has it.
func TestOnlyReceivedEntriesCommit(t *testing.T) {
	withSlowSim(t, func(s *slowSim) {
		// The follower far misses the photo, and returns behind a slow link.
		s.crash(s.far)
		s.attach(s.lead, mib)
		s.slowDown(s.far, megabit, 0)
		s.mustStart(s.far, nil)
		s.await("the follower to hear the leader", func() bool { return s.node(s.far).Cluster().Leader != "" })

		// Without the other follower, each commit needs far. Closing far's connections makes the leader send again.
		s.crash(s.near)
		before := s.node(s.lead).Cluster().Commit
		go func() { _, _ = s.add(s.lead, "bob", WriteOptions{}) }() // add records the outcome
		s.net.closeStreams(s.far+":70", "")                         // the next message holds the photo and the new entry
		s.await("the write to commit", func() bool { return s.node(s.lead).Cluster().Commit > before })
		if commit, has := s.node(s.lead).Cluster().Commit, s.groupOf(s.far).hooks().Raft.LastIndex(); has < commit {
			s.t.Fatalf("entry %d is committed, and only the leader has it: the follower's log ends at %d", commit, has)
		}
	})
}

// A command of 1 MiB takes longer on a slow link than a request may, and at 1 Mbit/s about as long as Raft allows a
// message. It must succeed all the same, without an election.
func TestLargeCommandOverSlowLink(t *testing.T) {
	const adds, noteBytes = 130, 8000
	for _, c := range []struct {
		at        string
		rate      int
		crossings int // of the link; a forwarded command comes back in the log and in the answer
	}{
		{at: "leader", rate: megabit / 2, crossings: 1},
		{at: "follower", rate: megabit, crossings: 3},
	} {
		withSlowSim(t, func(s *slowSim) {
			s.crash(s.near) // so the commit needs the slow link
			s.slowDown(s.far, c.rate, 200*time.Millisecond)
			cmd := todo.Command{Batch: true}
			for i := range adds {
				title := fmt.Sprint("large", i)
				s.acked = append(s.acked, title)
				fields := todo.Fields{Title: title, Date: "2018-12-19"}
				fields.More = &todo.More{Notes: strings.Repeat("n", noteBytes)}
				cmd.Ops = append(cmd.Ops, todo.Op{Kind: todo.Add, List: "bob", Fields: fields})
			}

			res, err := s.node(s.resolve(c.at)).Write(s.t.Context(), cmd, WriteOptions{})
			if err != nil || res.Code != todo.OK {
				s.t.Fatalf("at the %s after %v: code %d, %v", c.at, time.Since(s.began), res.Code, err)
			}
			s.awaitTransfer(s.far, c.crossings*adds*noteBytes)
		})
	}
}

// The time for a large command does not delay the answer when the link is dead.
func TestLargeCommandOverDeadLink(t *testing.T) {
	withSlowSim(t, func(s *slowSim) {
		s.slowDown(s.far, megabit, 200*time.Millisecond)
		cmd := addCommand("bob", "large")
		cmd.Ops[0].Fields.More = &todo.More{Notes: strings.Repeat("n", 8000)}
		cmd.Ops, cmd.Batch = slices.Repeat(cmd.Ops, 130), true
		time.AfterFunc(time.Second, func() { s.isolate(s.far) })
		_, err := s.node(s.far).Write(s.t.Context(), cmd, WriteOptions{})
		if took := time.Since(s.began); err == nil || nodeerr.As(err).Outcome != nodeerr.Unknown || took > 5*time.Second {
			s.t.Errorf("after %v the write gave %v, want an unknown outcome within 5s", took, err)
		}
	})
}

// At the higher rate, a chunk takes hardly longer than its answer. The link must not be idle for each answer.
func TestUploadForwardedOverSlowLink_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, rate := range []int{megabit, megabit * 17 / 10} {
		withSlowSim(t, func(s *slowSim) {
			s.slowDown(s.far, rate, 200*time.Millisecond)
			s.attach(s.far, 3*mib)
			s.awaitTransfer(s.far, 3*mib)
		})
	}
}
