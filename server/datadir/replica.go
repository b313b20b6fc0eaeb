package datadir

import (
	"errors"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/internal/remedy"
	"todod/server/nodeerr"
)

// OnlyReplicaLost is the message of a sole node whose replica is damaged or missing.
const OnlyReplicaLost = "the replica is damaged and no other node has one: run 'todod recover' here. If that cannot rebuild it, " +
	"the way back is the last backup and 'todod restore'"

// ReplicaExit returns why a node whose replica failed to open with err cannot run.
func ReplicaExit(err error) *nodeerr.Exit {
	if newer := TooNew(err); newer != nil {
		return newer
	}
	switch {
	case errors.Is(err, machine.ErrUnknown):
		return nodeerr.Exitf(nodeerr.ExitFolderRefused, "the data folder was written by a newer todod: run that version")
	case errors.Is(err, fsm.ErrForeign):
		return nodeerr.Exitf(nodeerr.ExitFolderRefused,
			"the replica (replica.db) belongs to another cluster: put the right file back, or reset the node: %s", remedy.ResetAdvice)
	case errors.Is(err, fsm.ErrCorrupt):
		return nodeerr.Exitf(nodeerr.ExitStorage,
			"the replica is damaged: start the node again, and it downloads a new one from another node; if it is the only node, run 'todod recover'")
	}
	return nodeerr.StorageExit(err, "the replica cannot be opened")
}

// TooNew returns the exit of a node whose cluster uses a version that this program cannot read, and nil for any other
// error. The folder is unchanged: a newer program can continue with it.
func TooNew(err error) *nodeerr.Exit {
	newer, isTooNew := errors.AsType[*machine.TooNew](err)
	if !isTooNew {
		return nil
	}
	return nodeerr.Exitf(nodeerr.ExitFolderRefused, "%v: run a newer todod on this folder", newer)
}
