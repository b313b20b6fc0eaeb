// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"context"
	"math/rand/v2"
	"os"
	"sync"
	"testing"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"todod/deploy/need"
)

// lossyDisk is a FUSE disk that gives only the durability that POSIX guarantees. Writes are visible immediately, but only synced
// data is sure to survive a power failure. Each unsynced 512-byte sector and file length is kept or lost independently. Of a
// folder's unsynced name changes, a random prefix survives.
type lossyDisk struct {
	t      *testing.T
	dir    string // where it is mounted
	server *fuse.Server

	mu     sync.Mutex // guards all below, and the files
	random *rand.Rand
	root   *diskDir
	inode  uint64

	left  int           // changes until the power fails; negative means never
	down  chan struct{} // closed when the power fails; later changes block
	harsh bool          // a power failure loses all unsynced sectors, and syncing a file syncs all
	syncs int
	kept  int // sectors that were not synced when the power failed
	lost  int

	failing string // the path whose sync will fail, below dir; a rename does not count
	failIn  int    // syncs of that path until one fails; 0 if none will
	bad     badBlock
}

const sector = 512

// diskFile holds the visible and the durable content of a file.
type diskFile struct {
	ino         uint64
	live, saved []byte
	dirty       map[int]bool // sectors written since the last sync
}

// diskDir holds the visible and the durable entries of a folder, and its unsynced changes.
type diskDir struct {
	ino         uint64
	live, saved map[string]any // *diskFile or *diskDir
	pending     []func(names map[string]any)
}

// newLossyDisk mounts an empty disk.
func newLossyDisk(t *testing.T, seed uint64) *lossyDisk {
	t.Helper()
	needLinux(t)
	d := &lossyDisk{t: t, dir: t.TempDir(), random: rand.New(rand.NewPCG(seed, 1)), left: -1, down: make(chan struct{})}
	d.root = d.newDir()
	if err := d.mount(); err != nil {
		need.Skip(t, need.Root(), err)
	}
	t.Cleanup(func() { detachMount(d.dir) })
	return d
}

func (d *lossyDisk) mount() (err error) {
	opt := &fs.Options{MountOptions: fuse.MountOptions{DirectMountStrict: true, FsName: "todod-test", MaxWrite: 1 << 19}}
	d.server, err = fs.Mount(d.dir, &dirNode{d: d, p: d.root}, opt)
	return err
}

// failAfter cuts the power after the given number of changes. The next change blocks, and the returned channel is closed.
func (d *lossyDisk) failAfter(changes int) <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.left = changes
	return d.down
}

// failSync makes the nth sync of a path fail. As on Linux, the unwritten sectors stay visible, and no later sync writes them.
func (d *lossyDisk) failSync(path string, nth int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failing, d.failIn = path, nth
}

// syncFails counts a sync, and reports whether it fails. The caller holds mu.
func (d *lossyDisk) syncFails(n *fs.Inode) bool {
	d.syncs++
	if d.failIn == 0 || n.Path(nil) != d.failing {
		return false
	}
	d.failIn--
	return d.failIn == 0
}

// writeBack makes everything durable, as the kernel does after a while.
func (d *lossyDisk) writeBack() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.root.syncAll()
}

func (p *diskDir) syncAll() {
	p.sync()
	for _, what := range p.live {
		switch what := what.(type) {
		case *diskDir:
			what.syncAll()
		case *diskFile:
			what.sync()
		}
	}
}

func (p *diskDir) sync() {
	for _, do := range p.pending {
		do(p.saved)
	}
	p.pending = nil
}

// change locks mu for a change to the disk. It returns false if the power has failed.
func (d *lossyDisk) change(ctx context.Context) bool {
	d.mu.Lock()
	if d.left > 0 {
		d.left--
	}
	if d.left != 0 {
		return true
	}
	select {
	case <-d.down:
	default:
		close(d.down)
	}
	d.mu.Unlock()
	<-ctx.Done() // until its process is killed
	d.mu.Lock()
	return false
}

// powerCycle simulates a power failure and a reboot. All processes that used the disk must have exited.
func (d *lossyDisk) powerCycle() {
	d.t.Helper()
	must(d.t, d.server.Unmount())
	d.mu.Lock()
	d.crashDir(d.root)
	d.left, d.down = -1, make(chan struct{})
	d.mu.Unlock()
	must(d.t, d.mount())
}

func (d *lossyDisk) crashDir(p *diskDir) {
	for _, do := range p.pending[:d.random.IntN(len(p.pending)+1)] {
		do(p.saved)
	}
	p.pending = nil
	p.live = map[string]any{}
	for name, what := range p.saved {
		p.live[name] = what
		switch what := what.(type) {
		case *diskDir:
			d.crashDir(what)
		case *diskFile:
			d.crashFile(what)
		}
	}
}

func (d *lossyDisk) crashFile(f *diskFile) {
	size := len(f.saved)
	if d.random.IntN(2) == 0 {
		size = len(f.live)
	}
	after := make([]byte, size)
	copy(after, f.saved)
	keep := d.random.Float64() // the fraction of this file's dirty sectors that survive
	if d.harsh {
		keep = 0
	}
	for s := range f.dirty {
		from, to := s*sector, min((s+1)*sector, len(f.live))
		if from >= size || d.random.Float64() >= keep {
			d.lost++
			continue
		}
		d.kept++
		copy(after[from:], f.live[from:max(from, to)])
	}
	f.live, f.saved, f.dirty = after, append([]byte(nil), after...), map[int]bool{}
}

func (d *lossyDisk) newDir() *diskDir {
	d.inode++
	return &diskDir{ino: d.inode, live: map[string]any{}, saved: map[string]any{}}
}

func (d *lossyDisk) newFile() *diskFile {
	d.inode++
	return &diskFile{ino: d.inode, dirty: map[int]bool{}}
}

// do changes a folder's entries. The change is visible immediately and durable after the next sync.
func (p *diskDir) do(f func(names map[string]any)) {
	f(p.live)
	p.pending = append(p.pending, f)
}

func (f *diskFile) resize(size int) {
	if size <= len(f.live) {
		f.live = f.live[:size]
		return
	}
	old := len(f.live)
	if size > cap(f.live) {
		f.live = append(make([]byte, 0, size+size/4), f.live...)
	}
	f.live = f.live[:size]
	clear(f.live[old:])
	for s := old / sector; s <= (size-1)/sector; s++ {
		f.dirty[s] = true
	}
}

func (f *diskFile) sync() {
	if len(f.saved) > len(f.live) {
		f.saved = f.saved[:len(f.live)]
	}
	f.saved = append(f.saved, make([]byte, len(f.live)-len(f.saved))...)
	for s := range f.dirty {
		if from := s * sector; from < len(f.live) {
			copy(f.saved[from:], f.live[from:min(from+sector, len(f.live))])
		}
	}
	clear(f.dirty)
}

// On the simulated disk, synced data survives a power cut, and unsynced data is partly lost.
func TestE2ELossyDisk(t *testing.T) {
	d := newLossyDisk(t, 1)
	for range 20 {
		synced, err := os.Create(d.dir + "/synced")
		must(t, err)
		block := make([]byte, 64*sector)
		for i := range block {
			block[i] = 'a'
		}
		for _, do := range []func() error{
			func() error { _, err := synced.Write(block); return err }, synced.Sync,
			func() error { folder, err := os.Open(d.dir); must(t, err); defer folder.Close(); return folder.Sync() },
			func() error { _, err := synced.Write(block); return err }, synced.Close,
		} {
			must(t, do())
		}
		must(t, os.WriteFile(d.dir+"/name", block, 0o600))
		d.powerCycle()
		got, err := os.ReadFile(d.dir + "/synced")
		must(t, err)
		if len(got) < len(block) || string(got[:len(block)]) != string(block) {
			t.Fatal("synced data was lost")
		}
		must(t, os.Remove(d.dir+"/synced"))
		_ = os.Remove(d.dir + "/name") // it may be gone
	}
	if d.kept == 0 || d.lost == 0 {
		t.Errorf("%d unsynced sectors were kept and %d lost", d.kept, d.lost)
	}
}
