package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"todod/fsm"
	"todod/server/internal/badblock"
	"todod/server/nodeerr"
)

// makeDir creates a folder and its parents durably. A node whose folder, with its vote in it, vanished in a power
// failure would come back as another node.
func makeDir(dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	parent := filepath.Dir(dir)
	if parent != dir {
		if err := makeDir(parent); err != nil {
			return err
		}
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	return SyncDir(parent)
}

// SyncDir fsyncs a directory.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// Sync fsyncs the folder.
func (f *Folder) Sync() error { return SyncDir(f.Dir) }

// WriteFile replaces a file of the folder atomically and durably. Without a free file descriptor it waits for one.
func (f *Folder) WriteFile(name string, b []byte) error {
	err := f.writeFile(name, b)
	began := time.Now()
	for fsm.Exhausted(err) && time.Since(began) < descriptorTimeout {
		time.Sleep(descriptorPause)
		err = f.writeFile(name, b)
	}
	if err != nil {
		return nodeerr.StorageExit(err, "the data folder cannot be written")
	}
	if f.Step != nil {
		f.Step("folder: wrote " + name)
	}
	return nil
}

// How long WriteFile waits for a file descriptor, and how often it tries.
const (
	descriptorTimeout = 10 * time.Second
	descriptorPause   = 50 * time.Millisecond
)

// WriteFile atomically writes a file in a node's folder.
func WriteFile(dir, name string, b []byte) error { return (&Folder{Dir: dir}).writeFile(name, b) }

// writeFile replaces a file of the folder by writing, syncing and renaming a temporary file.
func (f *Folder) writeFile(name string, b []byte) error {
	tmp, err := os.OpenFile(filepath.Join(f.Dir, name+".tmp"), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = tmp.Write(b)
	if err = errors.Join(err, chownLike(f.Dir, tmp.Name()), tmp.Sync(), tmp.Close()); err != nil {
		return err
	}
	if err := os.Rename(tmp.Name(), filepath.Join(f.Dir, name)); err != nil {
		return err
	}
	return f.Sync()
}

// ChownFiles gives all files in the folder to the folder's owner. Root may have created some of them, and the service
// runs as another user.
func (f *Folder) ChownFiles() error {
	return filepath.WalkDir(f.Dir, func(path string, _ os.DirEntry, err error) error {
		if err != nil && !badblock.Is(err) { // a recovery keeps an unreadable folder among the old files
			return err
		}
		return chownLike(f.Dir, path)
	})
}

// chownLike sets the owner of path to the owner of model, if this process runs as root.
func chownLike(model, path string) error {
	info, err := os.Stat(model)
	if err != nil || os.Geteuid() != 0 {
		return err
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return nil
	}
	return os.Lchown(path, int(st.Uid), int(st.Gid))
}
