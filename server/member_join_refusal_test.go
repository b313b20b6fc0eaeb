package server

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/server/nodeerr"
)

// A new member replays the time when its cluster had one node. A second join must not take it for a copy of that node.
func TestSecondJoinOfALaggingMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(1)
		s.mustAddEntries("n1", 600)
		s.mustStart("n2", func(c *Config) { c.Join = []string{"n1:80"} })
		s.awaitVoters(2)

		// n3 joins over a slow link, so it takes a while to get through the long log.
		s.limitBandwidth([]string{"n1"}, []string{"n3"}, megabit/4, 10*time.Millisecond)
		n3 := s.startAlone("n3")
		if err := n3.JoinGroup(t.Context(), "n2:80"); err != nil {
			t.Fatal(err)
		}

		// The answer is the same while n3 knows only the founder, and once it knows all three members.
		for _, size := range []int{1, 3} {
			s.await("the next configuration", func() bool { return len(n3.group().MemberIDs()) == size })
			err := n3.JoinGroup(t.Context(), "n2:80")
			if kindOf(err) != nodeerr.Conflict || !strings.Contains(err.Error(), "already in this cluster") {
				t.Errorf("with %d known members, the join gave %v, want that n3 is already in this cluster", size, err)
			}
		}
	})
}

// A member cannot join its own cluster again. Only the refusal of a non-voter says how to get a vote instead.
func TestSecondJoinOfANonVoterNamesPromote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(1)
		n2 := s.startAlone("n2")
		if err := n2.JoinAsNonVoter(t.Context(), "n1:80"); err != nil {
			t.Fatal(err)
		}
		s.await("the new configuration", func() bool { return len(n2.group().MemberIDs()) == 2 })

		err := n2.JoinGroup(t.Context(), "n1:80")
		if kindOf(err) != nodeerr.Conflict || !strings.Contains(err.Error(), "'todod promote n2'") {
			t.Errorf("the non-voter says %v, want a conflict that names 'todod promote n2'", err)
		}
		err = s.node("n1").JoinGroup(t.Context(), "n2:80")
		if kindOf(err) != nodeerr.Conflict || strings.Contains(err.Error(), "promote") {
			t.Errorf("the voter says %v, want a conflict that does not name promote", err)
		}
	})
}

// Only a node without peers may join another cluster. n1 may do so as soon as it has removed its last peer, which it
// had recorded in node.json.
func TestJoinRightAfterTheLastPeerWasRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(1)
		n1 := s.node("n1")
		s.startAlone("n3")
		if err := s.startAlone("n2").JoinAsNonVoter(t.Context(), "n1:80"); err != nil {
			t.Fatal(err)
		}
		s.await("the peer in node.json", func() bool { return len(n1.folder.KnownPeers()) == 1 })

		s.crash("n2")
		if err := n1.RemoveMember(t.Context(), "n2"); err != nil {
			t.Fatal(err)
		}
		if err := n1.JoinGroup(t.Context(), "n3:80"); err != nil {
			t.Error(err)
		}
	})
}
