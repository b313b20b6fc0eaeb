package server

import (
	"bytes"
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"todod/server/datadir"
	"todod/server/raft/raftlog"
)

// dataDir returns the folder that a node has as Config.Data.
func (s *sim) dataDir(id string) string { return filepath.Join(s.dir, id) }

// replicaPath returns the path of a node's replica file.
func (s *sim) replicaPath(id string) string { return filepath.Join(s.dir, id, id, datadir.ReplicaFile) }

// memoryDir returns a folder in memory if there is one. The nodes of a simulator do not sync anyway.
func memoryDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "todod-sim-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// openLog opens the Raft log in the folder of a stopped node. The caller closes the log.
func openLog(t *testing.T, dir string) *raftlog.Log {
	t.Helper()
	onFatal := func(err error) { t.Errorf("fatal log error: %v", err) }
	l, err := raftlog.Open(dir, raftlog.Options{NoSync: true, Fatal: onFatal})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// copyTree copies a folder with everything in it.
func copyTree(t *testing.T, to, from string) {
	t.Helper()
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
}

// copyRunningFolder copies a folder that goroutines may still write to. It reads the folder until two readings in a row
// are equal, so that the copy is a state in which a crash could have left it.
func copyRunningFolder(to, from string) (err error) {
	var files, before map[string][]byte // the latest two readings: the content of each file by its relative path
	for before == nil || !maps.EqualFunc(files, before, bytes.Equal) {
		before = files
		files, err = readFolder(from)
		if err != nil {
			return err
		}
	}

	for _, name := range slices.Sorted(maps.Keys(files)) {
		if files[name] == nil { // a folder, which sorts before its files
			err = errors.Join(err, os.MkdirAll(filepath.Join(to, name), 0o700))
		} else {
			err = errors.Join(err, os.WriteFile(filepath.Join(to, name), files[name], 0o600))
		}
	}
	return err
}

// copyDataDir copies the folder of a node.
func (s *sim) copyDataDir(id string) (data string) {
	s.t.Helper()
	data = s.t.TempDir()
	if err := os.CopyFS(filepath.Join(data, id), os.DirFS(filepath.Join(s.dir, id, id))); err != nil {
		s.t.Fatal(err)
	}
	return data
}

// startCopy starts a second process with a node's ID on data, a copy of the node's folder, as after cloning a machine.
// The copy of n1 runs on the host n1b, with port 70 for peers and 80 for clients. It is not among the simulator's
// running nodes, and is closed when the test ends.
func (s *sim) startCopy(id, data string) *Node {
	s.t.Helper()
	host := id + "b"
	n, err := Open(Config{
		ID: id, Data: data, AdvertiseHTTP: host + ":80", AdvertiseRaft: host + ":70",
		Insecure: true, Logger: s.log, NoSync: true, Version: "test",
		Listener: s.net.listen(host + ":70"), Lookup: s.net.lookup, Dial: s.dialFrom(host + ":70"),
	})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		if err := n.Close(); err != nil {
			s.t.Errorf("close the copy: %v", err)
		}
	})
	return n
}

// takeImage stops a node, copies its folder, and starts it again. So the copy of a sole voter leads the same term as
// its original.
func (s *sim) takeImage(id string) (image string) {
	s.crash(id)
	image = filepath.Join(s.dir, "image")
	copyTree(s.t, image, s.dataDir(id))
	s.mustStart(id, nil)
	time.Sleep(downAfter)
	s.awaitReady(id)
	return image
}

// restoreImage puts an image in the place of a stopped node's folder, and starts the node.
func (s *sim) restoreImage(id, image string) {
	if err := os.RemoveAll(s.dataDir(id)); err != nil {
		s.t.Fatal(err)
	}
	copyTree(s.t, s.dataDir(id), image)
	s.mustStart(id, nil)
}

// keepReplica saves a node's replica file as it is now. Once the node is down, undoFlushes puts that file back, so the
// node restarts with all later log entries still to apply. A crash alone would not ensure that, because the replica may
// be flushed to its file in the background just before.
func (s *sim) keepReplica(id string) (undoFlushes func()) {
	s.t.Helper()
	synctest.Wait() // no flush may change the file while it is read
	if err := s.groupOf(id).replica.Flush(); err != nil {
		s.t.Fatal(err)
	}

	file, err := os.ReadFile(s.replicaPath(id))
	if err != nil {
		s.t.Fatal(err)
	}

	return func() {
		if err := os.WriteFile(s.replicaPath(id), file, 0o600); err != nil {
			s.t.Fatal(err)
		}
	}
}

// These are the ways in which damageFile damages a file.
const (
	flipBits = iota
	truncateFile
	fillWithGarbage
	deleteFile
	damageKindCount
)

// damageFile damages a replica's file as a bad disk or an operator might. kind is one of the four cases below, and r
// chooses the bits or the length.
func damageFile(t *testing.T, r *rand.Rand, kind int, path string) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	switch kind {
	case flipBits: // one bit in about every 50 bytes
		const metaPagesSize = 2 * 4096 // these two pages stay intact, so the file is still recognised as a bolt file
		for i := metaPagesSize; i < len(b); i += 1 + r.IntN(100) {
			b[i] ^= 1 << r.IntN(8)
		}
	case truncateFile:
		b = b[:r.IntN(len(b))]
	case fillWithGarbage:
		b = bytes.Repeat([]byte("garbage"), 2000)
	case deleteFile:
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
		return
	}
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
}

// breakFile makes all further writes to an open file fail. It replaces each descriptor that this process has for the
// path by a read-only descriptor.
func breakFile(path string) error {
	fds, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return err
	}

	for _, f := range fds {
		if target, err := os.Readlink("/proc/self/fd/" + f.Name()); err != nil || target != path {
			continue // closed meanwhile, or a descriptor of another file
		}
		fd, err := strconv.Atoi(f.Name())
		if err != nil {
			return err
		}
		readOnly, err := os.Open(path)
		if err != nil {
			return err
		}
		defer readOnly.Close()
		if err := unix.Dup2(int(readOnly.Fd()), fd); err != nil { // fd now refers to the read-only file
			return err
		}
	}
	return nil
}
