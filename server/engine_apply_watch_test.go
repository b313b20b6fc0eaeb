package server

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// The state machine of n2 hangs. The leader reports n2 as stuck, and n2 is not ready until it applies entries again.
func TestNodeThatAppliesNothingIsNotReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := &versionSim{sim: newSim(t)}
		machine := &pausingMachine{resume: make(chan struct{})}
		v.mustStart("n1", func(*Config) {})
		v.mustStart("n2", func(c *Config) {
			c.Join = []string{"n1:80"}
			c.machine = func(inner raft.BatchingFSM) raft.BatchingFSM {
				machine.BatchingFSM = inner
				return machine
			}
		})
		v.await("n2 is ready", func() bool { return v.node("n2").Ready() == nil })
		n2StuckFor := func() time.Duration { return v.node("n1").Cluster().Members[1].Stuck }

		machine.paused.Store(true)
		v.wantAddsSucceed("n1")
		v.await("n1 reports that n2 is stuck", func() bool { return n2StuckFor() >= 5*time.Second })
		if err := v.node("n2").Ready(); err == nil || !strings.Contains(err.Error(), "applying the same log entries") {
			t.Errorf("Ready of the stuck node gave %v, want an error about applying", err)
		}
		if err := v.node("n1").Ready(); err != nil {
			t.Errorf("Ready of the other node gave %v, want nil", err)
		}

		close(machine.resume)
		v.await("n2 is ready again", func() bool { return v.node("n2").Ready() == nil && n2StuckFor() == 0 })
	})
}
