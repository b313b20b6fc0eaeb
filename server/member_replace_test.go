package server

import (
	"crypto/tls"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"todod/server/peer"
)

// replaceDead gives the ID of a member to a new machine, and waits for its vote.
func (s *sim) replaceDead(id string) {
	s.t.Helper()
	token := s.discard(id)
	s.mustStart(id, func(c *Config) { c.Join = []string{token} })
	s.awaitVoter(id)
}

// startWithoutN5 starts a cluster, and stops n5 once it has stored the members.
func startWithoutN5(t *testing.T, size int) *sim {
	s := newSim(t)
	s.startCluster(size)
	s.settle()
	time.Sleep(2 * time.Second)
	s.crash("n5")
	return s
}

// keepReplica flushes a node's replica and keeps the file. Once the node is down, undoFlushes puts the file back.
// A crash alone does not leave later entries unapplied, because a background flush may come just before it.
func (s *sim) keepReplica(id string) (undoFlushes func()) {
	s.t.Helper()
	synctest.Wait() // no flush may change the file while it is read
	if err := s.groupOf(id).replica.Flush(); err != nil {
		s.t.Fatal(err)
	}

	file, err := os.ReadFile(s.replicaPath(id))
	if err != nil {
		s.t.Fatal(err)
	}

	return func() {
		if err := os.WriteFile(s.replicaPath(id), file, 0o600); err != nil {
			s.t.Fatal(err)
		}
	}
}

// The first log entries name the founder as the only voter. Its replacement must not lead a cluster of its own with them.
func TestReplacedFounderDoesNotElectItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startAlone("n1")
		s.mustAdd("n1", 200)
		for _, id := range []string{"n2", "n3"} {
			s.mustStart(id, func(c *Config) { c.Join = []string{"n1:80"} })
		}
		s.awaitVoters(3)
		s.settle()

		s.joinUntil("n1", s.discard("n1"), "log: stored")
		s.checkNoCandidate("n1")
		if g := s.groupOf("n1"); len(g.VoterIDs()) != 1 || g.LeaderID() != "" {
			t.Errorf("voters %v and leader %q, want only n1 and no leader", g.VoterIDs(), g.LeaderID())
		}
		s.crash("n1")
		s.mustStart("n1", nil)
		s.checkNoCandidate("n1")

		s.net.acceptDials()
		s.awaitVoter("n1")
		if got := s.groupOf("n1").raft().ReloadableConfig().HeartbeatTimeout; got != electionTimeout {
			t.Errorf("the new voter would miss its leader after %s", got)
		}
		s.mustAdd("n1", 1)
		s.check()
	})
}

// Of all that claim the ID of a replaced member, a node that was away admits only the present voter. It then follows that node.
func TestReturningNodeAdmitsOnlyTheReplacement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWithoutN5(t, 5)
		original := s.node("n3")
		s.replaceDead("n3")
		s.lead("n3")
		s.mustAdd("n3", 5)
		time.Sleep(2 * pingEvery)
		s.withholdLog("n5")
		s.mustStart("n5", nil)

		present := s.node("n3")
		oldCopy, stranger := present.identity(), present.identity()
		oldCopy.Boot, oldCopy.Last = "another", 3
		emptyCopy := oldCopy
		emptyCopy.Last = 0
		strangersKey, folder := newKey(t)
		stranger.Folder = folder
		for _, c := range []struct {
			name   string
			key    tls.Certificate
			claims peer.Identity
			want   peer.Reason
		}{
			{"an old copy of the replacement", present.folder.Key, oldCopy, peer.Folder},
			{"an empty copy of the replacement", present.folder.Key, emptyCopy, peer.Folder},
			{"a stranger", strangersKey, stranger, peer.Folder},
			{"the replaced machine", original.folder.Key, original.identity(), peer.UnknownKey},
			{"the replacement", present.folder.Key, present.identity(), peer.Welcome},
		} {
			if got := s.pingAs("n5", c.key, c.claims); got != c.want {
				t.Errorf("%s: reason %d, want %d", c.name, got, c.want)
			}
		}

		s.net.acceptDials()
		s.await("n5 to follow n3", func() bool { return s.groupOf("n5").LeaderID() == "n3" })
		s.check()
	})
}

// A replacement was removed in turn. One member has missed that, and still confirms its key.
func TestReportedRemovalBeatsConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWithoutN5(t, 6)
		s.replaceDead("n3")
		s.settle()

		removed := s.node("n3")
		s.net.cutOff("n4:70", addrs([]string{"n1", "n2", "n3", "n6"}))
		s.atLeader("remove n3", func(l *Node) error { return l.RemoveMember(t.Context(), "n3") })
		s.withholdLog("n5")
		s.mustStart("n5", nil)
		if s.pingAs("n5", removed.folder.Key, removed.identity()) == peer.Welcome {
			t.Error("a removed replacement was admitted")
		}
	})
}

// After a power cut, a replacement may be only in a member's log. The two still elect a leader without the third node.
func TestUnappliedReplacementIsAdmitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(3)
		s.settle()
		undoFlushes := s.keepReplica("n2")

		old := s.node("n3")
		s.replaceDead("n3")
		for _, id := range s.running() {
			s.crash(id)
		}
		undoFlushes()

		s.mustStart("n2", nil)
		if m, _, err := s.groupOf("n2").replica.Member("n3"); err != nil || m.Folder != old.identity().Folder {
			t.Fatalf("setup: n2 has applied the replacement: %+v, %v", m, err)
		}
		if got := s.pingAs("n2", old.folder.Key, old.identity()); got != peer.Removed {
			t.Errorf("the replaced machine: reason %d", got)
		}
		s.mustStart("n3", nil)
		s.mustAdd(s.resolve("leader"), 1)
		s.check()
	})
}
