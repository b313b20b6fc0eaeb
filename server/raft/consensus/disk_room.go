package consensus

import (
	"math"
	"slices"
	"sync/atomic"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/datadir/diskmeter"
	"todod/server/nodeerr"
)

const (
	// reportTicks is how many ticks of the disk watch may pass until a write shows in the report of a peer's disk.
	reportTicks = 8
	// storedCopies is how many times a disk may hold the bytes of a command: in the log, as a row, and as a change.
	storedCopies = 3
	// maxSmallCommand is the size in bytes up to which a command may use the half of the spare room that larger ones cannot
	// take. So a fast writer of large commands does not hold up people's to-dos.
	maxSmallCommand = 4 << 10
)

// clusterRoom is what a leader knows about the room on the disks of a majority.
//
// A fast writer could fill a disk between two of its reports. So the leader also counts the bytes that it has admitted lately.
type clusterRoom struct {
	fill         atomic.Uint32 // a diskmeter.Fill
	spare        atomic.Int64  // see diskmeter.Health.Spare; here 0 is no room
	small, large admittedBytes
}

// admittedBytes counts the bytes of admitted commands.
type admittedBytes struct {
	total    atomic.Int64
	reported atomic.Int64       // those of them that the reports include
	history  [reportTicks]int64 // total at each of the last ticks, the oldest first
}

func (a *admittedBytes) tick() {
	a.reported.Store(a.history[0])
	copy(a.history[:], a.history[1:])
	a.history[reportTicks-1] = a.total.Load()
}

// unreportedRoom returns the room in bytes that the commands which no report includes may have taken.
func (a *admittedBytes) unreportedRoom() int64 {
	return (a.total.Load() - a.reported.Load()) * storedCopies
}

// tick lets time pass for the admitted bytes. Only the disk watch calls it.
func (r *clusterRoom) tick() {
	r.small.tick()
	r.large.tick()
}

// admit counts the bytes of a command. It returns false if the commands that no report includes may have taken the room.
func (r *clusterRoom) admit(size int) bool {
	spare := r.spare.Load()
	small := r.small.unreportedRoom()
	large := r.large.unreportedRoom()
	if size > maxSmallCommand {
		if small+large > spare/2 {
			return false
		}
		r.large.total.Add(int64(size))
		return true
	}

	large = min(large, spare/2) // the last large command may have gone far beyond its half
	if small+large > spare {
		return false
	}
	r.small.total.Add(int64(size))
	return true
}

// judgeRoom updates d.room from the fullest disk of the majority that has most room. It sets no limit while no majority is
// up, since voters that are down cannot be judged.
func (d *diskWatch) judgeRoom() {
	allVoters := voters(d.g.configuration())
	var fills []diskmeter.Fill
	var spares []int64
	for _, v := range allVoters {
		disk, down := d.Health(), false
		if id := string(v.ID); id != d.g.id {
			p, _ := d.g.peers.state(id) // a voter that never answered does not count as down
			disk, down = p.lastPong.Disk, p.down
		}
		if disk.State == diskmeter.Low { // 0.12.0 reports no fill
			disk.Fill = max(disk.Fill, diskmeter.Full)
		}
		if disk.Spare == 0 {
			disk.Spare = math.MaxInt64
		}
		if !down {
			fills = append(fills, disk.Fill)
			spares = append(spares, disk.Spare)
		}
	}

	fill, spare := diskmeter.Roomy, int64(math.MaxInt64)
	if majority := len(allVoters)/2 + 1; len(fills) >= majority {
		slices.Sort(fills)
		slices.Sort(spares)
		fill, spare = fills[majority-1], spares[len(spares)-majority]
	}
	d.room.fill.Store(uint32(fill))
	d.room.spare.Store(spare)
}

func (d *diskWatch) majorityFill() diskmeter.Fill { return diskmeter.Fill(d.room.fill.Load()) }

// The refusals of a write for which the disks of a majority have no room.
var (
	errNearlyFull = nodeerr.Refuse(nodeerr.DiskFull,
		"the disks are too full for large values and files: delete some permanently, or free other space on the nodes")
	errFull = nodeerr.Refuse(nodeerr.DiskFull,
		"the disks are full on too many nodes: delete data permanently, or free other space on the nodes")
	errExhausted = nodeerr.Refuse(nodeerr.DiskFull,
		"the disks are full on too many nodes: free some space, and the cluster accepts writes again")
	errFillsFast = nodeerr.Refuse(nodeerr.Overloaded, "the disks are filling up fast: try again")
)

// admitWrite returns an error if the disks cannot take a command now. Full disks only block to-do commands and chunks.
// Others are small.
func (d *diskWatch) admitWrite(cmd *machine.Command) error {
	if err := d.checkStalled(); err != nil {
		return err
	}
	if cmd.Type != fsm.TypeTodo && cmd.Type != fsm.TypeChunk {
		return nil
	}

	switch fill := d.majorityFill(); {
	case fill == diskmeter.Exhausted:
		return errExhausted
	case fill == diskmeter.Full && !fsm.OnlyDeletesPermanently(cmd):
		return errFull
	case fill == diskmeter.NearlyFull && isUpload(cmd):
		return errNearlyFull
	case !d.room.admit(len(cmd.Payload)) && !fsm.OnlyDeletesPermanently(cmd):
		return errFillsFast
	}
	return nil
}

// CheckDisks returns an error if the disks of the leader or of a majority cannot take a write of to-dos.
func (l *Leadership) CheckDisks() error {
	if err := l.g.disk.checkStalled(); err != nil {
		return err
	}
	if l.g.disk.majorityFill() >= diskmeter.Full {
		return errFull
	}
	return nil
}

// DisksNearlyFull reports whether the disks of a majority refuse large values, or more.
func (l *Leadership) DisksNearlyFull() bool { return l.g.disk.majorityFill() >= diskmeter.NearlyFull }
