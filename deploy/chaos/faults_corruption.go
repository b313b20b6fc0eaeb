package main

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"todod/server/raft/raftlog/raftlogtest"
)

// The files in which bits are flipped. A node with a damaged replica moves the file aside, gets a new one and stays a member.
// A node with a damaged log or hard state refuses to start, because no other node knows which entries and votes it acknowledged.
const (
	replicaFile   = "replica.db"
	asideFile     = "replica.db.bad"
	hardStateFile = "raft.db" // holds the term and the vote
)

func (n *node) file(name string) string { return filepath.Join(n.Data, n.ID, name) }

// verify returns the exit code of todod verify for a stopped node's folder.
func (r *run) verify(n *node) int {
	_, code := r.command("verify", "--data", n.Data, "--id", n.ID)
	return code
}

// anyNode picks any member, including the leader.
func (r *run) anyNode(f fault) *node {
	n := f.pickNode(r.members())
	r.detail("%s", n.ID)
	if n == r.leader() {
		r.detail("the leader")
	}
	return n
}

func (r *run) flippedReplica(f fault) {
	n := r.anyNode(f)
	n.kill()
	r.expectRepair(n, r.flipUntilDetected(n, replicaFile, f))
}

// flippedWhileRunning flips a bit in a stored row of a running node. The node scrubs every second and must detect it.
func (r *run) flippedWhileRunning(f fault) {
	n := r.anyNode(f)
	n.scrubs = true
	r.restart(n)
	n.scrubs = false
	if f.Pick/8%2 == 0 {
		r.transferTo(n)
		r.detail("it leads")
	}

	n.allowExit(exitStorage)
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

	if said := n.exitMessage(); n.Process().Code != exitStorage || !strings.Contains(said, "replica is damaged") {
		r.fatal("%s ended with %d: %s", n.ID, n.Process().Code, said)
	}
	r.expectRepair(n, r.verify(n))
}

// expectRepair starts a node with a damaged replica. code is the exit code of verify. The node must get a new replica and keep
// the damaged file.
func (r *run) expectRepair(n *node, code int) {
	if code == exitClean { // the flipped bit was not in use, or was written again
		r.detail("no effect")
		r.startAgain(n)
		return
	}
	if code != exitStorage {
		r.fatal("verify ended with %d for the damaged replica of %s, not with %d", code, n.ID, exitStorage)
	}
	damaged, err := os.ReadFile(n.file(replicaFile))
	r.must(err)
	r.startAgain(n)
	r.awaitReady(n)
	r.awaitVoters()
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
			err := raftlogtest.FlipEntry(filepath.Dir(n.file(hardStateFile)),
				rand.New(rand.NewPCG(f.Pick, 1)), func(uint64) bool { return true })
			if errors.Is(err, raftlogtest.ErrNoEntry) { // the log is empty right after the node has received a replica
				n.start()
				r.awaitReady(n)
				r.awaitWrites(50)
				n.kill()
			}
			return err
		})
		r.expectRefusal(n, r.verify(n))
	} else {
		r.expectRefusal(n, r.flipUntilDetected(n, hardStateFile, f))
	}
}

// flippedLogWhileRunning flips a bit in the hard state or a log entry of a running node. The node may detect it and exit.
func (r *run) flippedLogWhileRunning(f fault) {
	n := r.anyNode(f)
	n.allowExit(exitDamaged)
	random := rand.New(rand.NewPCG(f.Pick, 1))
	r.await("a bit to be flipped", func() error {
		if f.Pick/8%2 == 0 {
			return raftlogtest.FlipEntry(filepath.Dir(n.file(hardStateFile)), random, func(uint64) bool { return true })
		}
		return raftlogtest.FlipHardState(filepath.Dir(n.file(hardStateFile)), random)
	})
	r.sleep(f.between(0, 300*time.Millisecond))
	n.kill()
	r.expectRefusal(n, r.verify(n))
}

// expectRefusal starts a node with a damaged log. The node must print the reason and exit with code, the exit code of verify. It
// is then replaced.
func (r *run) expectRefusal(n *node, code int) {
	switch code {
	case exitClean: // the flipped bit was not in use, or was written again
		r.detail("no effect")
		r.startAgain(n)
		return
	case exitDamaged:
	case exitRefused: // the name of the cluster is damaged
	default:
		r.fatal("verify ended with %d for the damaged log of %s", code, n.ID)
	}
	n.start()
	n.awaitExit(code)
	if said := n.exitMessage(); code == exitDamaged && !strings.Contains(said, "log is damaged") {
		r.fatal("%s ended with %q", n.ID, said)
	}
	r.replace(n)
}

// flipUntilDetected tries single-bit flips in a stopped node's file until verify detects one, because many bits are in unused
// pages. It returns the exit code of verify, or 0 if no flip was detected.
func (r *run) flipUntilDetected(n *node, name string, f fault) (code int) {
	random := rand.New(rand.NewPCG(f.Pick, 1))
	sound, err := os.ReadFile(n.file(name))
	r.must(err)
	for range 30 {
		at, b := random.IntN(len(sound)), bytes.Clone(sound)
		b[at] ^= 1 << random.IntN(8)
		r.must(os.WriteFile(n.file(name), b, 0o600))
		if code = r.verify(n); code != exitClean {
			r.detail("at byte %d of %s", at, name)
			return code
		}
	}
	r.must(os.WriteFile(n.file(name), sound, 0o600))
	return exitClean
}
