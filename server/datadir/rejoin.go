package datadir

import (
	"errors"
	"os"
	"path/filepath"

	"todod/server/nodeerr"
)

// nextMark follows the ID in the name of a new folder until that is complete. The plus sign is in no node ID.
const nextMark = "+next"

// awaitsJoin reports whether the node has asked to join a cluster, and has no data.
func (f *Folder) awaitsJoin() bool {
	return f.Phase == Joining && !f.isAside() && !f.Has(HardStateFile) && !f.Has(ReplicaFile)
}

// isAside reports whether a reset has renamed the folder.
func (f *Folder) isAside() bool { return filepath.Base(f.Dir) != f.ID }

// Rejoin makes the stopped node join with a token at its next start, as a new member with the same ID. Call it on a result
// of OpenToRejoin. It moves the folder aside, and returns its new path. A new folder takes its place, with copies of the
// files that keep names. If the node awaitsJoin, only its token and key change, and aside is "".
//
// The error is an *nodeerr.Exit. After an error or a crash, Rejoin can be called again.
func (f *Folder) Rejoin(token string, nonVoter bool, keep []string) (aside string, err error) {
	if f.awaitsJoin() {
		return "", f.storeToken(token, nonVoter)
	}

	data := filepath.Dir(f.Dir)
	dir := filepath.Join(data, f.ID)
	next := &Folder{Dir: dir + nextMark}
	defer next.Close()
	if err := errors.Join(os.RemoveAll(next.Dir), next.createLike(f, keep)); err != nil {
		return "", nodeerr.StorageExit(err, "the new folder cannot be created, and nothing was changed")
	}
	if err := next.storeToken(token, nonVoter); err != nil {
		return "", err
	}

	aside = f.Dir
	if !f.isAside() {
		if aside, err = f.MoveAside(); err != nil {
			return "", err
		}
	}
	if err := errors.Join(os.Rename(next.Dir, dir), SyncDir(data)); err != nil {
		return "", nodeerr.StorageExit(err, "the new folder cannot be put in place: run the same command again")
	}
	return aside, nil
}

// createLike creates and locks the folder of a new node with the ID and the owner of old. It copies the files that keep
// names, unless they are missing or unreadable.
func (f *Folder) createLike(old *Folder, keep []string) error {
	if err := makeDir(f.Dir); err != nil {
		return err
	}
	if err := chownLike(old.Dir, f.Dir); err != nil {
		return err
	}
	if err := f.lockExclusive(); err != nil {
		return err
	}

	for _, name := range keep {
		content, err := os.ReadFile(filepath.Join(old.Dir, name))
		if err != nil {
			continue
		}
		if err := f.WriteFile(name, content); err != nil {
			return err
		}
	}
	return f.load(old.ID)
}

// storeToken records that the node joins with a token. It gets a new key too, because a cluster may know its old one.
func (f *Folder) storeToken(token string, nonVoter bool) error {
	err := f.Change(func(s *State) {
		*s = State{Format: format, ID: s.ID, Folder: s.Folder, Phase: Joining, NeedsKey: true}
		s.SetTargets([]string{token}, nonVoter)
	})
	if err != nil {
		return err
	}
	if err := f.RenewKey(); err != nil {
		return err
	}
	if err := f.ChownFiles(); err != nil { // root may have created the lock file
		return nodeerr.StorageExit(err, "the owner of the new files cannot be set")
	}
	return nil
}
