package server

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"todod/deploy/need"
	"todod/fsm/todo"
)

// Batches whose answers together exceed the frame size between peers are answered, and the stream to the leader stays open.
func TestLargeForwardRepliesKeepStreamOpen_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	const entries, batches = 200, 42 // 0.8 MB each, within the bounds of a command
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(3)
		leader, follower := s.resolve("leader"), s.followers()[0]
		write := func(at string, ops []todo.Op) {
			res, err := s.node(at).Write(context.Background(), todo.Command{Ops: ops, Batch: true}, WriteOptions{})
			if err != nil || res.Code != todo.OK || len(res.Items) != len(ops) {
				t.Errorf("code %d, %d results of %d, %v", res.Code, len(res.Items), len(ops), err)
			}
		}

		// Add entries with the longest title.
		title := strings.Repeat("\U0001F600", todo.MaxTitle) // 4 bytes per character, the maximum
		var adds []todo.Op
		for range entries {
			adds = append(adds, todo.Op{Kind: todo.Add, List: "long", Fields: todo.Fields{Title: title}})
		}
		write(leader, adds)

		// The follower forwards many small batches at once. Each answer holds all the long entries.
		done := todo.Fields{Done: true, Set: todo.FieldDone}
		var all sync.WaitGroup
		for range batches {
			all.Go(func() {
				var ops []todo.Op
				for i := range entries {
					ops = append(ops, todo.Op{Kind: todo.Patch, List: "long", ID: uint64(i + 1), Fields: done})
				}
				write(follower, ops)
			})
		}
		all.Wait()
		s.awaitEqualReplicas()
	})
}
