package datadir

import (
	"errors"
	"os"
	"path/filepath"

	"todod/server/nodeerr"
)

// CheckPresent returns an *nodeerr.Exit if the folder of a running member was deleted, moved or replaced, or has lost one of its
// main files. Writes to open files would still succeed, and be gone at the next start. It ignores other errors.
func (f *Folder) CheckPresent() error {
	gone := func(what string) error {
		return nodeerr.Exitf(nodeerr.ExitStorage,
			"%s was deleted or moved while the node ran: put it back and start the node again, or replace the node",
			what)
	}
	current, err := os.Stat(f.Dir)
	replaced := err == nil && f.locked != nil && !os.SameFile(f.locked, current)
	if errors.Is(err, os.ErrNotExist) || replaced {
		return gone("the data folder")
	}
	for _, name := range []string{StateFile, HardStateFile, LogFolder, ReplicaFile} {
		if _, err := os.Stat(filepath.Join(f.Dir, name)); errors.Is(err, os.ErrNotExist) {
			return gone(name + " in the data folder")
		}
	}
	return nil
}
