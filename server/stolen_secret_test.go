package server

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/server/datadir/offline"
	"todod/server/raft/joining/jointoken"
)

// All nodes share a secret for joining, which the removal of a stolen node revokes. Neither the restore of an older
// backup nor a recovery makes it valid again, although the remaining node is still configured with it.
func TestRevokedSecretStaysRevoked(t *testing.T) {
	for name, afterRemoval := range map[string]func(s *sim, backup []byte){
		"a restore": func(s *sim, backup []byte) {
			if _, err := s.restore("n1", backup); err != nil {
				s.t.Fatal(err)
			}
		},
		"a recovery": func(s *sim, _ []byte) {
			s.crash("n1")
			s.crash("n2")
			if _, err := new(offline.Recovery).Do(s.dataDir("n1"), "n1", nil); err != nil {
				s.t.Fatal(err)
			}
			s.mustStart("n1", withSecret)
			s.await("the recovered node", func() bool { return s.node("n1").Ready() == nil })
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t)
				joins := func(c *Config) {
					withSecret(c)
					c.Join = []string{"n1:80"}
				}
				s.mustStart("n1", withSecret)
				s.mustStart("n2", joins)
				s.mustStart("n3", joins)
				s.awaitVoters(3)
				s.addRoundRobin(3)
				backup := s.backup("n1")

				// n3 is stolen.
				s.crash("n3")
				if err := s.node("n1").RemoveStolen(t.Context(), "n3", ""); err != nil {
					t.Fatal(err)
				}
				afterRemoval(s, backup)

				// The thief tries to join with the secret from its disk.
				thief, err := s.start("thief", joins)
				if err != nil {
					t.Fatal(err)
				}
				s.awaitFolderRefused(thief, 10*time.Second)
				if !strings.Contains(thief.Err().Reason, "secret has ended") {
					t.Errorf("the thief was refused with %v, want it to say that the secret has ended", thief.Err())
				}
			})
		})
	}
}

func withSecret(c *Config) { c.Secret = jointoken.Hash("of all nodes") }
