package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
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

// OpenToRejoin is OpenToReset that also accepts a node which was reset, and has not run since. The result is then the
// folder that the last reset has moved aside.
func OpenToRejoin(data, id string) (*Folder, error) {
	f, err := OpenToReset(data, id)
	if err == nil {
		return f, nil
	}

	present, _ := nodesIn(data) // OpenToReset has reported an error
	ids := resetNodesIn(data)
	if id == "" && len(present) == 0 && len(ids) == 1 {
		id = ids[0]
	}
	last := lastAsideNumber(data, id)
	if last == 0 || slices.Contains(present, id) {
		return nil, err
	}

	f = &Folder{Dir: asidePath(filepath.Join(data, id), last)}
	if err := f.lockExclusive(); err != nil {
		return nil, err
	}
	if f.readState(id) != nil {
		f.State = State{ID: id}
	}
	return f, nil
}

// resetNodesIn returns the IDs of the nodes in data that were reset at some time.
func resetNodesIn(data string) (ids []string) {
	entries, _ := os.ReadDir(data) // the caller reports a missing folder
	for _, e := range entries {
		if id, _, found := strings.Cut(e.Name(), resetMark); found && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// lastAsideNumber returns the highest number among the folders that resets of a node have left, or 0.
func lastAsideNumber(data, id string) (highest int) {
	entries, _ := os.ReadDir(data) // the caller reports a missing folder
	for _, e := range entries {
		if digits, found := strings.CutPrefix(e.Name(), id+resetMark); found {
			number, _ := strconv.Atoi(digits) // 0 for a folder that somebody has renamed
			highest = max(highest, number)
		}
	}
	return highest
}

func asidePath(dir string, number int) string { return fmt.Sprint(dir, resetMark, number) }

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
	aside = asidePath(f.Dir, lastAsideNumber(filepath.Dir(f.Dir), f.ID)+1)
	if err := errors.Join(os.Rename(f.Dir, aside), SyncDir(filepath.Dir(f.Dir))); err != nil {
		return "", nodeerr.StorageExit(err, "the data folder cannot be moved")
	}
	return aside, nil
}
