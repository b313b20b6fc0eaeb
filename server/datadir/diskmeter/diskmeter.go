// Package diskmeter measures the disk of a node: whether writes return, how long they take, and how much room is left.
package diskmeter

import (
	"log/slog"
	"sync/atomic"
	"time"

	"todod/fsm"
	"todod/fsm/boltstore"
	"todod/server/datadir"
)

// State is the state of a disk.
type State string

// The states of a disk.
const (
	OK      State = "ok"
	Low     State = "low"     // less room than the reserve
	Slow    State = "slow"    // most writes take longer than SlowWrite
	Stalled State = "stalled" // a write has not returned for 3 seconds
	Tight   State = "tight"   // it takes no large values, or no second replica. Only Health.Shown returns it
)

const (
	// TickEvery is the unit for the age of a write. After StallTicks the disk counts as stalled; on a busy machine an fsync
	// may take a second. After probeTicks without a write a probe is sent, or after rareProbeTicks while nothing
	// depends on it. Each probe wears an SD card.
	TickEvery      = 250 * time.Millisecond
	StallTicks     = 12
	probeTicks     = 2
	rareProbeTicks = 120
	// minSamples is the number of writes from which a disk may count as slow.
	minSamples = 3
	// Every SlowTicks the disk counts as slow if most writes since then took longer than SlowWrite. A good disk takes
	// 0.1 to 10 ms.
	SlowTicks = 20
	SlowWrite = 250 * time.Millisecond
)

// Health is a node's report on its disk.
type Health struct {
	State  State `json:"state"`
	Free   int64 `json:"free"`   // bytes
	Fresh  int64 `json:"fresh"`  // ms since the newest finished write began
	Oldest int64 `json:"oldest"` // ms since the oldest pending write began

	Fill Fill `json:"fill,omitempty"`
	// Spare is how many bytes of free space writes may take before the next report. 0 is no limit.
	Spare int64 `json:"spare,omitempty"`
	// Replica is the size of the node's replica in bytes, 0 if unknown. A snapshot needs as much free space beside it.
	Replica int64 `json:"replica,omitempty"`
}

// MayLead reports whether a node with such a disk should lead.
func (h Health) MayLead() bool { return h.State != Low && h.State != Stalled }

// Shown returns the state for operators. Between nodes, a tight disk counts as any other that takes writes.
func (h Health) Shown() State {
	isTight := h.Fill == NearlyFull || h.Free < h.Replica
	if isTight && h.State != Low && h.State != Stalled {
		return Tight
	}
	return h.State
}

// Config configures a Meter.
type Config struct {
	Disk    datadir.Disk // closed by the Meter
	Reserve int64        // bytes of room below which the disk is low; 0 for the default, negative for none
	Log     *slog.Logger
	Failed  func(error)  // called with a disk error
	Rarely  func() bool  // reports whether rare probes are enough now; nil for never
	Present func() error // returns an error if the node's files are gone; nil for never. It may wait for the disk
}

// Meter measures a disk. All methods but Tick may be called concurrently.
type Meter struct {
	cfg     Config
	writes  *datadir.PendingWrites
	free    atomic.Int64
	fill    atomic.Uint32 // a Fill
	probing atomic.Bool   // a probe is in progress
	health  atomic.Pointer[Health]
	written atomic.Int64 // writes since slow was last set
	late    atomic.Int64 // those of them that took longer than SlowWrite
	slow    atomic.Bool  // most writes take longer than SlowWrite
	recent  recentSyncs

	replicaSpace func() boltstore.Space // see WatchReplica

	ticksSinceProbe uint64 // ticks since the last probe
	wasLate         bool   // a write was late before slow was last set
	windowTicks     uint64 // ticks since slow was last set
}

// New returns a Meter that has measured the free space.
func New(cfg Config) (*Meter, error) {
	m := &Meter{cfg: cfg, writes: datadir.NewPendingWrites()}
	m.replicaSpace = func() boltstore.Space { return boltstore.Space{} }
	free, size, err := cfg.Disk.Room()
	if err != nil {
		return nil, err
	}
	if cfg.Reserve == 0 {
		m.cfg.Reserve = defaultReserve(size)
	}
	m.setFree(free)
	m.assess(0, 0)
	return m, nil
}

// Close closes the disk. It does not wait for a probe.
func (m *Meter) Close() error { return m.cfg.Disk.Close() }

// Writes returns the tracker for the log's pending writes.
func (m *Meter) Writes() *datadir.PendingWrites { return m.writes }

// Health returns the state of the disk at the last tick.
func (m *Meter) Health() Health { return *m.health.Load() }

// Low reports whether the disk is too full for ordinary writes.
func (m *Meter) Low() bool { return m.Fill() >= Full }

// Slow reports whether most writes take longer than SlowWrite.
func (m *Meter) Slow() bool { return m.slow.Load() }

// Reserve returns the reserve in bytes, negative for none.
func (m *Meter) Reserve() int64 { return m.cfg.Reserve }

// Free measures the free space in bytes.
func (m *Meter) Free() (int64, error) {
	free, _, err := m.cfg.Disk.Room()
	return free, err
}

// HasRoom reports whether size bytes can be written without using the reserve.
func (m *Meter) HasRoom(size int64) (bool, error) {
	free, _, err := m.cfg.Disk.Room()
	return free-size >= max(m.cfg.Reserve, 0), err
}

// Tick updates the disk's health and returns the old and new values. Call it every TickEvery. It never waits for the disk.
func (m *Meter) Tick() (was, now Health) {
	oldest, fresh := m.writes.Tick() // ticks since the oldest pending write, and the newest finished one, began
	m.ticksSinceProbe++
	if m.ticksSinceProbe >= probeTicks && m.probing.CompareAndSwap(false, true) {
		m.ticksSinceProbe = 0
		// The probe writes only if no other write has finished recently. On a stalled disk it may never return.
		go m.probe(fresh < m.probeAfter())
	}
	m.windowTicks++
	if m.windowTicks >= SlowTicks {
		m.windowTicks = 0
		m.updateSlow() // the disk is slow if most writes of this window were late
	}
	was = m.Health()
	return was, m.assess(oldest, fresh)
}

// probeAfter returns the ticks without a write after which the disk is probed. A late write calls for more samples,
// unless the disk is known to be slow.
func (m *Meter) probeAfter() uint64 {
	staysFast := m.late.Load() == 0 && !m.wasLate
	staysSlow := m.slow.Load() && m.SyncTime() > SlowWrite
	if m.cfg.Rarely != nil && m.cfg.Rarely() && (staysFast || staysSlow) {
		return rareProbeTicks
	}
	return probeTicks
}

// Wrote records how long a write took.
func (m *Meter) Wrote(took time.Duration) {
	m.recent.add(took)
	m.written.Add(1)
	if took > SlowWrite {
		m.late.Add(1)
	}
}

// updateSlow updates slow. A few late writes do not count: the process may have been stopped.
func (m *Meter) updateSlow() {
	if m.written.Load() < minSamples { // they count in the next window
		return
	}
	late, all := m.late.Swap(0), m.written.Swap(0)
	m.wasLate = late > 0
	slow := late > all/2
	if slow && !m.slow.Load() {
		m.cfg.Log.Warn("the disk is slow: most writes take too long", "late", late, "writes", all, "limit", SlowWrite)
	}
	m.slow.Store(slow)
}

// probe measures the free space and looks for the node's files. It also writes to the disk, unless a write has finished recently.
func (m *Meter) probe(wroteRecently bool) {
	defer m.probing.Store(false)

	writeID := m.writes.Begin() // a probe that hangs then shows as a stalled disk
	free, _, err := m.cfg.Disk.Room()
	if err == nil && m.cfg.Present != nil {
		err = m.cfg.Present()
	}
	if err == nil && !wroteRecently {
		began := time.Now()
		err = m.cfg.Disk.Probe()
		m.Wrote(time.Since(began))
	}

	switch {
	case fsm.Exhausted(err): // the process lacks resources, which says nothing about the disk
		m.writes.Drop(writeID)
		return
	case err != nil:
		m.cfg.Failed(err)
		return
	case wroteRecently: // statfs alone does not show that the disk responds
		m.writes.Drop(writeID)
	default:
		m.writes.End(writeID)
	}
	m.setFree(free)
}

// assess derives the state of the disk from the age of its writes in ticks.
func (m *Meter) assess(oldest, fresh uint64) Health {
	h := Health{State: OK, Free: m.free.Load(), Fresh: millis(fresh), Oldest: millis(oldest)}
	h.Fill, h.Spare = m.Fill(), m.spare()
	h.Replica = m.replicaSpace().Size
	switch {
	case oldest >= StallTicks:
		h.State = Stalled
	case h.Fill >= Full:
		h.State = Low
	case m.slow.Load():
		h.State = Slow
	}
	m.health.Store(&h)
	return h
}

func millis(ticks uint64) int64 { return int64(ticks) * TickEvery.Milliseconds() }
