package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"todod/server/nodeerr"
)

// resetMark stands between the ID and a number in the name of a folder that was moved aside.
// The plus sign is in no node ID, so no node starts on it.
const resetMark = "+before-reset-"

// OpenToReset locks the folder of a stopped node. Its state may be damaged or missing, and then has only the ID.
// The error is an *nodeerr.Exit.
func OpenToReset(data, id string) (_ *Folder, err error) {
	givenID := id
	if id == "" {
		id, err = defaultID(data)
	}
	if err == nil {
		err = CheckID(id)
	}
	if err != nil {
		return nil, nodeerr.Exitf(nodeerr.ExitFailed, "%v", err)
	}

	f := &Folder{Dir: filepath.Join(data, id), State: State{ID: id}}
	if !slices.ContainsFunc([]string{StateFile, KeyFile, HardStateFile, ReplicaFile}, f.Has) {
		if aside := findResetFolder(data, givenID); aside != "" {
			return nil, nodeerr.Exitf(nodeerr.ExitFailed,
				"the node was reset already, and has not run since: start it; old files are in %s", aside)
		}
		return nil, nodeerr.Exitf(nodeerr.ExitFailed,
			"node %s has no folder in %s: give the --data and --id that the node is started with", id, data)
	}

	if err := f.lockExclusive(); err == errInUse {
		return nil, nodeerr.Exitf(nodeerr.ExitFailed, "node %s is running: stop it first, for example with 'systemctl stop todod'", id)
	} else if err != nil {
		return nil, err
	}

	if f.readState(id) != nil {
		f.State = State{ID: id}
	}
	return f, nil
}

// findResetFolder returns a folder that a reset of the node has left, or "". An empty id stands for any node.
func findResetFolder(data, id string) (aside string) {
	entries, _ := os.ReadDir(data) // the caller reports a missing folder
	for _, e := range entries {
		node, _, found := strings.Cut(e.Name(), resetMark)
		if found && (id == "" || id == node) {
			aside = filepath.Join(data, e.Name())
		}
	}
	return aside
}

// MoveAside renames the whole folder in one step, and returns its new path. The node then starts as a new one.
func (f *Folder) MoveAside() (aside string, err error) {
	for i := 1; ; i++ {
		aside = fmt.Sprint(f.Dir, resetMark, i)
		if _, err := os.Lstat(aside); err != nil {
			break
		}
	}
	if err := errors.Join(os.Rename(f.Dir, aside), SyncDir(filepath.Dir(f.Dir))); err != nil {
		return "", nodeerr.StorageExit(err, "the data folder cannot be moved")
	}
	return aside, nil
}
