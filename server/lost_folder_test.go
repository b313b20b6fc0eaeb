package server

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
	"todod/server/nodeerr"
)

// wipe kills a node and deletes its data folder.
func (s *sim) wipe(id string) {
	s.crash(id)
	s.wantNoError(os.RemoveAll(s.dataDir(id)))
}

// writeAlone adds a to-do that the cluster of the other nodes is not expected to get.
func (s *sim) writeAlone(id string) error {
	_, err := s.node(id).Write(s.t.Context(), addCommand("own", "alone"), WriteOptions{Principal: fsm.Root})
	return err
}

// wantWorksAlone checks that a node takes writes at every moment at which it may be called, for longer than lastingCalls.
func (s *sim) wantWorksAlone(id string) {
	s.t.Helper()
	for range 20 {
		if err := s.writeAlone(id); err != nil {
			s.t.Fatalf("a write at %s gave %v, want it to work alone", id, err)
		}
		time.Sleep(pingEvery / 2)
	}
}

// wantYieldsForLostFolder checks that a node refuses writes, default reads and its health check for longer than
// lastingCalls, and names these commands.
func (s *sim) wantYieldsForLostFolder(id string, commands ...string) {
	s.t.Helper()
	n := s.node(id)
	for range 20 {
		reading, readErr := n.Read(s.t.Context(), ReadOptions{Level: Linearizable, Strict: true, Principal: fsm.Root})
		if readErr == nil {
			reading.Close()
		}
		for what, err := range map[string]error{"a write": s.writeAlone(id), "a read": readErr, "the health check": n.Ready()} {
			for _, text := range append(commands, "has lost its data folder") {
				if kindOf(err) != nodeerr.Joining || !strings.Contains(err.Error(), text) {
					s.t.Fatalf("%s at %s gave %v, want a refusal with %q", what, id, err, text)
				}
			}
		}
		time.Sleep(pingEvery / 2)
	}
	s.wantDiagnosis(id, id+" has lost its data folder")
}

// awaitCall waits until the running members have called the address of each member.
func awaitCall() { time.Sleep(2 * pingEvery) }

func TestWipedMemberYieldsUntilItJoins(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.mustAddEntries("n3", 1)
		s.wipe("n3")
		time.Sleep(2 * downAfter)
		s.startAlone("n3")
		awaitCall()
		s.wantYieldsForLostFolder("n3", "'todod token --replace n3'", "'todod join TOKEN' on n3")

		s.wantNoError(s.node("n3").JoinGroup(t.Context(), s.replacementToken("n1", "n3")))
		s.awaitVoter("n3")
		s.awaitReady("n3")
		s.wantKeepsWriting("n3")
	})
}

func TestWipedMemberKeepsYieldingWhenItsClusterFallsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(3)
		s.wipe("n3")
		s.startAlone("n3")
		time.Sleep(2 * lastingCalls)
		s.crash("n1")
		s.crash("n2")
		time.Sleep(2 * newClusterAge)
		s.wantYieldsForLostFolder("n3")
	})
}

// startWipedWithoutCluster leaves n3 running on an empty folder, while the other members are down.
func startWipedWithoutCluster(t *testing.T) *sim {
	s := newSim(t)
	s.startCluster(3)
	s.mustAddEntries("n1", 1)
	s.awaitEqualReplicas()
	s.crash("n1")
	s.crash("n2")
	s.wipe("n3")
	s.startAlone("n3")
	return s
}

func (s *sim) startOthersOfWiped() {
	s.mustStart("n1", nil)
	s.mustStart("n2", nil)
	awaitCall()
}

// Nothing tells the node of its cluster at first. Its writes keep it from a plain join, so it names other steps.
func TestWipedMemberWithWritesYieldsWhenItsClusterReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWipedWithoutCluster(t)
		s.wantWorksAlone("n3")
		s.startOthersOfWiped()
		s.wantYieldsForLostFolder("n3", "'todod backup FILE'", "'todod token --replace n3'", "'todod reset --join TOKEN'")

		if len(s.backup("n3")) == 0 {
			t.Error("the node that yields gave an empty backup")
		}
		token := s.replacementToken("n1", "n3")
		s.crash("n3")
		s.resetToJoin("n3", token)
		s.mustStart("n3", nil)
		s.awaitVoter("n3")
		s.checkAckedWrites()
	})
}

func TestEmptyWipedMemberYieldsAtAnyAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startWipedWithoutCluster(t)
		time.Sleep(2 * newClusterAge)
		s.startOthersOfWiped()
		s.wantYieldsForLostFolder("n3", "'todod join TOKEN'")
	})
}

// The caller proves nothing, so it must not stop a node that has been in use.
func TestNodeWithOwnDataIgnoresCallsForItsID(t *testing.T) {
	for name, age := range map[string]func(s *sim){
		"restarted":           func(s *sim) { s.crash("n3"); s.startAlone("n3") },
		"older than a minute": func(*sim) { time.Sleep(newClusterAge) },
		"restored": func(s *sim) {
			_, err := s.restore("n3", s.backup("n3"))
			s.wantNoError(err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := startWipedWithoutCluster(t)
				s.wantNoError(s.writeAlone("n3"))
				age(s)
				s.startOthersOfWiped()
				s.wantWorksAlone("n3")
				s.wantDiagnosis("n3", "n3 has become a second cluster")
				if err := s.node("n3").CheckSecondCluster(); kindOf(err) != nodeerr.Joining {
					t.Errorf("the health check gave %v, want a refusal", err)
				}
				s.wantNoError(s.node("n3").Ready()) // scheduled backups need it

				s.retryAtLeader("remove n3", func(n *Node) error { return n.RemoveMember(t.Context(), "n3") })
				time.Sleep(2 * lastingCalls)
				s.wantNoError(s.node("n3").CheckSecondCluster())
			})
		})
	}
}

func TestNodeThatWasEmptiedOnPurposeNamesItsWayOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(3)
		s.wipe("n3")
		s.startAlone("n3")
		awaitCall()
		s.wantYieldsForLostFolder("n3", "'todod remove n3'", "restart n3")

		s.retryAtLeader("remove n3", func(n *Node) error { return n.RemoveMember(t.Context(), "n3") })
		time.Sleep(lastingCalls)
		s.crash("n3")
		s.startAlone("n3")
		s.wantWorksAlone("n3")
		if problems := s.node("n3").Diagnose().Problems; len(problems) > 0 {
			t.Errorf("n3 reports %+v, want nothing", problems)
		}
	})
}

// The last calls for a removed member may still reach the new node.
func TestRemovedMemberWorksAloneOnAnEmptyFolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(3)
		s.wipe("n3")
		s.startAlone("n3")
		s.await("a call", func() bool { return s.node("n3").CheckYielding() != nil })
		s.wantNoError(s.node("n1").RemoveMember(t.Context(), "n3"))
		time.Sleep(lastingCalls + 2*pingEvery)
		s.wantWorksAlone("n3")
	})
}

func TestOtherIDAtAMembersAddressWorksAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(3)
		s.crash("n3")
		s.moveToHosts(map[string]string{"other": "n3"})
		s.startAlone("other")
		awaitCall()
		s.wantWorksAlone("other")
	})
}

func TestSameIDAtAnotherAddressWorksAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(3)
		s.crash("n3")
		unrelated := s.startCopy("n3", t.TempDir())
		time.Sleep(2 * lastingCalls)
		_, err := unrelated.Write(t.Context(), addCommand("own", "alone"), WriteOptions{Principal: fsm.Root})
		s.wantNoError(err)
	})
}

// The members call a new node by its ID as soon as they have admitted it.
func TestNewNodeDoesNotYieldAfterItsJoin(t *testing.T) {
	withCluster(t, 2, func(t *testing.T, s *sim) {
		s.joinByToken("n3", asVoter)
		s.wantKeepsWriting("n3")
	})
}
