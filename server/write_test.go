package server

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOneNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		began := time.Now()
		s.startCluster(1)
		s.mustAddEntries("n1", 10)
		t.Log("up and written after", time.Since(began))
		titles, err := s.titles("n1", Linearizable)
		if err != nil || len(titles) != 10 {
			t.Fatalf("the node has the titles %v, %v, want 10", titles, err)
		}
		s.checkAckedWrites()
	})
}

// Each of three nodes accepts writes, and reads all earlier ones. No acknowledged write is lost when a node crashes.
func TestThreeNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		began := time.Now()
		s.startCluster(3)
		t.Log("three vote after", time.Since(began))

		for _, id := range s.ids {
			s.mustAddEntries(id, 10)
			titles, err := s.titles(id, Linearizable)
			if err != nil || len(titles) != len(s.acked) {
				t.Fatalf("the titles are %v, %v, want the %d that were acknowledged", titles, err, len(s.acked))
			}
		}

		// The other two go on without n1, which catches up after its restart.
		s.crash("n1")
		began = time.Now()
		s.mustAddEntries("n2", 1)
		t.Log("written after a crash in", time.Since(began))
		s.mustStart("n1", nil)
		s.checkAckedWrites()
	})
}
