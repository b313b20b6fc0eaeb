package server

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/server/jointoken"
	"todod/server/offline"
)

// The stolen disk has the file with the secret, and so does the node that stays.
func TestRevokedSecretStaysRevoked(t *testing.T) {
	for name, then := range map[string]func(s *sim, backup []byte){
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
				s, joins := newSim(t), func(c *Config) { withSecret(c); c.Join = []string{"n1:80"} }
				s.mustStart("n1", withSecret)
				s.mustStart("n2", joins)
				s.mustStart("n3", joins)
				s.awaitVoters(3)
				s.addRoundRobin(3)
				backup := s.backup("n1")
				s.crash("n3")
				if err := s.node("n1").RemoveStolen(t.Context(), "n3", ""); err != nil {
					t.Fatal(err)
				}
				then(s, backup)
				thief, err := s.start("thief", joins)
				if err != nil {
					t.Fatal(err)
				}
				s.awaitFolderRefused(thief, 10*time.Second)
				if !strings.Contains(thief.Err().Reason, "secret has ended") {
					t.Errorf("refused with %v", thief.Err())
				}
			})
		})
	}
}

func withSecret(c *Config) { c.Secret = jointoken.Hash("of all nodes") }
