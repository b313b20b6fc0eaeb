package server

import (
	"bytes"
	"errors"
	"os"
	"time"

	"todod/fsm"
	"todod/server/nodeerr"
	"todod/server/raft/raftlog/raftlogtest"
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
// applied. The node must refuse to start, because it has lost a committed entry. It then gets its intact files back, so
// that the story can go on.
func (w *world) zeroAppliedEntry(id string) {
	g := w.groupOf(id)
	hasOtherFault := w.diskFails[id] || w.removed[id] || w.lostFolder[id]
	if g == nil || hasOtherFault { // g is nil if the node is down, or still joins
		return
	}

	// Wait for a new entry. Between a received snapshot and the next write, a start does not check the log's end.
	end := g.raft().LastIndex()
	awaitBriefly(func() bool { return g.raft().LastIndex() > end })
	w.stateMu.Lock()
	delete(w.traps, id) // cancel a planned crash
	w.stateMu.Unlock()
	gotEntry := g.raft().LastIndex() > end
	hasDied := w.groupOf(id) != g || w.net.killed(raftAddrOf(id))
	if !gotEntry || hasDied {
		return
	}

	// Damage a copy of the folder, from one of the last three applied entries on, and swap it in.
	damaged := w.quietImage(id)
	w.kill(id)
	replica, err := fsm.Inspect(damaged)
	if err == nil {
		stepsBack := min(replica.Index, uint64(w.intN(3)))
		err = raftlogtest.ZeroFrom(damaged, replica.Index-stepsBack)
	}
	if errors.Is(err, raftlogtest.ErrNoEntry) { // the log no longer has that entry
		return
	}
	intact := w.path(id) + "-sound"
	if err := errors.Join(err, os.Rename(w.path(id), intact), os.Rename(damaged, w.path(id))); err != nil {
		w.t.Fatal(err)
	}

	w.tracef("%s starts with zeros in its log", id)
	if _, err := w.start(id, nil); err == nil {
		w.errorf("%s started, although its log has lost entries that its replica has applied", id)
		w.crash(id)
	} else if why := nodeerr.AsExit(err); why.Code != nodeerr.ExitUnknownEntry { // also the code for a damaged entry
		w.errorf("%s exited with %d for zeros in its log: %s", id, why.Code, why)
	}

	if err := errors.Join(os.RemoveAll(w.path(id)), os.Rename(intact, w.path(id))); err != nil {
		w.t.Fatal(err)
	}
}

// spoilReplica overwrites the replica of a node that is down.
func (w *world) spoilReplica(id string) {
	w.replicaSpoiled[id] = true
	if err := os.WriteFile(w.replicaPath(id), bytes.Repeat([]byte("garbage"), 2000), 0o600); err != nil {
		w.t.Fatal(err)
	}
}
