package server

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
	"todod/server/nodeerr"
	"todod/server/raft/consensus"
)

// tooOld is the cluster version of a program that cannot run beside this one.
const tooOld = fsm.MinVersion - 1

// wantWaiting checks that a node refuses reads with 503, and that its readiness and its status name the next step.
func wantWaiting(t *testing.T, n *Node, step string) {
	t.Helper()
	_, readErr := n.Read(context.Background(), ReadOptions{Level: Stale, Principal: fsm.Root})
	for what, err := range map[string]error{"a read": readErr, "CheckData": n.CheckData(), "Ready": n.Ready()} {
		if kindOf(err) != nodeerr.Joining || !strings.Contains(fmt.Sprint(err), step) {
			t.Errorf("%s at %s gave %v, want a refusal for now that says %q", what, n.id, err, step)
		}
	}
	namesStep := func(p Problem) bool { return p.Kind == "awaits_upgrade" && strings.Contains(p.Detail, step) }
	if problems := n.Diagnose().Problems; !slices.ContainsFunc(problems, namesStep) {
		t.Errorf("%s has the problems %+v, want one that says %q", n.id, problems, step)
	}
}

// The first upgraded node waits, while the others serve. With the second, the new majority raises the version, and the
// last old program stops.
func TestUpgradeFromBelowMinVersion(t *testing.T) {
	withProgramsOf(t, tooOld, func(v *versionSim) {
		var warnings lockedBuffer
		v.log = slog.New(slog.NewTextHandler(&warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
		v.wantAddsSucceed("n1", "n2", "n3")

		v.restartWithVersion("n1", fsm.MinVersion)
		v.awaitWrite("n2")
		v.await("the advice in the log", func() bool { return strings.Contains(warnings.String(), "upgrade the next node") })
		wantWaiting(v.t, v.node("n1"), "upgrade the next node")

		// The first node can still go back.
		v.restartWithVersion("n1", tooOld)
		v.awaitWrite("n1")
		v.restartWithVersion("n1", fsm.MinVersion)
		v.awaitWrite("n3")

		v.restartWithVersion("n2", fsm.MinVersion)
		v.await("n1 and n2 to serve", func() bool { return v.node("n1").Ready() == nil && v.node("n2").Ready() == nil })
		v.await("n3 to stop", func() bool { return v.node("n3").Err() != nil })
		wantExit(v.t, v.node("n3").Err(), nodeerr.ExitFolderRefused, "run a newer todod")

		v.restartWithVersion("n3", fsm.MinVersion)
		v.awaitVersion(fsm.MinVersion)
		v.checkAckedWrites()
	})
}

// A sole voter serves as soon as it has started, also if its last writes were only in its log.
func TestSoleVoterRaisesToMinVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVersionSim(t)
		v.mustStart("n1", func(c *Config) { c.otherMaxVersion = 1 })
		v.awaitWrite("n1")
		v.crash("n1")

		_, err := v.start("n1", func(c *Config) { c.HoldVersion = true })
		wantExit(t, err, nodeerr.ExitFolderRefused, "the cluster is still at version 1, which this todod cannot hold")

		v.mustStart("n1", nil)
		if err := v.node("n1").CheckData(); err != nil {
			t.Errorf("the node does not serve after its start: %v", err)
		}
		v.checkAckedWrites()
	})
}

// A node whose cluster is below the lowest version cannot hold it. The old program still opens the folder.
func TestHoldBelowMinVersionIsRefused(t *testing.T) {
	withProgramsOf(t, tooOld, func(v *versionSim) {
		v.wantAddsSucceed("n1")
		v.crash("n3")
		_, err := v.start("n3", func(c *Config) { c.HoldVersion = true })
		wantExit(v.t, err, nodeerr.ExitFolderRefused, "finish that upgrade first")

		if err := v.startWithVersion("n3", tooOld); err != nil {
			v.t.Fatal(err)
		}
		v.checkAckedWrites()
	})
}

// The other nodes support the lowest version, but hold the one before it. The upgraded node names them.
func TestWaitingNodeNamesHolders(t *testing.T) {
	withProgramsOf(t, tooOld, func(v *versionSim) {
		v.crash("n2")
		v.mustStart("n2", func(c *Config) {
			c.HoldVersion = true
			c.engine = func(engine *consensus.Config) { engine.MinVersion = tooOld } // as the previous release
		})
		v.crash("n1")
		v.mustStart("n1", func(c *Config) {
			c.engine = func(engine *consensus.Config) { engine.MinVersion = tooOld }
		})
		v.awaitWrite("n1")
		v.makeLeader("n2")

		v.restartWithVersion("n3", fsm.MinVersion)
		const step = "finish that upgrade first, by restarting n2 without --hold-version"
		v.await("n3 to hear of the hold", func() bool { return strings.Contains(fmt.Sprint(v.node("n3").Ready()), step) })
		wantWaiting(v.t, v.node("n3"), step)
	})
}

// holdNext makes a node run the next release with --hold-version.
func holdNext(c *Config) { c.otherMaxVersion, c.HoldVersion = nextVersion, true }

// A replica that is rebuilt from the log begins at version 1. That is no reason to refuse the hold, or to end it.
func TestHoldWhileReplicaIsRebuilt(t *testing.T) {
	withVersions(t, func(v *versionSim) {
		v.wantAddsSucceed("n1", "n2", "n3")
		v.awaitEqualReplicas()
		v.crash("n3")
		if err := os.Remove(v.replicaPath("n3")); err != nil {
			v.t.Fatal(err)
		}

		v.isolate("n3")
		v.mustStart("n3", holdNext)
		if err := v.node("n3").Ready(); err == nil || strings.Contains(err.Error(), "upgrade") {
			v.t.Errorf("the node that rebuilds its replica says %v, want a refusal that advises no upgrade", err)
		}
		v.net.heal()
		v.restartWithVersion("n1", nextVersion)
		v.restartWithVersion("n2", nextVersion)
		v.wantVersionStays(fsm.MinVersion, "n3 holds the version")

		v.restartWithVersion("n3", fsm.MinVersion)
		v.checkAckedWrites()
	})
}

// A new member restarts with --hold-version before it has received the data.
func TestHoldWhileReplicaIsReceived(t *testing.T) {
	withVersions(t, func(v *versionSim) {
		v.wantAddsSucceed("n1")
		v.joinUntil("n4", v.joinToken("n1"), "join: member")
		v.crash("n4")
		v.net.acceptDials()

		v.mustStart("n4", holdNext)
		v.awaitVoter("n4")
		v.restartWithVersion("n4", fsm.MinVersion)
		v.checkAckedWrites()
	})
}

// A new cluster with --hold-version begins at the lowest version at which it serves.
func TestNewClusterHoldsMinVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVersionSim(t)
		for range 2 {
			v.mustStart("n1", holdNext)
			v.awaitWrite("n1")
			v.wantVersionStays(fsm.MinVersion, "its only node holds the version")
			v.crash("n1")
		}
	})
}

// A join to an old cluster is refused, at the start and at a running node. Neither side changes.
func TestJoinBelowMinVersionIsRefused(t *testing.T) {
	withProgramsOf(t, tooOld, func(v *versionSim) {
		const step = "upgrade its nodes first"
		v.mustStart("n4", func(c *Config) { c.Join = []string{"n1:80"} })
		v.await("n4 to stop", func() bool { return v.node("n4").Err() != nil })
		wantExit(v.t, v.node("n4").Err(), nodeerr.ExitFolderRefused, step)

		v.restartWithVersion("n3", fsm.MinVersion) // it waits for the others
		v.awaitWrite("n1")
		alone := v.startAlone("n5")
		before := alone.identity()
		for _, target := range []string{"n1:80", "n3:80", v.joinToken("n1")} {
			if err := alone.JoinGroup(context.Background(), target); !strings.Contains(fmt.Sprint(err), step) {
				v.t.Errorf("the join at %.10s gave %v, want %q", target, err, step)
			}
		}

		if after := alone.identity(); after != before {
			v.t.Errorf("the refused node changed from %+v to %+v", before, after)
		}
		if members := v.leader().group().MemberIDs(); len(members) != 3 {
			v.t.Errorf("the old cluster has the members %v, want three", members)
		}
	})
}

// No cluster is created with an older program, whichever node would create it. Once that is upgraded, it is.
func TestNoClusterWithOlderPrograms(t *testing.T) {
	for _, old := range []string{"n1", "n3"} {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t)
			var warnings lockedBuffer
			s.log = slog.New(slog.NewTextHandler(&warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
			s.set = func(c *Config) { c.BootstrapExpect, c.Join = 3, []string{"n1:80", "n2:80", "n3:80"} }
			for _, id := range []string{"n1", "n2", "n3"} {
				s.mustStart(id, func(c *Config) {
					if id == old {
						c.otherMaxVersion = tooOld
					}
				})
			}

			time.Sleep(3 * explainAfter)
			for _, id := range s.running() {
				if state := s.node(id).Cluster().State; state != StateEmpty {
					t.Errorf("beside the old %s, %s is in the state %s, want it empty", old, id, state)
				}
			}
			if log := warnings.String(); !strings.Contains(log, "upgrade it first") {
				t.Errorf("the logs advise no upgrade:\n%s", log)
			}

			s.crash(old)
			s.mustStart(old, nil)
			s.awaitVoters(3)
		})
	}
}
