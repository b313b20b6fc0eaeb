package server

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
	"todod/server/raft/peer"
)

// longestTrip is the longest supported round trip. A question over a new connection takes three of them.
const longestTrip = 300 * time.Millisecond

// At the longest supported round trip, a node can join, a new leader is elected, and a member can change its address.
func TestDistantNodesJoinAndFailOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.net.setRoundTrip(longestTrip)
		s.startCluster(2)
		if err := s.startAlone("n3").JoinGroup(t.Context(), "n1:80"); err != nil {
			t.Fatalf("the join failed: %v", err)
		}
		s.awaitVoters(3)

		s.crash("n1")
		s.awaitWrite("n2")
		s.moveToHosts(map[string]string{"n1": "elsewhere"})
		s.mustStart("n1", nil)
		s.await("the new address of n1", func() bool { return s.node("n2").Cluster().Members[0].Raft == "elsewhere:70" })
		s.checkAckedWrites()
	})
}

// A failed join names the longest supported round trip, 300 ms, only if the connection timed out.
func TestTooDistantJoinNamesTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(1)
		newcomer := s.startAlone("n2")
		if err := newcomer.JoinGroup(t.Context(), "nobody:80"); err == nil || strings.Contains(err.Error(), "300 ms") {
			t.Errorf("a refused connection gave %v, want no word about the round trip", err)
		}

		s.net.setRoundTrip(400 * time.Millisecond)
		if err := newcomer.JoinGroup(t.Context(), "n1:80"); err == nil || !strings.Contains(err.Error(), "300 ms") {
			t.Errorf("a connection that timed out gave %v, want the limit of 300 ms", err)
		}
	})
}

// n1 returns after the distant n2 was recovered as a new cluster. Its start does not wait for the slow answer, but n1
// gives way to n2 as soon as the answer arrives, after three round trips.
func TestDistantSuccessorIsFound(t *testing.T) {
	withRecoveredCopy(t, func(s *alertSim) {
		s.net.setRoundTrip(longestTrip)
		began := time.Now()
		s.mustStart("n1", nil)
		s.groupOf("n1").awaitFirstSearch(s.t.Context())
		if took := time.Since(began); took > 500*time.Millisecond {
			s.t.Errorf("the start waited for %s, want at most 500 ms", took)
		}

		time.Sleep(3*longestTrip - time.Since(began) + time.Millisecond)
		s.wantYields("n1", "n2")
	})
}

// n3 is removed while n5 is away. After its return, n5 learns from distant members that it must refuse n3. Their slow
// answers delay the admission of the member n2 by at most 500 ms.
func TestDistantMembersReportARemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWithoutN5(t, 5)
		removed := s.node("n3")
		s.retryAtLeader("remove n3", func(l *Node) error { return l.RemoveMember(t.Context(), "n3") })
		s.crash("n3")

		s.withholdLog("n5") // so that n5 has to ask
		s.net.setRoundTrip(longestTrip)
		began := time.Now()
		s.mustStart("n5", nil)
		const inbound = true
		s.node("n5").admit(t.Context(), s.node("n2").identity(), inbound)
		if took := time.Since(began); took > 500*time.Millisecond {
			t.Errorf("the first admission waited for %s, want at most 500 ms", took)
		}
		if s.pingAs("n5", removed.folder.Key, removed.identity()) == peer.Welcome {
			t.Error("a removed node was admitted")
		}
	})
}

// n3 is replaced while n5 is away, so n5 has to ask distant members about the new key. It admits the replacement unless
// that was removed in turn, even though the reports of the removal come late.
func TestDistantMembersJudgeAReplacement_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, isRemoved := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := startWithoutN5(t, 6)
			s.replaceDead("n3")
			s.awaitEqualReplicas()

			replacement := s.node("n3")
			if isRemoved { // n4 misses the removal, and still confirms the key
				s.net.cutOff("n4:70", peerAddrs([]string{"n1", "n2", "n3", "n6"}))
				s.retryAtLeader("remove n3", func(l *Node) error { return l.RemoveMember(t.Context(), "n3") })
			}
			s.withholdLog("n5")
			s.net.setRoundTrip(longestTrip)
			s.mustStart("n5", nil)
			time.Sleep(5 * longestTrip) // until it has connections to the members

			const inbound = true
			admits := func() bool { return s.node("n5").admit(t.Context(), replacement.identity(), inbound) == nil }
			admits() // makes n5 ask; only its decision after the answers counts
			time.Sleep(4 * longestTrip)
			if admitted := admits(); admitted == isRemoved {
				t.Errorf("the replacement was removed: %t, and admitted: %t", isRemoved, admitted)
			}
		})
	}
}

// A copy of n3 announces another address. The leader n1 refuses that, even if it needs a new connection over a slow link
// to find out that the original still runs.
func TestDistantOriginalKeepsItsAddress(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.net.setRoundTrip(longestTrip)
		time.Sleep(4 * pingEvery)

		fromCopy := s.node("n3").joinRequest()
		fromCopy.Raft = "copy:70"
		fromCopy.Boot = "another process"
		s.net.closeStreams("n1:70", "n3:70")
		synctest.Wait()
		err := s.groupOf("n1").AddMember(t.Context(), fromCopy)
		if err == nil || !strings.Contains(err.Error(), "already running") {
			t.Errorf("the move of a copy gave %v, want that n3 is already running", err)
		}
	})
}

// Leadership transfers succeed under load on slow links. The request to start an election may need a new connection.
// Writes stay paused meanwhile, or the chosen node would fall behind and lose.
func TestDistantTransferUnderWrites_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, millis := range []time.Duration{100, 120, 140} {
		withCluster(t, 3, func(t *testing.T, s *sim) {
			trip := millis * time.Millisecond
			s.net.setRoundTrip(trip)
			time.Sleep(5 * time.Second) // until the pings have measured the round trip
			stop := s.startWriters(2)
			defer stop()

			for _, next := range []string{"n2", "n3", "n1", "n3"} {
				time.Sleep(2 * time.Second)
				if err := s.leader().Transfer(t.Context(), next); err != nil {
					t.Errorf("the transfer to %s at a round trip of %v failed: %v", next, trip, err)
				}
			}
		})
	}
}
