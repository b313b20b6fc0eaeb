package main

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"todod/server/raftlog/raftlogtest"
)

// Flipped bits. A node whose replica is damaged gets a new one, stays a member, and keeps the damaged file aside. A node whose log
// is damaged does not start, since no other node knows which votes and entries it has acknowledged.

const replicaFile, asideFile, logFile = "replica.db", "replica.db.bad", "raft.db"

func (n *node) file(name string) string { return filepath.Join(n.Data, n.ID, name) }

// verify returns the exit code of todod verify for a stopped node's folder.
func (r *run) verify(n *node) int {
	_, code := r.command("verify", "--data", n.Data, "--id", n.ID)
	return code
}

// anyNode picks a member, the leader as well as another.
func (r *run) anyNode(f fault) *node {
	n := f.one(r.members())
	r.tell("%s", n.ID)
	if n == r.leader() {
		r.tell("the leader")
	}
	return n
}

func (r *run) flippedReplica(f fault) {
	n := r.anyNode(f)
	n.kill()
	r.repaired(n, r.flipWhereItMatters(n, replicaFile, f))
}

// flippedWhileRunning flips a bit of a row that a running node stores. The node reads all rows every second, to find it.
func (r *run) flippedWhileRunning(f fault) {
	n := r.anyNode(f)
	n.scrubs = true
	r.restart(n)
	n.scrubs = false
	if f.Pick/8%2 == 0 {
		r.transferTo(n)
		r.tell("it leads")
	}
	n.mayEnd(exitStorage)
	random := rand.New(rand.NewPCG(f.Pick, 1))
	var flipped time.Time
	r.await(n.ID+" to find it", func() error {
		if !n.Running() {
			return nil
		}
		if time.Since(flipped) > 3*time.Second { // the node may have written the page again
			if err := raftlogtest.FlipRow(n.file(replicaFile), random, func(bucket string, key []byte) bool {
				return bucket == "rows" && key[0] != 0
			}); err != nil {
				return err
			}
			flipped = time.Now()
		}
		return errors.New("it runs")
	})
	if said := n.reason(); n.Process().Code != exitStorage || !strings.Contains(said, "replica is damaged") {
		r.fatal("%s ended with %d: %s", n.ID, n.Process().Code, said)
	}
	r.repaired(n, r.verify(n))
}

// repaired starts a node whose replica is damaged, given the exit code of verify. The node must get a new replica and keep the
// damaged file.
func (r *run) repaired(n *node, code int) {
	if code == exitClean { // the flipped bit was not in use, or was written again
		r.tell("no effect")
		r.startAgain(n)
		return
	}
	if code != exitStorage {
		r.fatal("verify ended with %d for the damaged replica of %s, not with %d", code, n.ID, exitStorage)
	}
	damaged, err := os.ReadFile(n.file(replicaFile))
	r.must(err)
	r.startAgain(n)
	r.ready(n)
	r.voters()
	aside, err := os.ReadFile(n.file(asideFile))
	if err != nil || !bytes.Equal(aside, damaged) {
		r.fatal("the damaged replica of %s is not kept: %d bytes of %d, %v", n.ID, len(aside), len(damaged), err)
	}
	r.must(os.Remove(n.file(asideFile)))
}

func (r *run) flippedLog(f fault) {
	n := r.anyNode(f)
	n.kill()
	if f.Pick/8%2 == 0 {
		r.await("an entry in the log of "+n.ID, func() error {
			err := raftlogtest.FlipEntry(filepath.Dir(n.file(logFile)), rand.New(rand.NewPCG(f.Pick, 1)), func(uint64) bool { return true })
			if errors.Is(err, raftlogtest.ErrNoEntry) { // the log is empty right after the node has received a replica
				n.start()
				r.ready(n)
				r.progress(50)
				n.kill()
			}
			return err
		})
		r.refused(n, r.verify(n))
	} else {
		r.refused(n, r.flipWhereItMatters(n, logFile, f))
	}
}

// flippedLogWhileRunning flips a bit of a term, of a vote or of one of the last entries of a running node, which may find it by itself.
func (r *run) flippedLogWhileRunning(f fault) {
	n := r.anyNode(f)
	n.mayEnd(exitDamaged)
	random := rand.New(rand.NewPCG(f.Pick, 1))
	r.await("a bit to be flipped", func() error {
		if f.Pick/8%2 == 0 {
			return raftlogtest.FlipEntry(filepath.Dir(n.file(logFile)), random, func(uint64) bool { return true })
		}
		return raftlogtest.FlipHardState(filepath.Dir(n.file(logFile)), random)
	})
	r.hold(f.between(0, 300*time.Millisecond))
	n.kill()
	r.refused(n, r.verify(n))
}

// refused starts a node whose log is damaged, given the exit code of verify. It must end with the same code and a sentence. Then the
// node is replaced.
func (r *run) refused(n *node, code int) {
	switch code {
	case exitClean: // the flipped bit was not in use, or was written again
		r.tell("no effect")
		r.startAgain(n)
		return
	case exitDamaged:
	case exitRefused: // the name of the cluster is damaged
	default:
		r.fatal("verify ended with %d for the damaged log of %s", code, n.ID)
	}
	n.start()
	n.ends(code)
	if said := n.reason(); code == exitDamaged && !strings.Contains(said, "log is damaged") {
		r.fatal("%s ended with %q", n.ID, said)
	}
	r.replace(n)
}

// flipWhereItMatters flips bits of a stopped node's file, one at a time, until verify finds one: many are in pages that are not in use.
// It returns the exit code of verify, 0 if it found none.
func (r *run) flipWhereItMatters(n *node, name string, f fault) (code int) {
	random := rand.New(rand.NewPCG(f.Pick, 1))
	sound, err := os.ReadFile(n.file(name))
	r.must(err)
	for range 30 {
		at, b := random.IntN(len(sound)), bytes.Clone(sound)
		b[at] ^= 1 << random.IntN(8)
		r.must(os.WriteFile(n.file(name), b, 0o600))
		if code = r.verify(n); code != exitClean {
			r.tell("at byte %d of %s", at, name)
			return code
		}
	}
	r.must(os.WriteFile(n.file(name), sound, 0o600))
	return exitClean
}
