package server

import (
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"todod/server/nodeerr"
)

// A sole node needs no other to confirm a read. If its own state machine is late, as on a slow disk, the refusal says so.
func TestSoleNodeSaysWhatAReadWaitedFor(t *testing.T) {
	for want, started := range map[string]bool{
		"this node did not finish starting in time: try again":         false,
		"this node did not apply the latest writes in time: try again": true,
	} {
		synctest.Test(t, func(t *testing.T) {
			// The state machine hangs either from the start, or after one write.
			s, machine := newSim(t), &pausingMachine{resume: make(chan struct{})}
			machine.paused.Store(!started)
			s.mustStart("n1", func(c *Config) {
				c.machine = func(inner raft.BatchingFSM) raft.BatchingFSM {
					machine.BatchingFSM = inner
					return machine
				}
			})
			if started {
				s.mustAddEntries("n1", 1)
				machine.paused.Store(true)
				go func() { _, _ = s.add("n1", "bob", WriteOptions{}) }() // it is committed, and waits to be applied
			}
			synctest.Wait()

			_, err := s.titles("n1", Linearizable)
			close(machine.resume)
			if err == nil {
				t.Fatal("the read was answered")
			}
			if e := nodeerr.As(err); e.Kind != nodeerr.NoLeader || e.Leader != "n1" || e.Detail != want {
				t.Errorf("got %+v, want %q", *e, want)
			}

			if _, err := s.titles("n1", Linearizable); err != nil {
				t.Errorf("after the delay: %v", err)
			}
		})
	}
}
