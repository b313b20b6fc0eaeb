package server

import (
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// The fault "reorder" holds back or copies snapshots and messages with entries, until the story repairs its nodes. They
// arrive after the leader has gone on: at any time, during a slow sync, in an election, or right after an install.

// lateMessages are the messages that are still on their way.
type lateMessages struct {
	active atomic.Bool

	mu     sync.Mutex
	byNode map[string][]message // by the receiver, the oldest first
}

// maxLateMessages is how many messages may be on their way to one node. An older one is lost.
const maxLateMessages = 8

func (l *lateMessages) add(to string, m message) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byNode == nil {
		l.byNode = map[string][]message{}
	}
	waiting := append(l.byNode[to], m)
	l.byNode[to] = waiting[max(0, len(waiting)-maxLateMessages):]
}

// draw returns a random message for a node, or false if there is none. The message stays, so it may arrive again.
func (l *lateMessages) draw(to string, r *lockedRand) (message, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	waiting := l.byNode[to]
	if len(waiting) == 0 || !l.active.Load() {
		return message{}, false
	}
	return waiting[r.intN(len(waiting))], true
}

// fate is what the network does with a message.
type fate int

const (
	onTime   fate = iota
	copied        // it arrives now, and again later
	heldBack      // it arrives only later
)

// drawFate decides on a message. Snapshots are rare, so each one is late or copied.
func (w *world) drawFate(m message) fate {
	if !w.late.active.Load() {
		return onTime
	}
	req, isAppend := m.command.(*raft.AppendEntriesRequest)
	switch {
	case isAppend && (len(req.Entries) == 0 || w.intN(20) != 0):
		return onTime
	case w.intN(3) == 0:
		return heldBack
	}
	return copied
}

// reorder starts the fault. disarmTraps ends it.
func (w *world) reorder() {
	if w.late.active.Swap(true) {
		return
	}
	w.background.Go(func() {
		for w.late.active.Load() {
			w.holdBackSnapshot()
			w.sleepUpTo(200 * time.Millisecond)
			if ids := w.running(); len(ids) > 0 {
				w.releaseMessage(w.pick(ids))
			}
		}
	})
}

// holdBackSnapshot puts the leader's present snapshot on its way to the other members. A leader sends one whenever it
// does not know a follower's progress, and may give that connection up.
func (w *world) holdBackSnapshot() {
	leader := w.sim.leader()
	if leader == nil {
		return
	}
	g := leader.group()
	if g == nil {
		return
	}
	leadership := g.Leadership()
	snapshot, err := snapshotOf(g)
	stillLeads := leadership != nil && leadership.Term() == snapshot.req.Term
	if err != nil || !stillLeads || w.net.killed(raftAddrOf(leader.id)) {
		return
	}

	m, _ := messageOf(&snapshot.req)
	m.snapshot = snapshot.data
	for _, member := range g.configuration().Servers {
		if id := string(member.ID); id != leader.id {
			w.late.add(id, m)
		}
	}
}

// releaseMessage lets one of the late messages for a node arrive. It does not wait for that.
func (w *world) releaseMessage(to string) {
	m, ok := w.late.draw(to, w.lockedRand)
	in, hasStarted := w.inboxes.Load(to)
	if ok && hasStarted {
		go in.(*inbox).deliverLate(m)
	}
}

// releaseDuringSync makes some syncs of a node slow, and lets a late message arrive meanwhile.
func (w *world) releaseDuringSync(id string) {
	if w.late.active.Load() && w.intN(4) == 0 {
		w.releaseMessage(id)
		w.sleepUpTo(5 * time.Millisecond)
	}
}

// releaseAfterStep lets late messages arrive soon after a node has voted, changed its term or installed a snapshot.
func (w *world) releaseAfterStep(id, step string) {
	isElection := strings.HasPrefix(step, "hard state: stored")
	isInstall := step == "restore: the new file is in place"
	if !w.late.active.Load() || !isElection && !isInstall {
		return
	}
	for range 3 {
		time.AfterFunc(time.Duration(w.intN(50_000))*time.Microsecond, func() { w.releaseMessage(id) })
	}
}

// sleepUpTo lets a random time pass.
func (w *world) sleepUpTo(limit time.Duration) { time.Sleep(time.Duration(w.intN(int(limit)))) }
