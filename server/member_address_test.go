package server

import (
	"slices"
	"testing"
	"time"
)

// Members restart at new addresses. A member that reaches one peer finds the rest. They elect a leader within 10 seconds, and the
// log gets their new addresses.
func TestMembersChangeAddresses(t *testing.T) {
	for name, c := range map[string]struct {
		to    map[string]string // the new hosts
		join  []string
		names bool // advertise the same names, which resolve to a dead host and to the new one
	}{
		"one":                                 {to: map[string]string{"n2": "x2"}},
		"two exchange their addresses":        {to: map[string]string{"n2": "n3", "n3": "n2"}},
		"a majority":                          {to: map[string]string{"n2": "x2", "n3": "x3"}},
		"all, to each other's addresses":      {to: map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}},
		"all, and --join names one of them":   {to: map[string]string{"n1": "x1", "n2": "x2", "n3": "x3"}, join: []string{"x2:80"}},
		"all, but their names lead to them":   {to: map[string]string{"n1": "x1", "n2": "x2", "n3": "x3"}, names: true},
		"all, to a mix of old and new places": {to: map[string]string{"n1": "n3", "n2": "x2", "n3": "x3"}, join: []string{"n3:80"}},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, 3, func(t *testing.T, s *sim) {
				s.mustAdd("n1", 3)
				for id := range c.to {
					s.crash(id)
				}
				s.move(c.to)
				if c.names {
					for id, host := range c.to {
						s.net.names[id+":70"] = []string{"gone:70", host + ":70"}
					}
					s.net.reroute("gone:70", "")
				}
				for id := range c.to {
					if _, err := s.start(id, func(cfg *Config) {
						cfg.Join, cfg.BootstrapExpect = c.join, 3 // the flag with which they began
						if c.names {
							cfg.AdvertiseRaft = id + ":70"
						}
					}); err != nil {
						t.Fatal(err)
					}
				}
				began := time.Now()
				s.await("a leader that reaches all and has logged their addresses", func() bool {
					l := s.leader()
					return l != nil && !slices.ContainsFunc(l.Cluster().Members, func(m Member) bool {
						logged, _, err := l.group().replica.Member(m.ID)
						return err != nil || logged.Raft != s.node(m.ID).advertise || !*m.Alive
					})
				})
				if took := time.Since(began); took > 10*time.Second {
					t.Errorf("it took %s", took)
				}
				for _, id := range s.ids {
					s.mustAdd(id, 1)
				}
				s.check()
			})
		})
	}
}

// All nodes but one have new addresses. They find each other through the node that did not move.
func TestMembersLearnAddressesFromPeers(t *testing.T) {
	withCluster(t, 5, func(t *testing.T, s *sim) {
		for _, id := range s.ids {
			s.crash(id)
		}
		s.move(map[string]string{"n2": "x2", "n3": "x3", "n4": "x4", "n5": "x5"})
		for _, id := range s.ids {
			s.mustStart(id, nil)
		}
		s.await("each to reach all others", func() bool {
			return !slices.ContainsFunc(s.ids, func(id string) bool {
				return slices.ContainsFunc(s.others(id), func(other string) bool {
					return !s.groupOf(id).Alive(other)
				})
			})
		})
		s.mustAdd("n5", 1)
		s.check()
	})
}
