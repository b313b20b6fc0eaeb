package consensus

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/datadir"
	"todod/server/datadir/diskmeter"
	"todod/server/events"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
)

// diskWatch reacts to a stalled or full disk. The log and the replica report I/O errors themselves (Config.StorageFailed).
//
// Raft does not notice a leader whose disk hangs. Its heartbeats need no disk, so it would lead forever and commit nothing. Such
// a leader exits, since it can no longer transfer leadership. It does so only while the disks of a majority of the voters
// respond. If all nodes share one slow disk, exiting would not help.
type diskWatch struct {
	*diskmeter.Meter
	g            *Group
	transferring atomic.Bool // a leadership transfer is in progress
	room         clusterRoom
}

// newDiskWatch starts measuring the disk of the data folder. A failed measurement stops the node.
func newDiskWatch(g *Group) (d *diskWatch, err error) {
	onFailure := func(err error) {
		switch exit, isExit := errors.AsType[*nodeerr.Exit](err); {
		case g.ctx.Err() != nil: // the group is already stopping
		case isExit:
			g.cfg.End(exit)
		default:
			g.cfg.StorageFailed(err)
		}
	}

	// Without a leader, the election timeout must soon learn that a slow disk has recovered.
	rarely := func() bool { return g.peers.needNoProbes() && (!d.Slow() || g.LeaderID() != "") }
	cfg := diskmeter.Config{
		Disk:    g.cfg.Simulation.Disk,
		Reserve: g.cfg.DiskReserve,
		Log:     g.log,
		Rarely:  rarely,
		Failed:  onFailure,
	}
	if cfg.Disk == nil { // not simulated
		cfg.Present = g.cfg.Folder.CheckPresent
		if cfg.Disk, err = datadir.OpenDisk(g.cfg.Folder.Dir, g.cfg.Simulation.NoSync); err != nil {
			return nil, err
		}
	}

	d = &diskWatch{g: g}
	if d.Meter, err = diskmeter.New(cfg); err != nil {
		return nil, errors.Join(err, cfg.Disk.Close())
	}
	return d, nil
}

// watch reports changes of the disk's state until the group stops. A leader exits if its disk has stalled, and
// transfers leadership if space is low. watch never waits for the disk.
func (d *diskWatch) watch() {
	for tick.Wait(d.g.ctx, tick.Until(diskmeter.TickEvery)) {
		previous, current := d.Tick()
		if current.State != previous.State {
			d.g.cfg.Event(events.Disk(current.State), d.g.id, d.g.raft.CurrentTerm())
			d.g.notifyLeaderChange()
		}
		isLeader := d.g.raft.State() == raft.Leader
		d.room.tick()
		if isLeader {
			d.judgeRoom()
		}
		switch {
		case isLeader && current.State == diskmeter.Stalled:
			d.stopLeading()
		case isLeader && current.State == diskmeter.Low:
			d.transferLeadership()
		}
	}
}

// recordSync records the duration of a log write.
func (d *diskWatch) recordSync(took time.Duration) {
	d.g.metrics.syncs.Observe(took.Seconds())
	d.Wrote(took)
}

// stopLeading stops this node, a leader whose disk has stalled. Heartbeats need no disk, so the node would otherwise
// lead forever and commit nothing.
func (d *diskWatch) stopLeading() {
	if !d.othersHealthy() { // no other node would do better, as when all share one slow disk
		return
	}
	g := d.g
	// Close the port first, because a thread blocked on a dead disk keeps the process's sockets open. The peers would otherwise
	// have to wait for a heartbeat timeout.
	portClosed := make(chan struct{})
	go func() {
		defer close(portClosed)
		_ = g.port.Close()
	}()
	select {
	case <-portClosed:
	case <-time.After(disconnectTimeout):
	}
	g.cfg.End(nodeerr.Exitf(nodeerr.ExitStorage, "the disk has not responded for %s, so another node takes over: check the disk, then start the node again",
		time.Duration(d.Health().Oldest)*time.Millisecond))
}

// othersHealthy reports whether a majority of the voters, without this node, has finished a write that began after this
// node's disk began to hang. Their own state is not enough: nodes on the same disk notice a stall a little later.
func (d *diskWatch) othersHealthy() bool {
	conf := d.g.configuration()
	allVoters := voters(conf)
	healthy := 0
	for _, v := range allVoters {
		p, alive := d.g.peers.state(string(v.ID)) // never alive for this node
		writeAge := time.Duration(p.lastPong.Disk.Fresh)*time.Millisecond + time.Since(p.lastHeard)
		responds := p.lastPong.Disk.State != "" && p.lastPong.Disk.State != diskmeter.Stalled
		if alive && responds && writeAge < freshWithin {
			healthy++
		}
	}
	return healthy > len(allVoters)/2
}

// needNoProbes reports whether no peer needs a recent write of this node's disk for othersHealthy.
func (h *peerHealth) needNoProbes() bool {
	return !h.anyAlive(func(p *peerState) bool {
		return p.lastPong.Disk.Oldest >= hangingWrite.Milliseconds()
	})
}

// hasClearlyMoreRoom reports whether a peer's disk is in order, and has half a reserve more free space than this node's.
// Equal disks fill at the same pace, so a handover among them would only interrupt the writes.
func (d *diskWatch) hasClearlyMoreRoom(peerDisk diskmeter.Health) bool {
	return peerDisk.State == diskmeter.OK && peerDisk.Free >= d.Health().Free+d.Reserve()/2
}

// transferLeadership starts a transfer of leadership to the most up-to-date voter whose disk has clearly more room, if there
// is one. One transfer runs at a time, in the background.
func (d *diskWatch) transferLeadership() {
	g := d.g
	var successor string
	var highestApplied uint64
	for _, v := range voters(g.configuration()) {
		id := string(v.ID)
		p, alive := g.peers.state(id)
		if alive && d.hasClearlyMoreRoom(p.lastPong.Disk) && p.lastPong.Applied >= highestApplied {
			successor, highestApplied = id, p.lastPong.Applied
		}
	}
	if successor == "" || g.leadership.Load() == nil || !d.transferring.CompareAndSwap(false, true) {
		return
	}

	started := g.tasks.Go(func() {
		defer d.transferring.Store(false)
		g.log.Warn("the disk is full, transferring leadership", "peer", successor, "free", d.Health().Free, "reserve", d.Reserve())
		if err := g.transferLeadership(g.ctx, successor); err != nil {
			g.log.Warn("leadership transfer failed, trying again", "err", err)
		}
		tick.Wait(g.ctx, transferPause) // delays the next attempt
	})
	if !started {
		d.transferring.Store(false)
	}
}

// checkStalled returns why this node cannot acknowledge writes now.
func (d *diskWatch) checkStalled() error {
	if d.Health().State != diskmeter.Stalled {
		return nil
	}
	return nodeerr.Refuse(nodeerr.DiskStalled, "the disk of node %s does not respond: try again, or ask another node", d.g.id)
}

// CheckDisk returns an error while this node's disk does not respond.
func (g *Group) CheckDisk() error { return g.disk.checkStalled() }

// ErrNoRoom refuses a file for which the disk has no room.
var ErrNoRoom = nodeerr.Refuse(nodeerr.DiskFull, "the node's data disk does not have enough free space: free some, or ask another node")

// DiskRoom measures the disk's free space, and returns it with the reserve, in bytes. A negative reserve is none.
func (g *Group) DiskRoom() (free, reserve int64, err error) {
	free, err = g.disk.Free()
	return free, g.disk.Reserve(), err
}

// DiskFree returns the disk's free space at the last measurement, in bytes. It does not block.
func (g *Group) DiskFree() int64 { return g.disk.Health().Free }

// CheckRoom returns ErrNoRoom if a file of size bytes would use the disk's reserve.
func (g *Group) CheckRoom(size int64) error {
	fits, err := g.disk.HasRoom(size)
	if err != nil {
		return nodeerr.Refuse(nodeerr.Internal, "the free disk space cannot be measured: %v", nodeerr.Cause(err))
	}
	if !fits {
		return ErrNoRoom
	}
	return nil
}
