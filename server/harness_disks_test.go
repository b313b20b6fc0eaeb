package server

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/server/datadir/diskmeter"
)

// fakeDisk is a disk that can be made to hang, to fill up and to fail.
type fakeDisk struct {
	free   atomic.Int64
	probes atomic.Int64
	mu     sync.Mutex
	hung   chan struct{} // closed when the disk answers again; nil while it does
	slow   time.Duration // duration of each write
	err    error

	syncTime  atomic.Int64 // of probes and of the log, in ns
	nextStall atomic.Int64 // added once to the next sync, in ns
}

// plentyOfSpace is the free space of a healthy fakeDisk, in bytes.
const plentyOfSpace = 1 << 40

// newFakeDisk returns a healthy disk that is half full.
func newFakeDisk() *fakeDisk {
	d := &fakeDisk{}
	d.free.Store(plentyOfSpace)
	return d
}

func (d *fakeDisk) Room() (free, size int64, err error) { return d.free.Load(), 2 * plentyOfSpace, nil }

func (d *fakeDisk) Close() error { return nil }

// Probe stands for a test write. It is slow, hangs or fails as the test has arranged.
func (d *fakeDisk) Probe() error {
	d.probes.Add(1)
	d.mu.Lock()
	hung, slow, err := d.hung, d.slow, d.err
	d.mu.Unlock()
	time.Sleep(slow)
	d.awaitSyncs(1)
	if hung != nil {
		<-hung
	}
	return err
}

// hang blocks all further probes until resume is called.
func (d *fakeDisk) hang() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hung = make(chan struct{})
}

// resume ends a hang, if there is one.
func (d *fakeDisk) resume() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.hung != nil {
		close(d.hung)
	}
	d.hung = nil
}

// fail makes all further probes return err.
func (d *fakeDisk) fail(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.err = err
}

// awaitSyncs takes as long as a number of syncs on this disk.
func (d *fakeDisk) awaitSyncs(count int) {
	time.Sleep(time.Duration(d.nextStall.Swap(0)))
	time.Sleep(time.Duration(count) * time.Duration(d.syncTime.Load()))
}

// fillDisks sets the free space of all disks, and waits until the nodes have noticed.
func (s *sim) fillDisks(free int64) {
	for _, disk := range s.disks {
		disk.free.Store(free)
	}
	time.Sleep(time.Second)
}

// setSyncTime sets how long each sync of some nodes takes, also after their restart.
func (s *sim) setSyncTime(d time.Duration, ids ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range ids {
		s.disks[id].syncTime.Store(int64(d))
	}
}

// slowDisks sets the sync time of some nodes, and waits until all nodes have measured their disks and links.
// Each node has a client session afterwards.
func (s *sim) slowDisks(syncTime time.Duration, ids ...string) {
	s.t.Helper()
	s.setSyncTime(syncTime, ids...)
	for _, id := range s.running() {
		s.mustAddEntries(id, 2)
	}
	time.Sleep(4 * pingEvery)
}

// diskSim is a sim in which disks fail.
type diskSim struct{ *sim }

// withDisks runs a test with a cluster on fake disks in virtual time.
func withDisks(t *testing.T, size int, test func(*diskSim)) {
	synctest.Test(t, func(t *testing.T) {
		d := &diskSim{newSim(t)}
		d.startCluster(size)
		time.Sleep(time.Second) // until all nodes know each other's disk state
		test(d)
		for _, disk := range d.disks {
			disk.resume()
		}
	})
}

// state returns what a node reports about its disk.
func (d *diskSim) state(id string) diskmeter.State {
	members := d.groupOf(id).Members()
	return members[slices.IndexFunc(members, func(m Member) bool { return m.ID == id })].Disk
}

// awaitState waits until a node reports the given state of its own disk.
func (d *diskSim) awaitState(id string, want diskmeter.State) {
	d.t.Helper()
	d.await(id+"'s disk to be "+string(want), func() bool { return d.state(id) == want })
}

// wantNoExit fails the test if a node has exited.
func (d *diskSim) wantNoExit() {
	d.t.Helper()
	for _, id := range d.running() {
		if why := d.node(id).Err(); why != nil {
			d.t.Errorf("%s exited with %d: %s", id, why.Code, why.Reason)
		}
	}
}
