package offline

import (
	"errors"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/datadir"
	"todod/server/raft/raftlog"
)

// Verified describes a data folder that passed Verify.
type Verified struct {
	*Info
	FirstIndex uint64 // of the log, 0 if it has no entry
}

// Verify reads the entire folder of a stopped node: its identity, each entry of its log, its term and vote, and each page and row
// of its replica. It checks that they are consistent, and changes nothing. An empty id means the only node in data. The error is
// an *nodeerr.Exit with the code that the node would exit with, or with ExitFailed if there is no such folder or the node runs.
func Verify(data, id string) (*Verified, error) {
	v, err := verify(data, id)
	return v, Advise(data, id, err)
}

// verify checks the identity, the log and the replica of a stopped node, and that the log continues the replica. It is
// Verify without the advice on recovery.
func verify(data, id string) (*Verified, error) {
	f, err := datadir.OpenReadOnly(data, id)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if err := f.Check(); err != nil {
		return nil, err
	}

	verified := &Verified{}
	if f.Format == 0 { // the oldest layout has other files, which only inspect reads
		if verified.Info, err = inspect(stoppedNode{Folder: f}); err != nil {
			return nil, err
		} else if verified.format0 != nil {
			verified.FirstIndex = verified.format0.FirstIndex
		}
		return verified, nil
	}

	if verified.FirstIndex, err = verifyLog(f); err != nil {
		return nil, err
	}
	if f.Has(datadir.ReplicaFile) {
		if err := fsm.Check(f.Dir); err != nil {
			return nil, datadir.ReplicaExit(err)
		}
	}

	if verified.Info, err = inspect(stoppedNode{Folder: f}); err != nil {
		return nil, err
	}
	if verified.damage == errForeignReplica {
		return nil, datadir.ReplicaExit(fsm.ErrForeign)
	}
	if verified.Lost.From != 0 && errors.Is(verified.logError, machine.ErrDamaged) { // the log ends before the replica
		return nil, raftlog.Exit(verified.logError)
	}
	if verified.Lost.From != 0 { // the log does not continue the replica
		return nil, datadir.ReplicaExit(fsm.ErrCorrupt)
	}
	return verified, nil
}

// verifyLog reads the whole log and returns the index of its first entry.
func verifyLog(f *datadir.Folder) (first uint64, err error) {
	log, err := raftlog.OpenReadOnly(f.Dir)
	if err != nil {
		return 0, raftlog.Exit(err)
	} else if log == nil {
		return 0, nil
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	if err := log.Claim(f.Folder, f.ClusterID, false); err != nil {
		return 0, err
	}
	return log.FirstIndex()
}
