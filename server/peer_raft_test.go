package server

import (
	"context"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
)

// The new node reaches the leader's client port, but not its Raft port.
// Its status names the blocked port, and the join completes once the port is open.
func TestJoinThroughHalfOpenFirewallNamesThePort(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, s *sim) {
		var isOpen atomic.Bool
		s.mustStart("n2", func(c *Config) {
			c.Join = []string{"n1:80"}
			c.Lookup = func(ctx context.Context, addr string) ([]string, error) {
				if addr == "n1:70" && !isOpen.Load() {
					return nil, syscall.EHOSTUNREACH
				}
				return s.net.lookup(ctx, addr)
			}
		})
		s.await("the status of n2 to name the port", func() bool {
			d := s.node("n2").Diagnose()
			return d != nil && len(d.Problems) == 1 && strings.Contains(d.Problems[0].Detail, "n1 at n1:70")
		})

		isOpen.Store(true)
		s.awaitVoter("n2")
		if problems := s.node("n2").Diagnose().Problems; len(problems) > 0 {
			t.Errorf("n2 reports %+v with the port open, want no problem", problems)
		}
	})
}
