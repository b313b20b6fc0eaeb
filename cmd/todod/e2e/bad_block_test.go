// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"context"
	"hash/crc32"
	"path"
	"strings"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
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
