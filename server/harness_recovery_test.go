package server

import (
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/server/datadir/offline"
	"todod/server/nodeerr"
)

// crashedCluster returns a cluster of three in which all nodes have crashed, for tests of recovery. All have 60
// acknowledged writes. The leader crashed last, and its log alone has further entries that nobody acknowledged. It is
// returned as best, the node with the newest log.
func crashedCluster(t *testing.T) (s *sim, best string) {
	s = newSim(t)
	s.startCluster(3)
	for _, id := range s.ids {
		s.mustAddEntries(id, 20)
	}
	s.awaitEqualReplicas()

	best = s.resolve("leader")
	st := &story{sim: s, aliases: map[string]string{}} // only for tryMany, which sends many adds at once
	for _, id := range s.allBut(best) {
		s.crash(id)
	}
	st.tryMany(best, "ann", 50) // without a majority, these adds are stored but not committed
	s.crash(best)
	return s, best
}

// recoverAs recovers a copy of a node's folder, and starts it on a host.
func (s *sim) recoverAs(id, host string) {
	s.t.Helper()
	if host != id {
		copyTree(s.t, s.dataDir(host), s.dataDir(id))
	}
	if _, err := new(offline.Recovery).Do(s.dataDir(host), id, nil); err != nil {
		s.t.Fatal(err)
	}
	s.mustStart(host, func(c *Config) { c.ID = id })
	s.await("the recovered node", func() bool { return s.node(host).Ready() == nil })
}

// withRecoveredCopy runs a test after the loss of a cluster's only voter, n1. Its non-voter n2 was recovered, and now
// runs as a new cluster with the same data. n1 is off, and the test may bring it back. Alerts are recorded.
func withRecoveredCopy(t *testing.T, test func(*alertSim)) {
	withAlerts(t, 1, func(c *Config) { c.RemoveDeadAfter = minRemoveDeadAfter }, func(s *alertSim) {
		s.mustAddEntries("n1", 3)

		// n2 starts as a cluster of one, and then joins n1 as a non-voter.
		s.mustStart("n2", nil)
		s.await("n2 to lead", func() bool { return s.groupOf("n2").Leadership() != nil })
		if err := s.node("n2").joinGroup(s.t.Context(), "n1:80", asNonVoter); err != nil {
			s.t.Fatal(err)
		}
		time.Sleep(2 * time.Second) // n2 copies the data

		s.crash("n1")
		s.crash("n2")
		s.recoverAs("n2", "n2") // under its own ID, on its own host
		test(s)
	})
}

// wantYields checks that a node of an old cluster has given way to its successor, a former member that was recovered as
// a new cluster. The node must refuse writes and restores with advice for the operator, fail its health checks, name
// the successor in its diagnosis, and serve only stale reads.
func (s *sim) wantYields(id, successor string) {
	s.t.Helper()
	n := s.node(id)
	advisesRejoin := func(err error) bool {
		return err != nil && nodeerr.As(err).Outcome == nodeerr.NotApplied &&
			strings.Contains(err.Error(), "recover --join")
	}

	_, err := n.Write(s.t.Context(), addCommand("old", "x"), WriteOptions{})
	if !advisesRejoin(err) || !strings.Contains(err.Error(), "todod remove "+successor) {
		s.t.Errorf("a write at %s gave %v, want the advice to rejoin or to remove %s", id, err, successor)
	}
	const noSharedAddress = "" // the health check as a proxy makes it
	if n.Ready() == nil || n.ShouldServe(s.t.Context(), noSharedAddress) == nil {
		s.t.Errorf("%s still invites clients", id)
	}
	s.wantDiagnosis(id, successor+" was recovered as a new cluster")

	// A read that insists on being linearizable is refused. The others fall back to stale data.
	_, err = n.Read(s.t.Context(), ReadOptions{Level: Linearizable, Strict: true})
	if err == nil || !strings.Contains(err.Error(), "ask "+successor) {
		s.t.Errorf("a strict read at %s gave %v, want the advice to ask %s", id, err, successor)
	}
	for _, opt := range []ReadOptions{{Level: Linearizable}, {Level: Auto, Strict: true}, {Level: Stale, Strict: true}} {
		r, err := n.Read(s.t.Context(), opt)
		if err != nil || r.Level != Stale {
			s.t.Fatalf("a read at %s with %+v gave %+v, %v, want a stale read", id, opt, r, err)
		}
		r.Close()
	}

	if _, err := s.restore(id, s.backup(id)); !advisesRejoin(err) {
		s.t.Errorf("a restore at %s gave %v, want the advice to rejoin", id, err)
	}
}

// wantYieldsAsOldCopy checks that a node knows that it runs on an outdated copy of its folder. It must refuse a write, a
// read that insists on being linearizable, and a proxy's health check. Each refusal and its diagnosis must say why.
func (s *sim) wantYieldsAsOldCopy(id string) {
	s.t.Helper()
	n, ctx := s.node(id), s.t.Context()
	_, writeErr := n.Write(ctx, addCommand("bob", "refused"), WriteOptions{Principal: fsm.Root})
	reading, readErr := n.Read(ctx, ReadOptions{Level: Linearizable, Strict: true, Principal: fsm.Root})
	if readErr == nil {
		reading.Close()
	}

	refusals := map[string]error{"a write": writeErr, "a read": readErr, "the health check": n.ShouldServe(ctx, "")}
	for what, err := range refusals {
		if err == nil || !strings.Contains(err.Error(), "runs on an old copy") {
			s.t.Fatalf("%s at %s gave %v, want a refusal as an old copy", what, id, err)
		}
	}
	s.wantDiagnosis(id, id+" runs on an old copy")
}
