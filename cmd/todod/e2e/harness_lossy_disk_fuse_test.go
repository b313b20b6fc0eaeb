// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"context"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// dirNode and fileNode expose diskDir and diskFile through FUSE.
type dirNode struct {
	fs.Inode
	d *lossyDisk
	p *diskDir
}

type fileNode struct {
	fs.Inode
	d *lossyDisk
	f *diskFile
}

func (n *dirNode) child(ctx context.Context, what any, out *fuse.EntryOut) *fs.Inode {
	switch what := what.(type) {
	case *diskDir:
		out.Mode = syscall.S_IFDIR | 0o700
		return n.NewInode(ctx, &dirNode{d: n.d, p: what}, fs.StableAttr{Mode: syscall.S_IFDIR, Ino: what.ino})
	case *diskFile:
		out.Mode, out.Size, out.Nlink = syscall.S_IFREG|0o600, uint64(len(what.live)), 1
		return n.NewInode(ctx, &fileNode{d: n.d, f: what}, fs.StableAttr{Mode: syscall.S_IFREG, Ino: what.ino})
	}
	return nil
}

func (n *dirNode) Lookup(ctx context.Context, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	n.d.mu.Lock()
	defer n.d.mu.Unlock()
	if child := n.child(ctx, n.p.live[name], out); child != nil {
		return child, 0
	}
	return nil, syscall.ENOENT
}

func (n *dirNode) Mkdir(ctx context.Context, name string, _ uint32, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	defer n.d.mu.Unlock()
	if !n.d.change(ctx) {
		return nil, syscall.EINTR
	}
	dir := n.d.newDir()
	n.p.do(func(names map[string]any) { names[name] = dir })
	return n.child(ctx, dir, out), 0
}

func (n *dirNode) Create(ctx context.Context, name string, _, _ uint32, out *fuse.EntryOut) (*fs.Inode, fs.FileHandle, uint32, syscall.Errno) {
	defer n.d.mu.Unlock()
	if !n.d.change(ctx) {
		return nil, nil, 0, syscall.EINTR
	}
	file := n.d.newFile()
	n.p.do(func(names map[string]any) { names[name] = file })
	return n.child(ctx, file, out), nil, 0, 0
}

func (n *dirNode) Unlink(ctx context.Context, name string) syscall.Errno {
	defer n.d.mu.Unlock()
	if !n.d.change(ctx) {
		return syscall.EINTR
	}
	n.p.do(func(names map[string]any) { delete(names, name) })
	return 0
}

func (n *dirNode) Rmdir(ctx context.Context, name string) syscall.Errno { return n.Unlink(ctx, name) }

func (n *dirNode) Rename(ctx context.Context, name string, to fs.InodeEmbedder, newName string, _ uint32) syscall.Errno {
	defer n.d.mu.Unlock()
	if !n.d.change(ctx) {
		return syscall.EINTR
	}
	if other, what := to.(*dirNode).p, n.p.live[name]; other != n.p { // one step for both folders, so it is durable at once
		n.p.do(func(names map[string]any) { delete(names, name) })
		other.do(func(names map[string]any) { names[newName] = what })
		n.p.sync()
		other.sync()
		return 0
	}
	n.p.do(func(names map[string]any) {
		names[newName] = names[name]
		delete(names, name)
	})
	return 0
}

func (n *dirNode) Readdir(context.Context) (fs.DirStream, syscall.Errno) {
	n.d.mu.Lock()
	defer n.d.mu.Unlock()
	if n.d.bad.in == n.p {
		return nil, syscall.EIO
	}
	var all []fuse.DirEntry
	for name, what := range n.p.live {
		mode := uint32(syscall.S_IFREG)
		if _, is := what.(*diskDir); is {
			mode = syscall.S_IFDIR
		}
		all = append(all, fuse.DirEntry{Name: name, Mode: mode})
	}
	return fs.NewListDirStream(all), 0
}

func (n *dirNode) Fsync(ctx context.Context, _ fs.FileHandle, _ uint32) syscall.Errno {
	defer n.d.mu.Unlock()
	if !n.d.change(ctx) {
		return syscall.EINTR
	}
	if n.d.syncFails(&n.Inode) {
		return syscall.EIO
	}
	n.p.sync()
	return 0
}

func (n *dirNode) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode = syscall.S_IFDIR | 0o700
	return 0
}

func (n *dirNode) Statfs(_ context.Context, out *fuse.StatfsOut) syscall.Errno {
	out.Bsize, out.Frsize, out.Blocks, out.Bfree, out.Bavail, out.NameLen = 4096, 4096, 1<<22, 1<<22, 1<<22, 255
	return 0
}

func (n *fileNode) Statfs(ctx context.Context, out *fuse.StatfsOut) syscall.Errno {
	return new(dirNode).Statfs(ctx, out)
}

func (n *fileNode) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return nil, fuse.FOPEN_KEEP_CACHE, 0
}

func (n *fileNode) Read(_ context.Context, _ fs.FileHandle, dest []byte, off int64) (fuse.ReadResult, syscall.Errno) {
	n.d.mu.Lock()
	defer n.d.mu.Unlock()
	if off >= int64(len(n.f.live)) {
		return fuse.ReadResultData(nil), 0
	}
	if n.d.bad.touches(n.f, int(off), int(off)+len(dest)) {
		return nil, syscall.EIO
	}
	return fuse.ReadResultData(dest[:copy(dest, n.f.live[off:])]), 0
}

func (n *fileNode) Write(ctx context.Context, _ fs.FileHandle, data []byte, off int64) (uint32, syscall.Errno) {
	defer n.d.mu.Unlock()
	if !n.d.change(ctx) {
		return 0, syscall.EINTR
	}
	end := int(off) + len(data)
	if n.d.bad.refusesWrite(n.f, int(off), end) {
		return 0, syscall.EIO
	}
	if end > len(n.f.live) {
		n.f.resize(end)
	}
	copy(n.f.live[off:], data)
	for s := int(off) / sector; s*sector < end; s++ {
		n.f.dirty[s] = true
	}
	return uint32(len(data)), 0
}

func (n *fileNode) Fsync(ctx context.Context, _ fs.FileHandle, _ uint32) syscall.Errno {
	defer n.d.mu.Unlock()
	if !n.d.change(ctx) {
		return syscall.EINTR
	}
	if n.d.syncFails(&n.Inode) {
		clear(n.f.dirty)
		return syscall.EIO
	}
	n.f.sync()
	if n.d.harsh { // so a flush of the replica never gets ahead of a log that is not synced
		n.d.root.syncAll()
	}
	return 0
}

func (n *fileNode) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	n.d.mu.Lock()
	defer n.d.mu.Unlock()
	out.Mode, out.Size, out.Nlink = syscall.S_IFREG|0o600, uint64(len(n.f.live)), 1
	return 0
}

func (n *fileNode) Setattr(ctx context.Context, _ fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	defer n.d.mu.Unlock()
	if !n.d.change(ctx) {
		return syscall.EINTR
	}
	if size, ok := in.GetSize(); ok {
		n.f.resize(int(size))
		if n.d.bad.in == n.f && int(size) <= n.d.bad.at {
			n.d.bad.in = nil
		}
	}
	out.Mode, out.Size, out.Nlink = syscall.S_IFREG|0o600, uint64(len(n.f.live)), 1
	return 0
}
