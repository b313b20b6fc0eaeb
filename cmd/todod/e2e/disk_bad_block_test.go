// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"context"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"todod/fsm"
)

const blockSize = 4096

// badBlock is a block of a lossyDisk that fails with EIO, until it is overwritten whole or cut off.
type badBlock struct {
	in any // a *diskFile, or a *diskDir that cannot be listed; nil for none
	at int
}

func (b *badBlock) touches(f *diskFile, from, to int) bool {
	return b.in == f && from < b.at+blockSize && to > b.at
}

// refusesWrite reports whether a write fails, because the rest of the block would have to be read for it.
func (b *badBlock) refusesWrite(f *diskFile, from, to int) bool {
	if b.in == f && from <= b.at && to >= min(b.at+blockSize, len(f.live)) {
		b.in = nil
	}
	return b.touches(f, from, to)
}

// spoil makes the block at an offset of a file unreadable. The kernel must not have it in its cache.
func (d *lossyDisk) spoil(name string, offset int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.bad = badBlock{d.root, offset - offset%blockSize}
	for part := range strings.SplitSeq(name, "/") {
		d.bad.in = d.bad.in.(*diskDir).live[part]
	}
}

// heal makes the bad block readable again.
func (d *lossyDisk) heal() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.bad.in = nil
}

// checksums returns a checksum of each file by its path, bad blocks included.
func (d *lossyDisk) checksums() map[string]uint32 {
	d.mu.Lock()
	defer d.mu.Unlock()
	sums := map[string]uint32{}
	d.root.addChecksums("", sums)
	return sums
}

func (p *diskDir) addChecksums(dir string, sums map[string]uint32) {
	for name, what := range p.live {
		switch what := what.(type) {
		case *diskDir:
			what.addChecksums(path.Join(dir, name), sums)
		case *diskFile:
			sums[path.Join(dir, name)] = crc32.ChecksumIEEE(what.live)
		}
	}
}

// Link lets a recovery keep a file that it cannot copy.
func (n *dirNode) Link(ctx context.Context, target fs.InodeEmbedder, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	defer n.d.mu.Unlock()
	if !n.d.change(ctx) {
		return nil, syscall.EINTR
	}
	file := target.(*fileNode).f
	n.p.do(func(names map[string]any) { names[name] = file })
	return n.child(ctx, file, out), 0
}

// Setattr accepts the owner that a recovery gives to a folder.
func (n *dirNode) Setattr(ctx context.Context, h fs.FileHandle, _ *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	return n.Getattr(ctx, h, out)
}

// Each block of a replica is unreadable in turn. A start finds the damage, or the replica can still be sent to another node.
// Otherwise a node would exit at each attempt to send it, and no start would repair it.
// Zeros are sent in place of a free page that cannot be read.
func TestE2EReplicaWithABadBlock(t *testing.T) {
	skipInShortRace(t)
	n := newGroup(t, 1).nodes[0]
	n.add("home", "Milk")
	n.terminate()
	file := filepath.Join(n.Data, n.ID, "replica.db")
	sound, err := os.ReadFile(file)
	must(t, err)

	disk := newLossyDisk(t, 1)
	damaged, sent := 0, 0
	for block := range int(usedSize(t, file)) / blockSize {
		must(t, os.WriteFile(filepath.Join(disk.dir, "replica.db"), sound, 0o600))
		disk.writeBack()
		disk.powerCycle()
		disk.spoil("replica.db", block*blockSize)
		replica, err := fsm.Open(fsm.Config{Dir: disk.dir, Fatal: func(err error) { t.Errorf("block %d: %v", block, err) }})
		if errors.Is(err, fsm.ErrCorrupt) {
			damaged++
			continue
		}
		must(t, err)
		wantSoundSnapshot(t, replica)
		must(t, replica.Close())
		sent++
	}
	if damaged == 0 || sent == 0 {
		t.Errorf("%d blocks were in use, and %d were free", damaged, sent)
	}
}

func wantSoundSnapshot(t *testing.T, replica *fsm.Replica) {
	t.Helper()
	list, err := replica.Snapshots().List()
	must(t, err)
	_, stream, err := replica.Snapshots().Open(list[0].ID)
	must(t, err)
	defer stream.Close()
	received, err := io.ReadAll(stream)
	must(t, err)
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "replica.db"), received, 0o600))
	must(t, fsm.Check(dir))
}
