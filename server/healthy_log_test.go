package server

import (
	"bytes"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
)

// lockedBuffer is a buffer for the logs of several nodes.
type lockedBuffer struct {
	mu sync.Mutex
	bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.Buffer.Write(p)
}

// Nodes that start, serve and stop normally log no warnings and no errors.
func TestHealthyNodesLogNoWarnings(t *testing.T) {
	for _, size := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			var out lockedBuffer
			s := newSim(t)
			s.set = func(c *Config) {
				c.Logger = slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelWarn})).With("node", c.ID)
			}
			s.startCluster(size)
			for _, id := range s.ids {
				s.mustAdd(id, 1)
			}
			s.settle()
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
