package server

import (
	"testing"
	"time"
)

// In an idle minute a follower gets few but regular Raft messages, and each node probes its disk once or twice.
func TestIdleClusterIsQuiet(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.mustAddEntries("n1", 1)
		time.Sleep(2 * time.Second)
		follower := s.groupOf(s.followers()[0])

		// Sample each millisecond how long ago the follower heard from the leader.
		messages, longestGap := 0, time.Duration(0)
		for range 60_000 {
			time.Sleep(time.Millisecond)
			sinceContact := follower.transport().LastContact()
			longestGap = max(longestGap, sinceContact)
			if sinceContact < time.Millisecond {
				messages++
			}
		}
		const maxMessages = 10 * 60 // ten a second
		if messages > maxMessages || longestGap > electionTimeout/4 {
			t.Errorf("a follower got %d messages of Raft in a minute, up to %s apart", messages, longestGap)
		}
		for id, disk := range s.disks {
			if n := disk.probes.Load(); n < 1 || n > 2 {
				t.Errorf("%s probed its disk %d times in a minute, want 1 or 2", id, n)
			}
		}

		// The next write still reaches the follower promptly.
		s.mustAddEntries(s.leader().id, 1)
		time.Sleep(2 * commitTimeout)
		if got, err := s.titles(follower.node.id, Stale); err != nil || len(got) != 2 {
			t.Errorf("after the next write the follower has %v, %v, want 2 titles", got, err)
		}
	})
}

// A node forgets the commit index when it restarts, so the leader must repeat it.
func TestIdleFollowerRestarts(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		id := s.followers()[0]
		s.mustAddEntries(id, 1)
		time.Sleep(3 * time.Second)
		s.crash(id)
		s.mustStart(id, nil)
		time.Sleep(time.Second)
		if got, want := s.node(id).Cluster().Commit, s.leader().Cluster().Commit; got != want {
			t.Errorf("commit index %d, want %d", got, want)
		}
	})
}
