package server

import (
	"slices"
	"testing"

	"todod/server/datadir"
	"todod/server/raft/joining/jointoken"
)

// resetToJoin does what 'todod reset --join' does to a stopped node.
func (s *sim) resetToJoin(id, token string) {
	s.t.Helper()
	folder, err := datadir.OpenToRejoin(s.dataDir(id), id)
	if err != nil {
		s.t.Fatal(err)
	}
	defer folder.Close()
	const nonVoter = false
	if _, err := folder.Rejoin(token, nonVoter, nil); err != nil {
		s.t.Fatal(err)
	}
}

// A node is started with a mistyped --join, and then with the right one. It keeps the first address too.
func TestCorrectedJoinAddressIsAsked(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, s *sim) {
		startWith := func(addr string) {
			s.mustStart("n2", func(c *Config) { c.Join = []string{addr} })
			s.await("n2 to store "+addr, func() bool { return slices.Contains(s.node("n2").folder.JoinTargets(), addr) })
		}
		startWith("n8:80")
		s.crash("n2")
		startWith("n9:80")
		if got := s.node("n2").folder.JoinTargets(); !slices.Equal(got, []string{"n9:80", "n8:80"}) {
			t.Errorf("n2 asks %q, want the new address and then the stored one", got)
		}

		s.crash("n2")
		s.mustStart("n2", func(c *Config) { c.Join = []string{"n1:80"} })
		s.awaitReady("n2")
		s.awaitVoters(2)
	})
}

// After a reset, --join names another cluster, which would admit the node. The node asks only with its token, also
// after that was refused.
func TestResetNodeIgnoresJoinAddresses(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.startAlone("n4")
		restart := func() {
			s.mustStart("n3", func(c *Config) { c.Join = []string{"n4:80"} })
		}

		s.crash("n3")
		unknown := jointoken.New([]string{"n1:70"}).String()
		s.resetToJoin("n3", unknown)
		for range 2 {
			restart()
			refused := s.node("n3")
			s.await("the refusal", func() bool { return refused.Err() != nil })
			if got := refused.folder.JoinTargets(); !slices.Equal(got, []string{unknown}) {
				t.Fatalf("n3 has asked %d targets, want only its token", len(got))
			}
			s.crash("n3")
		}

		s.resetToJoin("n3", s.replacementToken("n1", "n3"))
		restart()
		s.awaitReady("n3")
		if s.node("n3").ClusterID() != s.node("n1").ClusterID() {
			t.Error("n3 has joined the cluster of --join, want that of its token")
		}
	})
}
