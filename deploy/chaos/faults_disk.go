package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"todod/cmd/localnode"
)

// diskFaults damage disks and files. strace makes the syncs of a running node fail or stall.
func diskFaults() []kind {
	return []kind{
		{"stall-leader", 1, "strace", "the leader's disk does not answer: it ends, or leads on after a short stall", func(r *run, f fault) {
			r.stall(f, r.leader())
		}},
		{"stall-follower", 1, "strace", "a follower's disk does not answer for a while", func(r *run, f fault) {
			r.stall(f, r.follower(f))
		}},
		{"slow-disk", 1, "strace", "each sync of the leader takes longer", func(r *run, f fault) {
			defer r.tamper(r.leader(), fmt.Sprintf("delay_enter=%d", f.between(5*time.Millisecond, 60*time.Millisecond).Microseconds()))()
			r.sleep(f.between(300*time.Millisecond, 2*time.Second))
		}},
		{"fsync-leader", 1, "strace", "a sync of the leader fails", func(r *run, f fault) { r.failedSync(f, r.leader()) }},
		{"fsync-follower", 1, "strace", "a sync of a follower fails", func(r *run, f fault) { r.failedSync(f, r.follower(f)) }},
		{"disk-low", 1, "disk", "a disk has less room than the reserve: a leader hands over", (*run).diskLow},
		{"disk-full", 1, "disk", "a disk has no room at all", (*run).diskFull},
		{"flipped-bit", 1, "", "a bit of a stopped node's replica is flipped: it gets a new replica", (*run).flippedReplica},
		{"flipped-bit-running", 1, "", "a bit of a running node's replica is flipped: it ends, and gets a new replica",
			(*run).flippedWhileRunning},
		{"flipped-log", 1, "", "a bit of a stopped node's log is flipped: it does not start, and is replaced", (*run).flippedLog},
		{"flipped-log-running", 1, "", "a bit of a running node's log is flipped: it does not start again, and is replaced",
			(*run).flippedLogWhileRunning},
		{"deleted-folder", 1, "", "the folder of a running node is deleted: it ends, and is replaced", (*run).deletedFolder},
		{"wiped-disk", 1, "", "a node comes back with an empty folder: refused, and replaced", (*run).wipedDisk},
	}
}

// tamper uses strace to inject a fault into each sync of a node until undo is called.
func (r *run) tamper(n *node, inject string) (undo func()) {
	r.detail("%s %s", n.ID, inject)
	undo, err := localnode.Tamper(r.ctx, n.Node, inject)
	r.must(err)
	return undo
}

func (r *run) stall(f fault, n *node) {
	n.allowExit(exitStorage) // if it leads when its disk hangs
	undo := r.tamper(n, "delay_enter=60s")
	r.sleep(f.between(500*time.Millisecond, 5*time.Second))
	undo()
	r.awaitDiskOK(n)
}

// awaitDiskOK waits until a node reports a healthy disk. If the node has exited, it restarts it.
func (r *run) awaitDiskOK(n *node) {
	r.await(n.ID+" to be well or to have ended", func() error {
		if !n.Running() {
			return nil
		}
		c, err := r.cluster(n)
		for _, m := range c.Members {
			if m.ID == n.ID && m.Disk != "ok" {
				return fmt.Errorf("its disk is %s", m.Disk)
			}
		}
		return err
	})
	if n.Running() {
		n.allowExit()
		return
	}
	r.detail("and it ended with %d", n.Process().Code)
	r.startAgain(n)
}

func (r *run) failedSync(f fault, n *node) {
	n.allowExit(exitStorage)
	undo := r.tamper(n, "error=EIO")
	n.awaitExit(exitStorage)
	undo()
	if why := n.exitMessage(); !strings.HasPrefix(why, "todod: the storage failed: ") || strings.Contains(why, n.Data) {
		r.fatal("%s ended after a failed sync with %q", n.ID, why)
	}
	r.sleep(f.between(0, time.Second))
	r.startAgain(n)
}

func ballast(n *node) string { return filepath.Join(n.Data, "ballast") }

// fill fills a small disk until at most leave bytes are free. It may be called again after the node frees space.
func (r *run) fill(n *node, leave int64) {
	file, err := os.OpenFile(ballast(n), os.O_CREATE|os.O_RDWR, 0o600)
	r.must(err)
	defer file.Close()
	for {
		var st syscall.Statfs_t
		r.must(syscall.Statfs(n.Data, &st))
		size := int64(st.Bavail)*int64(st.Bsize) - leave
		if size <= 0 {
			return
		}
		has, err := file.Seek(0, io.SeekEnd)
		r.must(err)
		// ENOSPC means that the node used some space meanwhile. The step is then lost, so steps are small.
		if err := allocate(file, has, min(size, 16<<20)); !errors.Is(err, syscall.ENOSPC) {
			r.must(err)
		}
	}
}

func (r *run) diskLow(f fault) {
	n := r.smallNode()
	if r.skipped = n == nil; r.skipped {
		return
	}
	if f.Pick%2 == 0 {
		r.transferTo(n)
	}
	r.detail("%s", n.ID)

	since := time.Now()
	n.allowExit(exitStorage) // writes may fill the disk before the node notices
	r.await("another leader, an event about the disk, and a true verdict", func() error {
		if !n.Running() { // it received a snapshot that is larger than the free space
			return nil
		}

		r.fill(n, 8<<20) // again, since a new snapshot may replace a larger one
		if c, err := r.cluster(n); err != nil || c.Leader == n.ID {
			return fmt.Errorf("%s leads", n.ID)
		}
		if !r.watch.hasEvent("disk_low", n.ID, since) {
			return errors.New("no node sent an event")
		}
		if f.With == "" {
			return falseVerdict(r.viewNodes(), 1)
		}
		return nil
	})

	r.must(os.Remove(ballast(n)))
	r.awaitDiskOK(n)
}

func (r *run) diskFull(f fault) {
	n := r.smallNode()
	if r.skipped = n == nil; r.skipped {
		return
	}
	r.detail("%s", n.ID)
	n.allowExit(exitStorage)
	r.fill(n, 0)
	r.sleep(f.between(300*time.Millisecond, 2*time.Second))
	r.must(os.Remove(ballast(n)))
	r.awaitDiskOK(n)
}

func (r *run) wipedDisk(f fault) {
	n := r.follower(f)
	r.detail("%s", n.ID)
	n.kill()
	r.must(os.RemoveAll(filepath.Join(n.Data, n.ID)))
	n.start(addrs(except(r.members(), n))...)
	n.awaitExit(exitRefused)
	r.replace(n)
}

func (r *run) deletedFolder(f fault) {
	n := f.pickNode(r.members())
	r.detail("%s", n.ID)
	n.allowExit(exitStorage)
	r.await("the folder to be deleted", func() error { return os.RemoveAll(filepath.Join(n.Data, n.ID)) }) // the node still adds files
	n.awaitExit(exitStorage)
	r.judgeDuring(f, n)
	r.replace(n)
}
