package diskmeter

import "todod/fsm/boltstore"

// The reserve is for leader changes, log truncation, flushes of the replica and permanent deletions while other writes are
// refused. The room of a disk is its free space and the free pages of the replica, which never gives them back.

const (
	// minReserve and maxReserve bound the default reserve, in bytes. Half of the least holds two segments of the log.
	minReserve = 32 << 20
	maxReserve = 64 << 20
	// largeReserves is the room that large values and uploads need, in reserves. The rest is kept for to-dos.
	largeReserves = 4
)

// Fill says how full a disk is, by the writes that it still takes. Nodes send it to each other: never renumber it.
type Fill uint8

// The fills, from empty to full.
const (
	Roomy      Fill = 0 // it takes all writes
	NearlyFull Fill = 1 // less room than four reserves: it takes no large values or uploads
	Full       Fill = 2 // less room than the reserve: it takes only permanent deletions
	Exhausted  Fill = 3 // less free space than half the reserve: it takes no writes of clients
)

// defaultReserve returns 2 % of a disk's size, within the bounds.
func defaultReserve(size int64) int64 { return min(max(size/50, minReserve), maxReserve) }

// WatchReplica makes the meter report the replica's size, and count its free pages as room. Call it before any concurrent use.
func (m *Meter) WatchReplica(space func() boltstore.Space) error {
	m.replicaSpace = space
	free, err := m.Free()
	if err != nil {
		return err
	}
	m.fill.Store(uint32(m.fillAt(free, 0)))
	m.free.Store(free)
	m.assess(0, 0)
	return nil
}

// Fill returns the fill at the last measurement.
func (m *Meter) Fill() Fill { return Fill(m.fill.Load()) }

// NearsFloor reports whether the free space approaches the half of the reserve below which no write is taken.
func (m *Meter) NearsFloor() bool { return m.free.Load() < m.cfg.Reserve*3/4 }

// setFree records the free space and updates the fill. That falls only with a margin, so that it does not flap.
func (m *Meter) setFree(free int64) {
	m.free.Store(free)
	fill := m.fillAt(free, 0)
	if previous := m.Fill(); fill < previous {
		fill = min(previous, m.fillAt(free, m.cfg.Reserve/8))
	}
	m.fill.Store(uint32(fill))
}

// fillAt returns the fill with so much free space, if each limit were higher by margin.
func (m *Meter) fillAt(free, margin int64) Fill {
	reserve := m.cfg.Reserve
	room := free + m.replicaSpace().Free
	switch {
	case reserve < 0:
		return Roomy
	case free < reserve/2: // without the margin, because only a deletion may get the disk out of here
		return Exhausted
	case room < reserve+margin, free < reserve/2+margin:
		return Full
	case room < largeReserves*reserve+margin:
		return NearlyFull
	}
	return Roomy
}

// spare returns Health.Spare. It ends at half the reserve, so that a fast writer cannot block permanent deletions.
func (m *Meter) spare() int64 {
	if m.cfg.Reserve < 0 {
		return 0
	}
	return max(m.free.Load()-m.cfg.Reserve/2, 1)
}
