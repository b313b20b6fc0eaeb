package server

import (
	"os"
	"testing"
	"testing/synctest"

	"todod/fsm/todo"
)

func TestMetricsCountTheData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(1)
		s.await("the newest cluster version", func() bool { return s.metricSum("n1", "todod_group_version") >= 10 })
		for _, list := range []string{"app", "deleted"} {
			s.mustWrite("n1", putCommand(list, "a", 0).Ops[0])
			s.mustWrite("n1", putCommand(list, "b", 0).Ops[0])
		}
		s.mustWrite("n1", todo.Op{Kind: todo.DeleteList, List: "deleted"})
		s.mustWrite("n1", todo.Op{Kind: todo.Add, List: "home", Fields: todo.Fields{Title: "milk"}})

		for name, want := range map[string]float64{"todod_replica_entries": 3, "todod_replica_keys": 2} {
			if got := s.metricSum("n1", name); got != want {
				t.Errorf("%s is %v, want %v", name, got, want)
			}
		}

		size, free := s.metricSum("n1", "todod_replica_bytes"), s.metricSum("n1", "todod_replica_free_bytes")
		file, err := os.Stat(s.replicaPath("n1"))
		if err != nil {
			t.Fatal(err)
		}
		if free >= size || size > float64(file.Size()) { // bolt grows its file in advance
			t.Errorf("the replica has %v bytes, of which %v are free, in a file of %d", size, free, file.Size())
		}
	})
}
