package server

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// A change of the members shows only when the loss of the leader cannot undo it. On a slow link the leader's log has the
// change long before any other log. The leader n1 loses power in the first millisecond in which a node reports the change.
func TestReportedChangeSurvivesTheLeader(t *testing.T) {
	hasThreeVoters := func(id string) func(*sim) bool {
		return func(s *sim) bool {
			members := s.node(id).Cluster().Members
			voters := 0
			for _, m := range members {
				if m.Voter {
					voters++
				}
			}
			return voters == 3 && len(members) == 3
		}
	}
	join := func(s *sim) {
		s.mustStart("n3", func(c *Config) { c.Join = []string{"n1:80"} })
	}
	removeDead := func(s *sim) {
		s.crash("n4")
		leader := s.node("n1")
		go func() { _ = leader.RemoveMember(context.Background(), "n4") }() // the leader dies meanwhile
	}
	leave := func(s *sim) {
		leaver := s.node("n4")
		go func() { _ = leaver.RemoveMember(context.Background(), "n4") }()
	}
	leaderDropsN4 := func(s *sim) bool { return s.node("n1").isRemoved(s.node("n4").identity().Folder) }

	for _, c := range []struct {
		name     string
		size     int // before the change, which always leaves n1, n2 and n3
		change   func(*sim)
		reported func(*sim) bool
	}{
		{"the leader lists a new voter", 2, join, hasThreeVoters("n1")},
		{"the new node lists its vote", 2, join, hasThreeVoters("n3")},
		{"the new node is ready", 2, join, func(s *sim) bool { return s.node("n3").Ready() == nil }},
		{"the leader no longer lists a dead node", 4, removeDead, hasThreeVoters("n1")},
		{"the leader would tell a leaving node to stop", 4, leave, leaderDropsN4},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t)
				s.startCluster(c.size)
				s.net.setLatency(func() time.Duration { return 20 * time.Millisecond })
				c.change(s)
				for end := time.Now().Add(time.Minute); !c.reported(s); time.Sleep(time.Millisecond) {
					if time.Now().After(end) {
						t.Fatal("the change was never reported")
					}
				}

				// n2 and n3 can elect a leader only if the change has survived.
				s.isolate("n1")
				s.crash("n1")
				if s.node("n4") != nil {
					s.crash("n4")
				}
				s.awaitWrite("n2")
			})
		})
	}
}
