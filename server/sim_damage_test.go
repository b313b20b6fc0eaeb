package server

import (
	"bytes"
	"errors"
	"os"
	"time"

	"todod/fsm"
	"todod/server/nodeerr"
	"todod/server/raftlog/raftlogtest"
)

// The actions of the simulator's stories that damage files.

// quietImage is image at a moment at which no node is in the middle of a step. Virtual time passes only while all of them wait.
func (w *world) quietImage(id string) string {
	time.Sleep(7 * time.Nanosecond)
	dir, err := w.image(id)
	if err != nil {
		w.t.Fatal(err)
	}
	return dir
}

// zeroAppliedEntry crashes a node, and overwrites the end of its log with zeros, including an entry that it has
// applied. The node must refuse to start. It then gets its files back, so that the story can go on.
func (w *world) zeroAppliedEntry(id string) {
	g := w.groupOf(id)
	if g == nil || w.broken[id] || w.gone[id] || w.wiped[id] { // it is down, or has another fault
		return
	}

	// Wait for a new entry, because a log is not checked between a snapshot and the next write.
	end := g.raft().LastIndex()
	awaitBriefly(func() bool { return g.raft().LastIndex() > end })
	w.stateMu.Lock()
	delete(w.traps, id) // cancel a planned crash
	w.stateMu.Unlock()
	if g.raft().LastIndex() <= end || w.groupOf(id) != g || w.net.killed(id+":70") {
		return // no entry came, or the node has died meanwhile
	}

	// Damage a copy of the folder, from one of the last three applied entries on, and swap it in.
	damaged := w.quietImage(id)
	w.kill(id, "")
	replica, err := fsm.Inspect(damaged)
	if err == nil {
		stepsBack := min(replica.Index, uint64(w.intN(3)))
		err = raftlogtest.ZeroFrom(damaged, replica.Index-stepsBack)
	}
	if errors.Is(err, raftlogtest.ErrNoEntry) { // the log no longer has that entry
		return
	}
	sound := w.path(id) + "-sound"
	if err := errors.Join(err, os.Rename(w.path(id), sound), os.Rename(damaged, w.path(id))); err != nil {
		w.t.Fatal(err)
	}

	w.tracef("%s starts with zeros in its log", id)
	if _, err := w.start(id, nil); err == nil {
		w.errorf("%s started, although its log has lost entries that its replica has applied", id)
		w.crash(id)
	} else if why := nodeerr.AsExit(err); why.Code != nodeerr.ExitUnknownEntry { // also the code for a damaged entry
		w.errorf("%s exited with %d for zeros in its log: %s", id, why.Code, why)
	}

	if err := errors.Join(os.RemoveAll(w.path(id)), os.Rename(sound, w.path(id))); err != nil {
		w.t.Fatal(err)
	}
}

// spoilReplica overwrites the replica of a node that is down.
func (w *world) spoilReplica(id string) {
	w.spoiled[id] = true
	if err := os.WriteFile(w.replicaPath(id), bytes.Repeat([]byte("garbage"), 2000), 0o600); err != nil {
		w.t.Fatal(err)
	}
}
