package server

import (
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/server/nodeerr"
	"todod/server/offline"
)

// crashedCluster creates a cluster of three whose leader crashed last, with writes in progress. Only the leader has
// these entries, and nobody acknowledged them.
func crashedCluster(t *testing.T) (s *sim, best string) {
	s = newSim(t)
	s.startCluster(3)
	for _, id := range s.ids {
		s.mustAddEntries(id, 20)
	}
	s.awaitEqualReplicas()
	best = s.resolve("leader")
	st := &story{sim: s, aliases: map[string]string{}}
	for _, id := range s.allBut(best) {
		s.crash(id)
	}
	st.tryMany(best, "ann", 50)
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

// withRecoveredCopy runs a test on two machines. The voter n1 is off, and the non-voter n2 was recovered.
func withRecoveredCopy(t *testing.T, test func(*alertSim)) {
	withAlerts(t, 1, func(c *Config) { c.RemoveDeadAfter = minRemoveDeadAfter }, func(s *alertSim) {
		s.mustAddEntries("n1", 3)
		s.mustStart("n2", nil)
		s.await("n2 to lead", func() bool { return s.groupOf("n2").Leadership() != nil })
		if err := s.node("n2").joinGroup(s.t.Context(), "n1:80", asNonVoter); err != nil {
			s.t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		s.crash("n1")
		s.crash("n2")
		s.recoverAs("n2", "n2")
		test(s)
	})
}

// wantYields checks that a node refuses a write, is not ready, and gives up the cluster's address.
func (s *sim) wantYields(id, to string) {
	s.t.Helper()
	n := s.node(id)
	_, err := n.Write(s.t.Context(), addCommand("old", "x"), WriteOptions{})
	if err == nil || nodeerr.As(err).Outcome != nodeerr.NotApplied || !strings.Contains(err.Error(), "recover --join") || !strings.Contains(err.Error(), "todod remove "+to) {
		s.t.Errorf("a write at %s: %v", id, err)
	}
	if n.Ready() == nil || n.ShouldServe(s.t.Context(), "") == nil {
		s.t.Errorf("%s still invites clients", id)
	}
	s.wantDiagnosis(id, to+" was recovered as a new cluster")
	if _, err := n.Read(s.t.Context(), ReadOptions{Level: Linearizable, Strict: true}); err == nil || !strings.Contains(err.Error(), "ask "+to) {
		s.t.Errorf("a strict read at %s: %v", id, err)
	}
	for _, opt := range []ReadOptions{{Level: Linearizable}, {Level: Auto, Strict: true}, {Level: Stale, Strict: true}} {
		r, err := n.Read(s.t.Context(), opt)
		if err != nil || r.Level != Stale {
			s.t.Fatalf("a read at %s with %+v: %+v, %v", id, opt, r, err)
		}
		r.Close()
	}
	if _, err := s.restore(id, s.backup(id)); err == nil || nodeerr.As(err).Outcome != nodeerr.NotApplied || !strings.Contains(err.Error(), "recover --join") {
		s.t.Errorf("a restore at %s: %v", id, err)
	}
}

// wantYieldsAsOldCopy checks that a node refuses writes and strict reads, invites no clients, and says why.
func (s *sim) wantYieldsAsOldCopy(id string) {
	s.t.Helper()
	n, ctx := s.node(id), s.t.Context()
	_, writeErr := n.Write(ctx, addCommand("bob", "refused"), WriteOptions{Principal: fsm.Root})
	reading, readErr := n.Read(ctx, ReadOptions{Level: Linearizable, Strict: true, Principal: fsm.Root})
	if readErr == nil {
		reading.Close()
	}

	for what, err := range map[string]error{"a write": writeErr, "a read": readErr, "the health check": n.ShouldServe(ctx, "")} {
		if err == nil || !strings.Contains(err.Error(), "runs on an old copy") {
			s.t.Fatalf("%s at %s gave %v, want a refusal as an old copy", what, id, err)
		}
	}
	s.wantDiagnosis(id, id+" runs on an old copy")
}
