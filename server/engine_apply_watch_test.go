package server

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestNodeThatAppliesNothingIsNotReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v, m := &versionSim{sim: newSim(t)}, &pausingMachine{resume: make(chan struct{})}
		v.mustStart("n1", func(*Config) {})
		v.mustStart("n2", func(c *Config) {
			c.Join = []string{"n1:80"}
			c.machine = func(inner raft.BatchingFSM) raft.BatchingFSM { m.BatchingFSM = inner; return m }
		})
		v.await("n2 is ready", func() bool { return v.node("n2").Ready() == nil })
		m.paused.Store(true)
		v.wantAddsSucceed("n1")
		v.await("n1 reports that n2 is stuck", func() bool { return v.node("n1").Cluster().Members[1].Stuck >= 5*time.Second })
		if err := v.node("n2").Ready(); err == nil || !strings.Contains(err.Error(), "applying the same log entries") {
			t.Errorf("the stuck node: %v", err)
		}
		if err := v.node("n1").Ready(); err != nil {
			t.Errorf("the other node: %v", err)
		}
		close(m.resume)
		v.await("n2 is ready again", func() bool { return v.node("n2").Ready() == nil && v.node("n1").Cluster().Members[1].Stuck == 0 })
	})
}
