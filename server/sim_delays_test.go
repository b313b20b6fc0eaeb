package server

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Some stories run on slow disks and distant nodes. Their delays are no fault, so no repair ends them.

const (
	maxStorySync = 400 * time.Millisecond
	maxStoryTrip = 200 * time.Millisecond

	// The bound of such a story grows by this many of its slowest syncs and of its round trips. An election takes
	// up to 12 syncs and 5 round trips. But each split vote costs a candidate's timeout, which is up to 32 syncs
	// and 8 round trips at first, and up to four times as long after failed elections.
	syncsInBound = 300
	tripsInBound = 100
)

// failoverWays are the ways in which the line "failover" ends a leadership.
var failoverWays = []string{"crash", "freeze", "restart", "transfer", "power-cut"}

// addDelays makes a story run on slow disks and links. Its first lines then set each node's time for a disk sync and the
// network's round trip, let some time pass, and force a failover.
func (s *scenario) addDelays() {
	r := rand.New(rand.NewPCG(s.seed, 3))
	drawDelay := func(limit time.Duration) string {
		if r.IntN(4) == 0 { // some disks and networks stay fast
			return "0s"
		}
		return fmt.Sprintf("%dms", 1+r.Int64N(limit.Milliseconds()))
	}

	syncs := []string{"syncs"}
	for range s.size {
		syncs = append(syncs, drawDelay(maxStorySync))
	}
	s.lines = slices.Insert(s.lines, 0,
		strings.Join(syncs, " "),
		"trip "+drawDelay(maxStoryTrip),
		fmt.Sprintf("pass %dms", r.IntN(3000)), // the nodes may not have measured the delays yet
		"failover "+failoverWays[r.IntN(len(failoverWays))])

	// Half of the leader's crashes become power cuts, which lose the write that is being synced.
	for i, line := range s.lines {
		if line == "crash leader" && r.IntN(2) == 0 {
			s.lines[i] = "kill leader at sync 0" // at its next slow sync
		}
	}
}

// doForDelays runs a line such as "syncs 0s 150ms 400ms", "trip 200ms" or "failover crash". It returns false for others.
func (w *world) doForDelays(words []string) bool {
	switch words[0] {
	case "syncs": // the time of a disk sync for each node, from n1 on
		for i, word := range words[1:] {
			w.setSyncTime(w.duration(word), w.ids[i])
		}
	case "trip": // the round trip between any two nodes
		w.net.setRoundTrip(w.duration(words[1]))
	case "failover":
		w.failover(words[1])
	default:
		return false
	}
	w.tracef("%s", strings.Join(words, " "))
	return true
}

func (w *world) duration(word string) time.Duration {
	d, err := time.ParseDuration(word)
	if err != nil {
		w.t.Fatal(err)
	}
	return d
}

// failover ends the present leadership in the given way, and checks that each of the other nodes acknowledges a write
// in time. It then heals the network, and starts the killed nodes again.
func (w *world) failover(way string) {
	leader := w.resolve("leader")
	others := w.followers()
	switch way {
	case "crash":
		w.kill(leader)
	case "power-cut": // unlike a crash, this loses the write that is being synced
		w.killDuringSync(leader)
	case "freeze": // to the others, a frozen process looks like an isolated one
		w.isolate(leader)
	case "restart": // of all nodes
		w.do([]string{"restart"})
	case "transfer":
		w.tracef("transfer: %s", errorDetail(w.node(leader).Transfer(w.ctx, w.pick(others))))
	}

	if wrong := w.checkLiveness(len(others), others); wrong != "" {
		w.errorf("after the %s of %s: %s", way, leader, wrong)
		w.describe()
	}
	w.net.heal()
	w.revive()
}

// killDuringSync kills a node just before its next slow sync ends, so that its folder lacks that write. The followers
// of a leader may hold the entry by then. A node without such a sync is killed after a short wait.
func (w *world) killDuringSync(id string) {
	w.do([]string{"kill", id, "at", "sync", "0"})
	awaitBriefly(func() bool { return w.node(id) == nil })
	w.kill(id)
}

// delayWithTrap returns the delay of a node's log, at whose end the step "sync" may kill the node.
func (w *world) delayWithTrap(id string, disk *fakeDisk) func(syncs int) {
	return func(syncs int) {
		w.releaseDuringSync(id)
		disk.awaitSyncs(syncs)
		if disk.syncTime.Load() > 0 {
			w.step(id, "sync")
		}
	}
}

// livenessBound returns the time in which a connected majority must acknowledge a write, with the present delays.
func (s *sim) livenessBound() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	var slowestSync time.Duration
	for _, disk := range s.disks {
		slowestSync = max(slowestSync, time.Duration(disk.syncTime.Load()))
	}
	return livenessTimeout + syncsInBound*slowestSync + tripsInBound*s.net.roundTrip()
}

// endDelays makes all disks and links fast, and waits for the delayed writes and messages.
func (s *sim) endDelays() {
	if s.livenessBound() == livenessTimeout {
		return
	}
	s.setSyncTime(0, s.ids...)
	s.net.setRoundTrip(0)
	time.Sleep(2*maxStorySync + maxStoryTrip)
}

// setRoundTrip sets the round trip between any two nodes.
func (n *simNet) setRoundTrip(d time.Duration) { n.trip.Store(int64(d)) }

// roundTrip returns the time that setRoundTrip has set.
func (n *simNet) roundTrip() time.Duration { return time.Duration(n.trip.Load()) }
