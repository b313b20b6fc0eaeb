package server

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/fsm/todo"
)

// putLargeValues puts values of size random bytes through a node until ctx ends, and counts those that succeed.
func (s *sim) putLargeValues(ctx context.Context, at, key string, size int, succeeded *atomic.Int64) {
	random := rand.NewChaCha8([32]byte{})
	for ctx.Err() == nil {
		data := make([]byte, size)
		_, _ = random.Read(data) // it never fails
		op := todo.Op{Kind: todo.Patch, List: "large", Key: key, Create: true}
		op.Fields = todo.Fields{Set: todo.FieldTitle | todo.FieldNotes, Title: key}
		op.SetBytes(data)
		res, err := s.node(at).Write(ctx, todo.Command{Ops: []todo.Op{op}}, WriteOptions{})
		if err == nil && res.Code == todo.OK {
			succeeded.Add(1)
		}
	}
}

// Each link carries 10 Mbit/s, so the values of 40 writers need 17 s. Small writes at every node pass them.
func TestSmallWritesPassLargeOnes_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	const writers, valueBytes, rate = 40, 512 << 10, 10 * megabit
	const valueTime = time.Duration(valueBytes) * time.Second / rate
	for _, largeAt := range []string{"leader", "follower"} {
		withSlowSim(t, func(s *slowSim) {
			for _, from := range s.ids {
				s.mustAddEntries(from, 1) // a node's first write also opens its session
			}
			for _, from := range s.ids {
				for _, to := range s.ids {
					s.limitBandwidth([]string{from}, []string{to}, rate, time.Millisecond)
				}
			}
			ctx, stop := context.WithCancel(s.t.Context())
			var crowd sync.WaitGroup
			var largePuts atomic.Int64
			at := s.resolve(largeAt)
			for writer := range writers {
				crowd.Go(func() { s.putLargeValues(ctx, at, fmt.Sprint(writer), valueBytes, &largePuts) })
			}

			// While the leader learns the speed of its links, it may send a small entry together with the next large one.
			s.await("the first large puts", func() bool { return largePuts.Load() >= 2 })
			largePuts.Store(0)

			for end := time.Now().Add(15 * time.Second); time.Now().Before(end); {
				for _, id := range s.ids {
					began := time.Now()
					_, err := s.add(id, "bob", WriteOptions{})
					if took := time.Since(began); err != nil || took > 3*valueTime {
						s.t.Errorf("with large writers at the %s, a small write at %s gave %v after %v, want success in under %v",
							largeAt, id, err, took, 3*valueTime)
					}
				}
			}
			stop()
			crowd.Wait()
			if largePuts.Load() < 10 {
				s.t.Errorf("only %d large puts at the %s succeeded in 15 s, want 10 or more", largePuts.Load(), largeAt)
			}

			// The final check knows only adds, so delete the values once the last puts have arrived.
			s.net.heal()
			s.awaitEqualReplicas()
			deleteList := todo.Command{Ops: []todo.Op{{Kind: todo.DeleteList, List: "large"}}}
			if _, err := s.node(s.lead).Write(s.t.Context(), deleteList, WriteOptions{}); err != nil {
				s.t.Fatal(err)
			}
		})
	}
}
