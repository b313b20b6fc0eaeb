package offline

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"todod/fsm"
	"todod/server/datadir"
	"todod/server/internal/badblock"
	"todod/server/raft/raftlog"
)

// Loses describes all that a recovery gives up, or is "".
func (s *Info) Loses() string {
	names := slices.Clone(s.LostFiles)
	if s.Lost.From != 0 {
		names = append(names, s.Lost.String())
	}
	return strings.Join(names, ", ")
}

// salvageReplica is fsm.Salvage for the replica in the folder from.
func salvageReplica(from, to string) (replica fsm.State, lost []string, err error) {
	err = badblock.Read(filepath.Join(from, datadir.ReplicaFile), func(r *badblock.Reader) error {
		replica, lost, err = fsm.Salvage(r, r.Size, to)
		return err
	})
	return replica, lost, err
}

// readDamagedReplica reads what is left of the replica. It prefers a log that can rebuild the replica to losing a file.
func (s *Info) readDamagedReplica(dir string) error {
	replica, lost, err := salvageReplica(dir, "")
	switch {
	case errors.Is(err, fsm.ErrCorrupt), len(lost) > 0 && s.logReaches(dir, replica.Index):
		s.loseReplica()
	case err != nil:
		return err
	default:
		s.Replica = replica
		s.LostFiles = lost
		s.replicaSalvaged = true
	}
	return nil
}

// loseReplica makes a recovery begin with an empty replica.
func (s *Info) loseReplica() {
	s.Replica = fsm.State{}
	s.LostFiles = nil
	s.replicaLost = true
	s.replicaSalvaged = false
}

// logReaches reports whether the log has lost nothing, and holds all entries up to index.
func (s *Info) logReaches(dir string, index uint64) bool {
	log, err := raftlog.Salvage(dir, s.Folder, s.ClusterID, 0, 0)
	return err == nil && log.Lost == 0 && uint64(len(log.Entries)) >= index
}

// copyReplica copies what a recovery can use of the replica to the folder dir.
func (r *Recovery) copyReplica(info *Info, dir string) error {
	switch {
	case info.replicaLost: // the recovery begins with an empty replica
		return nil
	case info.replicaSalvaged: // the file is damaged, but at most attachments are lost
		_, _, err := salvageReplica(r.node.Dir, dir)
		return err
	}
	from, to := filepath.Join(r.node.Dir, datadir.ReplicaFile), filepath.Join(dir, datadir.ReplicaFile)
	err := copyFile(from, to)
	// The replica has passed its check, so an unreadable block holds no data. Format 0, the oldest layout, is excepted.
	if badblock.Is(err) && !info.Format0() {
		return copyAroundBadBlocks(from, to)
	}
	return err
}

// dropLostFiles removes the damaged files from a salvaged replica. The log entries after it may have attached or deleted some.
func (r *Recovery) dropLostFiles(info *Info, replica *fsm.Replica) (err error) {
	if !info.replicaSalvaged {
		return nil
	}
	if info.LostFiles, err = replica.DropLostFiles(); err != nil {
		return err
	}
	if len(info.LostFiles) > 0 && !r.AcceptLoss {
		return info.lossExit()
	}
	return nil
}
