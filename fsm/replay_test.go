package fsm

import (
	"bytes"
	"context"
	"encoding/gob"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
)

// TestSameResultsAsRelease also compiles this file into a release, so it may use only that release's exported names.

// replayInput is a log with the backups that it restores, by their hashes.
type replayInput struct {
	Log     []*raft.Log
	Backups map[string][]byte
}

type replayOutput struct {
	Entries    []replayedEntry
	BackupHash string // of a backup after the last entry
}

// replayedEntry holds the results of a log entry, and the state after it.
type replayedEntry struct {
	Results    []Result
	Rev        uint64
	Chain, Set string
}

// replayLog applies a log to a new replica in dir, and writes a replayOutput as gob.
func replayLog(dir string, input replayInput, setLimits func(*Replica), to io.Writer) error {
	var replica *Replica
	// A restore in the log asks for its backup, which a running node would fetch from a peer.
	fetch := func(_ context.Context, restore RestoreBackup) error {
		const fromClient = false
		_, err := replica.StageBackup(bytes.NewReader(input.Backups[restore.Hash]), fromClient)
		return err
	}
	replica, err := Open(Config{Dir: dir, NoSync: true, Fetch: fetch})
	if err != nil {
		return err
	}
	defer replica.Abandon()
	setLimits(replica)

	var output replayOutput
	for _, entry := range input.Log {
		response := replica.Apply(entry)
		results, ok := response.([]Result)
		if !ok {
			return fmt.Errorf("apply entry %d: %v", entry.Index, response)
		}
		_, rev := replica.Applied()
		hash := replica.Hash()
		output.Entries = append(output.Entries, replayedEntry{results, rev, hash.Chain, hash.Set})
	}

	backup, err := replica.Backup(io.Discard, BackupInfo{})
	if err != nil {
		return err
	}
	output.BackupHash = backup.Hash
	return gob.NewEncoder(to).Encode(output)
}
