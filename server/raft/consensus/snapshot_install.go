package consensus

import (
	"io"

	"github.com/hashicorp/raft"

	"todod/server/raft/raftlog"
)

// installer tells the log before a snapshot replaces the replica. Raft clears the log only afterwards.
type installer struct {
	raft.BatchingFSM
	log *raftlog.Log
}

// Restore implements raft.FSM. Raft appends nothing meanwhile.
func (i installer) Restore(snapshot io.ReadCloser) error {
	if err := i.log.ExpectReplica(); err != nil {
		return err
	}
	return i.BatchingFSM.Restore(snapshot)
}
