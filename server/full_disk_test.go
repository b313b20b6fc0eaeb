package server

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/datadir/diskmeter"
	"todod/server/nodeerr"
)

// simReserve is the default reserve of the large simulated disks.
const simReserve = 64 << 20

// fillAndSettle sets the free space of all disks, and waits until the leadership has stopped moving.
func (d *diskSim) fillAndSettle(free int64) {
	d.fillDisks(free)
	time.Sleep(5 * time.Second)
}

// writeOp writes an operation at n2. A refusal by Apply fails the test.
func (d *diskSim) writeOp(op todo.Op) error {
	d.t.Helper()
	res, err := d.node("n2").Write(d.t.Context(), todo.Command{Ops: []todo.Op{op}}, WriteOptions{})
	if err == nil && res.Code != todo.OK {
		d.t.Fatalf("the operation of kind %d got code %d", op.Kind, res.Code)
	}
	return err
}

func (d *diskSim) wantTaken(what string, err error, want bool) {
	d.t.Helper()
	if want && err != nil || !want && kindOf(err) != nodeerr.DiskFull {
		d.t.Errorf("%s gave %v, want success: %v, and else DiskFull", what, err, want)
	}
}

// As the disks fill, large values stop first, then to-dos, and permanent deletions last.
func TestFillingDisksRefuseInSteps(t *testing.T) {
	const margin = 4 << 20 // more than the free pages of the replica
	withDisks(t, 3, func(d *diskSim) {
		for _, step := range []struct {
			free                 int64
			large, small, purges bool
		}{
			{4*simReserve + margin, true, true, true},
			{4*simReserve - margin, false, true, true},
			{simReserve + margin, false, true, true},
			{simReserve - margin, false, false, true},
			{simReserve / 2, false, false, true},
			{simReserve/2 - 1, false, false, false},
		} {
			d.fillAndSettle(step.free)
			at := fmt.Sprintf(" with %d MiB free", step.free>>20)
			if state := d.state("n2"); (state == diskmeter.OK) != step.large {
				t.Errorf("the disk is shown as %s%s, want ok only while it takes large values", state, at)
			}
			remove := todo.Op{Kind: todo.Delete, List: bytesList, Key: "small", MissingOK: true}
			d.wantTaken("a large value"+at, d.putBytes("n2", "large", largestValue(1)), step.large)
			d.wantTaken("a small value"+at, d.putBytes("n2", "small", []byte{0xff}), step.small)
			d.wantTaken("a delete"+at, d.writeOp(remove), step.small)
			remove.Purge = true
			d.wantTaken("a permanent deletion"+at, d.writeOp(remove), step.purges)
		}
		d.wantNoExit()
	})
}

// The free space stays the same, since the replica keeps its pages. The purged values are fewer than the queue of
// released bytes would keep for a day.
func TestPurgeMakesRoomOnFullDisks_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	withDisks(t, 3, func(d *diskSim) {
		for i := range 40 {
			d.wantTaken("a put on empty disks", d.putBytes("n2", fmt.Sprint(i), largestValue(byte(i))), true)
		}
		d.fillAndSettle(simReserve - 4<<20)
		d.mustRefuse("n2", nodeerr.DiskFull)

		d.wantTaken("the purge", d.writeOp(todo.Op{Kind: todo.PurgeList, List: bytesList}), true)
		d.await("writes to resume", func() bool { _, err := d.add("n2", "bob", WriteOptions{}); return err == nil })

		// The log cannot use free pages.
		d.fillAndSettle(simReserve/2 - 1)
		d.mustRefuse("n2", nodeerr.DiskFull)
		d.wantNoExit()
	})
}

// A restart frees the replica's pages by copying its rows, which are about 4 MiB here.
func TestRestartIsAdvisedOnlyIfTheCopyFits(t *testing.T) {
	withDisks(t, 2, func(d *diskSim) {
		for i := range 50 {
			d.wantTaken("a put on empty disks", d.putBytes("n2", fmt.Sprint(i), largestValue(byte(i))), true)
		}
		d.wantTaken("the purge", d.writeOp(todo.Op{Kind: todo.PurgeList, List: bytesList}), true)
		advisesRestart := func() bool { return d.node("n1").Cluster().Members[1].Report.Reclaimable > 0 }

		d.fillDisks(simReserve)
		d.await("the advice to restart", advisesRestart)
		d.fillDisks(1 << 20)
		d.await("the advice to end", func() bool { return !advisesRestart() })
	})
}

func TestNoWritePassesAfterAStartOnAFullDisk(t *testing.T) {
	withDisks(t, 1, func(d *diskSim) {
		d.mustAddEntries("n1", 1)
		d.crash("n1")
		d.disks["n1"].free.Store(0)
		d.mustStart("n1", nil)
		d.mustRefuse("n1", nodeerr.DiskFull)
	})
}

// No time passes between these puts, so no disk is measured. Half of the 48 spare MiB may hold 16 of them three times.
func TestFastWriterWaitsForTheNextMeasurement_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	withDisks(t, 1, func(d *diskSim) {
		d.crash("n1")
		d.disks["n1"].free.Store(50 << 20)
		d.mustStart("n1", func(c *Config) { c.DiskReserve = 4 << 20 })

		var err error
		puts := 0
		for ; puts < 100 && err == nil; puts++ {
			err = d.putBytes("n1", "k", largestValue(byte(puts)))
		}
		if kindOf(err) != nodeerr.Overloaded || puts != 16+1 {
			t.Errorf("put %d gave %v, want put 17 to be told to try again", puts, err)
		}
		d.mustAddEntries("n1", 1)
		d.await("large puts to resume", func() bool { return d.putBytes("n1", "k", largestValue(0)) == nil })
	})
}

// With no spare room, one write passes between two measurements. Permanent deletions do not wait for that.
func TestPurgeDoesNotWaitForTheNextMeasurement(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		d.mustAddEntries("n1", 1)
		d.fillAndSettle(simReserve / 2)
		purge := todo.Op{Kind: todo.Delete, List: bytesList, Key: "missing", MissingOK: true, Purge: true}
		for range 3 {
			d.wantTaken("a permanent deletion", d.writeOp(purge), true)
		}
	})
}

func TestOnlyDeletesWithSubtasksAreLarge(t *testing.T) {
	withDisks(t, 1, func(d *diskSim) {
		n := d.node("n1")
		write := func(ops ...todo.Op) {
			if res, err := n.Write(d.t.Context(), todo.Command{Ops: ops}, WriteOptions{}); err != nil || res.Code != todo.OK {
				t.Fatalf("got code %d, %v, want OK", res.Code, err)
			}
		}
		wantLarge := func(op todo.Op, want bool) {
			op.List = "tree"
			if got := n.mayBeLarge(&todo.Command{Ops: []todo.Op{op}}, ""); got != want {
				t.Errorf("kind %d of to-do %d%s is large: %v, want %v", op.Kind, op.ID, op.Key, got, want)
			}
		}

		write(todo.Op{Kind: todo.Put, List: "tree", Key: "top", Fields: todo.Fields{Title: "top"}},
			todo.Op{Kind: todo.Add, List: "tree", ParentOf: 1, Fields: todo.Fields{Title: "below"}})
		wantLarge(todo.Op{Kind: todo.Delete, ID: 1}, true)
		wantLarge(todo.Op{Kind: todo.Delete, Key: "top"}, true)
		wantLarge(todo.Op{Kind: todo.Patch, ID: 1, Next: &todo.Next{}}, true)
		wantLarge(todo.Op{Kind: todo.Patch, ID: 1}, false)
		wantLarge(todo.Op{Kind: todo.Delete, ID: 2}, false)
		wantLarge(todo.Op{Kind: todo.Delete, Key: "missing"}, false)

		write(todo.Op{Kind: todo.Delete, List: "tree", ID: 1})
		wantLarge(todo.Op{Kind: todo.Untrash, ID: 1}, true)
		wantLarge(todo.Op{Kind: todo.Purge, ID: 1}, true)
		wantLarge(todo.Op{Kind: todo.Purge, ID: 2}, false)
	})
}

// The log cannot use the replica's free pages. If it were kept for the absent node, it would grow until all writes are refused.
func TestLogOfTightDiskIsCutWhileANodeIsOff(t *testing.T) {
	withDisks(t, 3, func(d *diskSim) {
		off := d.followers()[0]
		d.crash(off)
		d.addAtLeader(20)
		missed := d.appliedIndex(d.leader().id) - 10

		d.fillAndSettle(simReserve)
		if d.leader().group().Compacted(missed) {
			t.Error("the log was cut although there is room for it")
		}

		d.fillAndSettle(simReserve * 5 / 8)
		for _, id := range d.running() {
			d.await(id+" to cut its log", func() bool { return d.groupOf(id).Compacted(missed) })
		}
		d.mustStart(off, nil)
		d.checkAckedWrites()
	})
}

// The free space stays the same. The changes take 24 MiB of the replica, and all but 1 MiB of them become room.
func TestLowerEventsMiBMakesRoomOnFullDisks(t *testing.T) {
	withDisks(t, 1, func(d *diskSim) {
		n := d.node("n1")
		for turn := range 60 {
			var ops []todo.Op
			for i := range 25 {
				fields := todo.Fields{Title: "job", More: &todo.More{Notes: strings.Repeat(fmt.Sprint(turn%10), 16_000)}}
				ops = append(ops, todo.Op{Kind: todo.Put, List: "queue", Key: fmt.Sprint(i), Fields: fields})
			}
			_, err := n.Write(d.t.Context(), todo.Command{Ops: ops}, WriteOptions{})
			d.wantNoError(err)
		}
		time.Sleep(5 * time.Second) // for the last flush
		d.fillAndSettle(simReserve - d.groupOf("n1").replica.Space().Free - 4<<20)
		d.mustRefuse("n1", nodeerr.DiskFull)

		d.wantNoError(n.SetSettings(d.t.Context(), fsm.Settings{EventsMiB: 1}, fsm.Root))
		d.await("writes to resume", func() bool { _, err := d.add("n1", "bob", WriteOptions{}); return err == nil })
	})
}

// Every node warns of a member that could not store a snapshot beside its replica. Writes go on.
func TestDiskWithoutRoomForASecondReplicaIsTight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &diskSim{newSim(t)}
		d.set = func(c *Config) { c.DiskReserve = 64 << 10 } // so that the reserve makes no disk tight
		d.startCluster(3)
		for i := range 4 {
			d.wantTaken("a put on empty disks", d.putBytes("n1", fmt.Sprint(i), largestValue(byte(i))), true)
		}

		d.disks["n3"].free.Store(3 * 512 << 10)
		for _, id := range d.ids {
			d.awaitSeen(id, "n3", diskmeter.Tight)
		}
		d.mustAddEntries("n3", 1)

		d.disks["n3"].free.Store(8 << 20)
		d.awaitSeen("n1", "n3", diskmeter.OK)
	})
}

// The leader's disk is the first to run low, because it writes first.
func TestLeaderHandsOverOnlyForClearlyMoreRoom_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	withDisks(t, 3, func(d *diskSim) {
		leader := d.leader().id
		d.fillAndSettle(simReserve + 4<<20)
		d.wantNoElection(func(string) {
			d.disks[leader].free.Store(simReserve - 4<<20)
			d.awaitState(leader, diskmeter.Low)
			time.Sleep(time.Second)
		})

		roomy := d.followers()[0]
		d.disks[roomy].free.Store(2 * simReserve)
		d.await("the node with room to lead", func() bool { l := d.leader(); return l != nil && l.id == roomy })
	})
}
