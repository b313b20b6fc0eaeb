package server

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// Some stories provoke races around the log. Messages arrive late, senders pause between two reads of their log, and
// elections have rivals.

// raceActions are the actions that such a story adds.
var raceActions = []string{
	"pause leader for a while", "pause leader through truncation", "pause leader through election",
	"rivals", "lag follower",
}

// addRaces inserts two to five raceActions among the faults of a story. Two stories of three also have late messages.
func (s *scenario) addRaces() {
	r := rand.New(rand.NewPCG(s.seed, 4))
	for range 2 + r.IntN(4) {
		// Without latency, a write takes no virtual time, so nothing could happen in its middle.
		latency := fmt.Sprintf("slow %dms", 1+r.IntN(25))
		action := raceActions[r.IntN(len(raceActions))]
		pause := fmt.Sprintf("pass %dms", 50+r.IntN(600))

		var places []int // before each fault
		for i, line := range s.lines {
			if i == 0 || strings.HasPrefix(s.lines[i-1], "pass ") && !strings.HasPrefix(line, "pass ") {
				places = append(places, i)
			}
		}
		s.lines = slices.Insert(s.lines, places[r.IntN(len(places))], latency, action, pause)
	}
	if r.IntN(3) != 0 {
		s.lines = slices.Insert(s.lines, 0, "reorder")
	}
}

// doForRaces runs a line such as "reorder" or "pause leader through election". It returns false for others.
func (w *world) doForRaces(words []string) bool {
	switch words[0] {
	case "reorder":
		w.reorder()
	case "pause":
		id := w.nodeID(words[1])
		w.background.Go(func() { w.pauseSender(id, words[len(words)-1]) })
	case "rivals":
		w.startRivals()
	case "lag":
		w.lag(w.nodeID(words[1]))
	default:
		return false
	}
	w.tracef("%s", strings.Join(words, " "))
	return true
}

// startRivals makes all followers stand for election at once.
func (w *world) startRivals() {
	for _, id := range w.running() {
		g := w.groupOf(id)
		if g != nil && g.Leadership() == nil {
			w.background.Go(func() { g.startElection("forced by the story") })
		}
	}
}

// lag kills a node for a moment, so that it must catch up with one long message or a snapshot.
func (w *world) lag(id string) {
	w.kill(id)
	w.sleepUpTo(400 * time.Millisecond)
	w.revive()
}

// senderPause stops one of the goroutines with which a leader sends entries.
type senderPause struct {
	readsLeft atomic.Int64  // until the pause
	resume    chan struct{} // closed when it ends
}

// maxSenderPause ends a pause in any case, because a node that stops waits for its senders.
const maxSenderPause = 5 * time.Second

// pauseSender pauses a sender of a node at one of its next reads. The pause lasts "through" a "truncation" of the node's
// log, through an "election" that replaces its last entries, or else for a while.
func (w *world) pauseSender(id, through string) {
	pause := &senderPause{resume: make(chan struct{})}
	pause.readsLeft.Store(int64(1 + w.intN(8)))
	w.pauses.Store(id, pause)
	defer w.pauses.CompareAndDelete(id, pause)
	defer close(pause.resume)

	hasBegun := func() bool { return pause.readsLeft.Load() <= 0 }
	awaitBriefly(hasBegun)
	g := w.groupOf(id)
	if g == nil || !hasBegun() {
		return
	}

	switch through {
	case "truncation":
		w.sleepUpTo(40 * time.Millisecond)
		w.snapshot(id)
	case "election":
		_, ownTerm := g.lastLog()
		w.usurp(id)
		awaitBriefly(func() bool { return w.leadsAnother(id) })
		w.net.heal()
		awaitBriefly(func() bool {
			_, term := g.lastLog()
			return term > ownTerm
		})
		w.sleepUpTo(40 * time.Millisecond)
	default:
		w.sleepUpTo(time.Second)
	}
}

// leadsAnother reports whether the newest leader is another node than id.
func (w *world) leadsAnother(id string) bool {
	leader := w.sim.leader()
	return leader != nil && leader.id != id
}

// pauseIfAsked is called before each read of a node's log. It blocks if the story pauses this read.
func (w *world) pauseIfAsked(id string) {
	asked, ok := w.pauses.Load(id)
	if !ok {
		return
	}
	pause := asked.(*senderPause)
	if pause.readsLeft.Load() <= 0 || !isSender() || pause.readsLeft.Add(-1) != 0 {
		return
	}
	select {
	case <-pause.resume:
	case <-time.After(maxSenderPause):
	}
}

// isSender reports whether the calling goroutine reads the entries of a message. It has read the previous entry by then.
func isSender() bool {
	var callers [8]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers[:])])
	for {
		frame, more := frames.Next()
		if strings.HasSuffix(frame.Function, "raft.(*Raft).setNewLogs") {
			return true
		}
		if !more {
			return false
		}
	}
}
