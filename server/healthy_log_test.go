package server

import (
	"log/slog"
	"testing"
	"testing/synctest"
)

// Nodes that start, serve and stop normally log no warnings and no errors.
func TestHealthyNodesLogNoWarnings(t *testing.T) {
	for _, size := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			var out lockedBuffer
			s := newSim(t)
			s.set = func(c *Config) {
				warnings := slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelWarn})
				c.Logger = slog.New(warnings).With("node", c.ID)
			}
			s.startCluster(size)
			for _, id := range s.ids {
				s.mustAddEntries(id, 1)
			}
			s.awaitEqualReplicas()

			for _, id := range s.ids { // as SIGTERM does, one after the other
				n := s.node(id)
				n.HandOver(t.Context())
				if err := n.Close(); err != nil {
					t.Error(err)
				}
			}
			if out.Len() > 0 {
				t.Errorf("%d nodes logged:\n%s", size, &out.Buffer)
			}
		})
	}
}
