package server

import (
	"cmp"
	"context"
	"fmt"
	"syscall"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/server/datadir/diskmeter"
	"todod/server/nodeerr"
)

// awaitSeen waits until a node shows the disk of another one as want.
func (d *diskSim) awaitSeen(at, about string, want diskmeter.State) {
	d.t.Helper()
	d.await(at+" to show the disk of "+about+" as "+string(want), func() bool {
		for _, m := range d.node(at).Cluster().Members {
			if m.ID == about {
				return m.Disk == want
			}
		}
		return false
	})
}

// mustRefuse adds an entry at a node, which must refuse it as not applied.
func (d *diskSim) mustRefuse(id string, kind nodeerr.Kind) {
	d.t.Helper()
	_, err := d.add(id, "bob", WriteOptions{})
	if e := nodeerr.As(err); err == nil || e.Kind != kind || e.Outcome != nodeerr.NotApplied {
		d.t.Errorf("add at %s: kind %d, %v; want kind %d, not applied", id, e.Kind, err, kind)
	}
}

func (d *diskSim) mustRead(id string, level Level) {
	d.t.Helper()
	v, err := d.node(id).Read(context.Background(), ReadOptions{Level: level})
	if err != nil {
		d.t.Fatalf("read at %s: %v", id, err)
	}
	v.Close()
}

// A leader whose disk hangs exits after about 3 s, so that a node with a healthy disk can take over.
func TestStalledLeaderExits_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			withDisks(t, size, func(d *diskSim) {
				old := d.leader()
				d.mustAddEntries(old.id, 1)

				// The time counts from the first probe, a test write, that hangs.
				d.disks[old.id].hang()
				probes := d.disks[old.id].probes.Load()
				d.await("a write to hang", func() bool { return d.disks[old.id].probes.Load() > probes })
				began := time.Now()
				d.await("the leader to exit", func() bool { return old.Err() != nil })
				if old.Err().Code != nodeerr.ExitStorage {
					t.Errorf("the node exited with %d: %s, want ExitStorage", old.Err().Code, old.Err().Reason)
				}

				d.disks[old.id].resume()
				d.crash(old.id)
				d.await("another leader", func() bool { return d.leader() != nil })
				d.mustAddEntries(d.leader().id, 1)
				if took := time.Since(began); took < 2900*time.Millisecond || took > 4*time.Second {
					t.Errorf("the stall cost %v, want 3 to 4 s", took)
				}
				d.wantNoExit()
				d.checkAckedWrites()
			})
		})
	}
}

// Three nodes share one disk that stalls. None exits, although the last reports of the others are from before the stall.
func TestSharedDiskStallStopsNoNode_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, apart := range []time.Duration{0, 150 * time.Millisecond, 400 * time.Millisecond} {
		withDisks(t, 3, func(d *diskSim) {
			leader := d.leader().id
			d.disks[leader].hang() // it may notice first
			time.Sleep(apart)
			for _, disk := range d.disks { // hang the other disks, and keep the channel on which the leader may already wait
				disk.mu.Lock()
				disk.hung = cmp.Or(disk.hung, make(chan struct{}))
				disk.mu.Unlock()
			}
			for _, id := range d.running() {
				d.awaitState(id, diskmeter.Stalled)
			}

			time.Sleep(time.Minute)
			d.wantNoExit()
			for _, id := range d.running() {
				if e := nodeerr.As(d.node(id).Ready()); e.Kind != nodeerr.DiskStalled {
					t.Errorf("%s: Ready returned %v, want DiskStalled", id, e)
				}
				d.mustRefuse(id, nodeerr.DiskStalled)
				d.mustRead(id, Stale)
			}

			for _, disk := range d.disks {
				disk.resume()
			}
			for _, id := range d.running() {
				d.awaitState(id, diskmeter.OK)
			}
			d.mustAddEntries(leader, 1)
			d.wantNoExit()
			d.checkAckedWrites()
		})
	}
}

// In a cluster of two the other node is no majority, so the leader waits.
func TestStalledLeaderOfTwoWaits_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, size := range []int{1, 2} {
		withDisks(t, size, func(d *diskSim) {
			leader := d.leader()
			d.disks[leader.id].hang()
			d.awaitState(leader.id, diskmeter.Stalled)
			time.Sleep(time.Minute)
			d.wantNoExit()
			d.mustRefuse(leader.id, nodeerr.DiskStalled)
			d.disks[leader.id].resume()
			d.awaitState(leader.id, diskmeter.OK)
			d.mustAddEntries(leader.id, 1)
			d.checkAckedWrites()
		})
	}
}

// A follower whose disk hangs refuses writes and is not ready, but does not exit. Another node reports the stall and
// its end as events.
func TestStalledFollowerWaits_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	withDisks(t, 3, func(d *diskSim) {
		leader := d.leader().id
		slow := d.runningExcept(leader)
		third := d.runningExcept(leader, slow)
		since := d.node(third).LastEvent()

		d.disks[slow].hang()
		d.awaitState(slow, diskmeter.Stalled)
		d.awaitSeen(third, slow, diskmeter.Stalled)
		d.mustRefuse(slow, nodeerr.DiskStalled)
		d.mustAddEntries(third, 1)
		if d.node(slow).Ready() == nil || d.node(third).Ready() != nil {
			t.Error("want only the stalled node to be unready")
		}
		time.Sleep(time.Minute)
		d.wantNoExit()

		d.disks[slow].resume()
		d.awaitSeen(third, slow, diskmeter.OK)
		d.awaitState(slow, diskmeter.OK)
		d.mustAddEntries(slow, 1)
		got, err := d.node(third).Events(context.Background(), since)
		if err != nil || len(got) != 2 || got[0].Type != "disk_stalled" || got[1].Type != "disk_ok" || got[0].Node != slow {
			t.Errorf("got the events %+v, %v, want disk_stalled and disk_ok of the stalled node", got, err)
		}
		d.checkAckedWrites()
	})
}

// A follower whose disk is known to hang does not count for the majority that lets a leader exit.
func TestStalledLeaderNeedsHealthyMajority_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	withDisks(t, 3, func(d *diskSim) {
		leader := d.leader()
		slow := d.runningExcept(leader.id)
		d.disks[slow].hang()
		d.awaitState(slow, diskmeter.Stalled)
		d.disks[leader.id].hang()
		d.awaitState(leader.id, diskmeter.Stalled)
		time.Sleep(time.Minute)
		d.wantNoExit()

		d.disks[slow].resume() // now two disks are healthy
		d.await("the leader to exit", func() bool { return leader.Err() != nil })
		d.disks[leader.id].resume()
		d.crash(leader.id)
		d.await("another leader", func() bool { return d.leader() != nil })
		d.mustAddEntries(slow, 1)
		d.checkAckedWrites()
	})
}

func TestFailedDiskProbeStopsNode(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		broken := d.runningExcept(d.leader().id)
		d.disks[broken].fail(syscall.EIO)
		d.await("the node to exit", func() bool { return d.node(broken).Err() != nil })
		if code := d.node(broken).Err().Code; code != nodeerr.ExitStorage {
			t.Errorf("the node exited with %d, want ExitStorage", code)
		}
	})
}

// A disk whose probes (test writes) stay slow is reported as slow, and its node keeps working.
func TestSlowDisk(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		leader := d.leader().id
		slow := d.runningExcept(leader)
		setProbeTime := func(took time.Duration) {
			d.disks[slow].mu.Lock()
			defer d.disks[slow].mu.Unlock()
			d.disks[slow].slow = took
		}

		// One slow probe is not enough.
		setProbeTime(2 * diskmeter.SlowWrite)
		probes := d.disks[slow].probes.Load()
		d.await("a probe", func() bool { return d.disks[slow].probes.Load() > probes })
		setProbeTime(0)
		time.Sleep(diskmeter.SlowTicks * diskmeter.TickEvery)
		if got := d.state(slow); got != diskmeter.OK {
			t.Errorf("after one late write the disk is %s, want ok", got)
		}

		// The leader sees lasting slowness, and its end.
		setProbeTime(2 * diskmeter.SlowWrite)
		d.awaitSeen(leader, slow, diskmeter.Slow)
		d.mustAddEntries(slow, 1)
		setProbeTime(0)
		d.awaitSeen(leader, slow, diskmeter.OK)
		d.wantNoExit()
	})
}

// A probe also fails without file descriptors or memory. That is not a disk failure.
func TestResourceExhaustionIsNotDiskFailure(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		for _, err := range []error{syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM} {
			for _, disk := range d.disks {
				disk.fail(err)
			}
			probes := d.disks["n1"].probes.Load()
			d.await("a probe", func() bool { return d.disks["n1"].probes.Load() > probes })
			time.Sleep(2 * diskmeter.StallTicks * diskmeter.TickEvery) // twice as long as it takes to notice a stall
			for id := range d.disks {
				d.awaitState(id, diskmeter.OK)
			}
		}
		d.wantNoExit()
		d.mustAddEntries("n1", 1)
	})
}

// A leader whose disk is almost full hands over to the voter with room. While no majority has room, writes are refused,
// but reads work and all nodes stay ready.
func TestFullDiskTransfersLeadership(t *testing.T) {
	const almostNoSpace = 1 << 20
	withDisks(t, 3, func(d *diskSim) {
		old := d.leader().id
		full := d.runningExcept(old) // a second node with a full disk
		roomy := d.runningExcept(old, full)
		d.disks[full].free.Store(almostNoSpace)
		d.awaitSeen(old, full, diskmeter.Low)
		d.mustAddEntries(old, 1) // two of three have room

		// The leader's disk fills up too.
		d.disks[old].free.Store(almostNoSpace)
		d.await("the node with room to lead", func() bool { l := d.leader(); return l != nil && l.id == roomy })
		d.awaitSeen(roomy, old, diskmeter.Low)
		d.await("the leader to know that too few have room", d.disksFull)
		for _, id := range d.running() {
			d.mustRefuse(id, nodeerr.DiskFull)
			d.mustRead(id, Linearizable)
			if err := d.node(id).Ready(); err != nil {
				t.Errorf("%s is not ready: %v", id, err)
			}
		}

		// A majority has room again.
		d.disks[full].free.Store(plentyOfSpace)
		d.await("writes to resume", func() bool { _, err := d.add(roomy, "bob", WriteOptions{}); return err == nil })
		d.mustAddEntries(old, 1)
		if l := d.leader().id; l != roomy {
			t.Errorf("%s leads, which has no room", l)
		}
		d.wantNoExit()
		d.checkAckedWrites()
	})
}

// All disks are full: the leader keeps leading, everything except writes works, and no node exits.
func TestAllDisksFull(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		d.mustAddEntries("n1", 1)
		leader := d.leader().id

		for _, disk := range d.disks {
			disk.free.Store(0)
		}
		d.await("writes to be refused", d.disksFull)
		// A leader may have transferred leadership before it learned that all disks are full. The next leader accepts
		// writes, for which there is a reserve, until it learns it too.
		time.Sleep(5 * time.Second)
		for range 20 {
			for _, id := range d.running() {
				d.mustRefuse(id, nodeerr.DiskFull)
				d.mustRead(id, Linearizable)
			}
			time.Sleep(time.Second)
		}

		if err := d.node(leader).Transfer(context.Background(), d.runningExcept(d.leader().id)); err != nil {
			t.Errorf("leadership could not be transferred: %v", err)
		}
		if err := d.node(d.resolve("leader")).group().raft().Snapshot().Error(); err != nil {
			t.Errorf("the log could not be truncated: %v", err)
		}

		for _, disk := range d.disks {
			disk.free.Store(plentyOfSpace)
		}
		d.await("writes to resume", func() bool { _, err := d.add("n1", "bob", WriteOptions{}); return err == nil })
		d.wantNoExit()
		d.checkAckedWrites()
	})
}

// Writes are refused with DiskFull only if a running voter lacks room. A dead node does not count as having a full
// disk.
func TestDeadNodeDoesNotCountAsFull(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		leader := d.leader().id
		dead := d.runningExcept(leader)
		last := d.runningExcept(leader, dead)

		// One follower dies, and the state of its disk becomes unknown. Writes go on.
		d.crash(dead)
		d.awaitSeen(leader, dead, "")
		d.mustAddEntries(last, 1)

		// The other follower is needed for the majority, so its full disk stops the writes.
		d.disks[last].free.Store(0)
		d.await("writes to be refused", d.disksFull)
		d.mustRefuse(last, nodeerr.DiskFull)

		// Once that follower is dead too, the refusal no longer blames a disk.
		d.crash(last)
		_, err := d.add(leader, "bob", WriteOptions{})
		if err == nil || nodeerr.As(err).Kind == nodeerr.DiskFull {
			t.Errorf("a write without a majority gave %v, want an error other than DiskFull", err)
		}

		for _, id := range []string{dead, last} {
			d.disks[id].free.Store(plentyOfSpace)
			d.mustStart(id, nil)
		}
		d.await("writes to resume", func() bool { _, err := d.add(leader, "bob", WriteOptions{}); return err == nil })
		d.checkAckedWrites()
	})
}
