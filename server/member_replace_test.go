package server

import (
	"crypto/tls"
	"testing"
	"testing/synctest"
	"time"

	"todod/server/raft/peer"
)

// The first log entries name the founder as the only voter. Its replacement must not lead a cluster of its own with them.
func TestReplacedFounderDoesNotElectItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startAlone("n1")
		s.mustAddEntries("n1", 200)
		for _, id := range []string{"n2", "n3"} {
			s.mustStart(id, func(c *Config) { c.Join = []string{"n1:80"} })
		}
		s.awaitVoters(3)
		s.awaitEqualReplicas()

		// A new machine replaces n1, and gets only the start of the log. It starts no election, even after a restart.
		s.joinUntil("n1", s.discardMachine("n1"), "log: stored")
		s.checkNoCandidate("n1")
		if g := s.groupOf("n1"); len(g.VoterIDs()) != 1 || g.LeaderID() != "" {
			t.Errorf("voters %v and leader %q, want only n1 and no leader", g.VoterIDs(), g.LeaderID())
		}
		s.crash("n1")
		s.mustStart("n1", nil)
		s.checkNoCandidate("n1")

		// With the rest of the log, it becomes a voter with the usual election timeout.
		s.net.acceptDials()
		s.awaitVoter("n1")
		if got := s.groupOf("n1").raft().ReloadableConfig().HeartbeatTimeout; got != electionTimeout {
			t.Errorf("the new voter would miss its leader after %s, want %s", got, electionTimeout)
		}
		s.mustAddEntries("n1", 1)
		s.checkAckedWrites()
	})
}

// Of all that claim the ID of a replaced member, a node that was away admits only the present voter. It then follows
// that node.
func TestReturningNodeAdmitsOnlyTheReplacement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// n3 is replaced while n5 is away. n5 returns but gets no log, so it has to ask the members about callers.
		s := startWithoutN5(t, 5)
		original := s.node("n3")
		s.replaceDead("n3")
		s.makeLeader("n3")
		s.mustAddEntries("n3", 5)
		time.Sleep(2 * pingEvery)
		s.withholdLog("n5")
		s.mustStart("n5", nil)

		present := s.node("n3")
		oldCopy := present.identity()
		oldCopy.Boot = "another" // another process
		oldCopy.Last = 3         // whose log ends early
		emptyCopy := oldCopy
		emptyCopy.Last = 0
		stranger := present.identity()
		strangersKey, folder := newKey(t)
		stranger.Folder = folder
		for _, c := range []struct {
			name   string
			key    tls.Certificate
			claims peer.Identity
			want   peer.Reason // peer.Folder means that the ID is known with another data folder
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

		// The log reaches n5 again.
		s.net.acceptDials()
		s.await("n5 to follow n3", func() bool { return s.groupOf("n5").LeaderID() == "n3" })
		s.checkAckedWrites()
	})
}

// A replacement was removed in turn. One member has missed that, and still confirms its key.
// A node that has to ask the members believes those that report the removal.
func TestReportedRemovalBeatsConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWithoutN5(t, 6)
		s.replaceDead("n3")
		s.awaitEqualReplicas()

		// n4 misses the removal of the new n3.
		removed := s.node("n3")
		s.net.cutOff("n4:70", peerAddrs([]string{"n1", "n2", "n3", "n6"}))
		s.retryAtLeader("remove n3", func(l *Node) error { return l.RemoveMember(t.Context(), "n3") })

		// n5 has missed the replacement too. It gets no log, so it has to ask.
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
		s.awaitEqualReplicas()
		undoFlushes := s.keepReplica("n2")

		// n3 is replaced, and all lose power. The replica of n2 falls back to the time before the replacement.
		old := s.node("n3")
		s.replaceDead("n3")
		for _, id := range s.running() {
			s.crash(id)
		}
		undoFlushes()

		// By its log alone, n2 refuses the old machine and works with the new machine.
		s.mustStart("n2", nil)
		if m, _, err := s.groupOf("n2").replica.Member("n3"); err != nil || m.Folder != old.identity().Folder {
			t.Fatalf("setup: n2 has applied the replacement: %+v, %v", m, err)
		}
		if got := s.pingAs("n2", old.folder.Key, old.identity()); got != peer.Removed {
			t.Errorf("the replaced machine: reason %d, want Removed", got)
		}
		s.mustStart("n3", nil)
		s.mustAddEntries(s.resolve("leader"), 1)
		s.checkAckedWrites()
	})
}
