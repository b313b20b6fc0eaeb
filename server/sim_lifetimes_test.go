package server

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/fsm"
	"todod/server/internal/tick"
)

const (
	heldList = "held"
	heldKeys = 12
	heldTTL  = time.Second
)

// TestLifetimes_Slow runs stories of the simulator in which clients also renew values, often at the last moment. No key may
// end early, no acknowledged renewal may be lost, and each key must end under a lasting leader.
func TestLifetimes_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	simulateMany(t, 2, newLifetimes)
}

// newLifetimes returns a story with clock jumps, a partition and a kill, and then random faults. Its network is slow, so that
// a renewal and an expiry can be under way together.
func newLifetimes(seed uint64) *scenario {
	r := rand.New(rand.NewPCG(seed, 1))
	s := &scenario{seed: seed, size: 3, lines: []string{"lifetimes", "slow 25ms", "pass 1500ms"}}

	faults := [][2]string{{"clock leader 20s", "clock leader 4s"}, {"isolate leader", "heal"}, {"crash leader", "revive"}}
	for _, i := range r.Perm(len(faults)) {
		for _, line := range faults[i] {
			s.lines = append(s.lines, line, fmt.Sprintf("pass %dms", r.IntN(1200)))
		}
	}
	s.addFaults(r)
	return s
}

// startHolders starts a client for each held key. They run until w.ctx ends.
func (w *world) startHolders(clients *sync.WaitGroup) {
	for i := range heldKeys {
		clients.Go(func() { w.hold(fmt.Sprint("key", i)) })
	}
}

// hold renews an expiring key until the story ends, and checks that the key never expires early. Each put makes the key
// live for heldTTL. If the key has expired, the put creates it again with a new ID. So the ID must not change within
// heldTTL of the sending of the last acknowledged put.
func (w *world) hold(key string) {
	var heldID uint64
	var heldSince time.Time
	for round := 0; ; round++ {
		var sent time.Time
		res, ok := w.retryUntilKnown(func(n *process) (fsm.Result, error) {
			sent = time.Now()
			return n.Write(context.Background(), putCommand(heldList, key, heldTTL), asOwner(noIdempotencyKey))
		})
		if !ok { // the story is over
			return
		}

		id := res.Items[0].Entry.ID
		if age := time.Since(heldSince); id != heldID && age < heldTTL {
			w.errorf("%s ended within %s of an acknowledged put, want at least %s", key, age, heldTTL)
		}
		heldID = id
		heldSince = sent

		// Every other put races with the expiry. The put after it comes in time, and so notices a lost renewal.
		pause := time.Duration(w.intN(700)) * time.Millisecond
		if round%2 == 0 {
			pause = heldTTL + time.Duration(w.intN(300)-150)*time.Millisecond
		}
		tick.Wait(w.ctx, pause)
	}
}

// checkKeysEnd checks that keys were held, and that all end once their clients have stopped.
func (w *world) checkKeysEnd() {
	w.await("all held keys to end", func() bool {
		list, exists := w.listAtLeader(heldList)
		return exists && list.Entries == 0
	})
}
