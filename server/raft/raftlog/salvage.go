package raftlog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/server/datadir"
	"todod/server/internal/badblock"
	"todod/server/raft/raftlog/segment"
)

// Remains are what a recovery can use of the log of a stopped node.
type Remains struct {
	Term    uint64      // of the hard state, 0 if that is lost
	Entries []*raft.Log // they continue the replica without a gap
	Damage  error       // why the node cannot start with this log, or nil
	// Lost is the first entry that is neither in the replica nor in Entries, or 0 if there is none. LostTo is the last one, or 0 if
	// the end of the log is unknown. Intact entries after a lost one count as lost, because they may depend on it.
	Lost, LostTo uint64
}

// Salvage reads the entries after the replica's last one, which index and term identify. Damage in earlier entries and in the hard
// state loses nothing. It changes no file. A bad block counts as damage. It fails for any other error of a read, and for a newer log.
func Salvage(dir, folder, clusterID string, index, term uint64) (r Remains, err error) {
	want := owner{version, folder, clusterID}
	opt := segment.Options{Owner: want.String()}
	if r.Damage, err = r.check(dir, want, index, &opt); err != nil {
		return r, err
	}

	found, err := segment.Salvage(filepath.Join(dir, datadir.LogFolder), index, opt)
	if err != nil {
		return r, err
	}

	for _, e := range found.Entries {
		if e.Term < term { // obsolete entries, left by a crash during a snapshot install
			return r, nil
		}
		if e.Index != index+1 || e.Index > found.Last { // a gap, or beyond the known end
			break
		}
		r.Entries = append(r.Entries, e)
		index, term = e.Index, e.Term
	}

	if found.Open { // the log has lost its end, so the last lost entry is unknown
		r.Lost = index + 1
	} else if found.Last > index {
		r.Lost, r.LostTo = index+1, found.Last
	}
	return r, nil
}

// check opens the log read-only, and returns as damage why a node could not start with it. err is any other failure. On
// the way it sets r.Term, and gives opt the transaction count of raft.db and the log's end, as far as they can be read.
func (r *Remains) check(dir string, want owner, appliedIndex uint64, opt *segment.Options) (damage, err error) {
	if missingOrEmpty(os.Stat(filepath.Join(dir, datadir.HardStateFile))) {
		return fmt.Errorf("raft.db is missing or empty: %w", machine.ErrDamaged), nil
	}

	const readOnly = true
	l, err := openHardState(dir, Options{}, readOnly)
	if err != nil {
		return splitDamage(err)
	}
	defer l.bolt.Close() // it was only read
	if got, err := l.owner(); err == nil && got.Version > version {
		return nil, l.Claim(want.Folder, want.ClusterID, false) // fails, and names the newer format
	} else if err != nil || got.Version < firstVersion || got.String() != want.String() {
		return fmt.Errorf("the owner in raft.db: %w", machine.ErrDamaged), nil
	}

	r.Term = l.Term.Load()
	opt.Stamp = l.txID
	opt.End, err = l.readEnd()
	if err == nil {
		err = l.openEntries(readOnly)
	}
	if err != nil {
		return splitDamage(err)
	}
	defer l.entries.Close()
	opt.End = new(l.entries.End())

	if first, _ := l.FirstIndex(); first > appliedIndex+1 {
		return gapError(appliedIndex, first), nil
	}
	return l.checkEnd(appliedIndex), nil // damage if the log has lost entries that the replica has applied
}

// splitDamage returns an error as the first result if it means damage, and else as the second.
func splitDamage(err error) (damage, other error) {
	if errors.Is(err, machine.ErrDamaged) || errors.Is(err, segment.ErrForeign) || badblock.Is(err) {
		return err, nil
	}
	return nil, err
}

// Owner returns the data folder and the cluster that the segments in a node's folder belong to, or "" if none of them says.
func Owner(dir string) (folder, clusterID string) {
	folder, clusterID, _ = strings.Cut(segment.Owner(filepath.Join(dir, datadir.LogFolder)), " ")
	return folder, clusterID
}
