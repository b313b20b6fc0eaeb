package backups

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"todod/server/datadir"
	"todod/server/nodeerr"
)

// noteFile is the file in the node's folder that has the note.
const noteFile = "backups.json"

// goodBackup is the newest backup that was verified by this process and is still there.
type goodBackup struct {
	path, cluster  string
	made           int64
	epoch, entries uint64
}

// note names the backups that a node has. It is kept outside the backup folder, so it shows when that folder is another one, as
// when a disk is not mounted.
type note struct {
	ClusterID string      `json:"cluster"`
	Dir       string      `json:"dir"`
	Files     []notedFile `json:"files,omitempty"`
	Gone      []notedFile `json:"gone,omitempty"` // the former Files, after all of them disappeared
}

// notedFile identifies a backup. Two of the same second may have one name.
type notedFile struct {
	Name string `json:"name"`
	Made int64  `json:"made"`
}

// memory holds the note.
type memory struct {
	// These three belong to the goroutine of Run.
	cluster    string      // whose files were read last
	verified   os.FileInfo // of the good backup, when the folder was read
	replacedIn *span       // the last interval in which a lost backup was replaced

	gone    atomic.Bool
	damaged sync.Map // has the path of each backup that failed its last verification

	mu     sync.Mutex // never held while the backup folder is used
	note   note
	stored string // the content of noteFile
}

// Last returns when the newest good backup of this cluster was made, in Unix ms; 0 if there is none.
func (s *Schedule) Last() int64 { return s.lastGood().made }

// LastEntries returns how many to-dos that backup has.
func (s *Schedule) LastEntries() uint64 { return s.lastGood().entries }

func (s *Schedule) lastGood() goodBackup {
	if good := s.newestVerified.Load(); good != nil && good.cluster == s.ClusterID() {
		return *good
	}
	return goodBackup{}
}

// Gone reports whether all earlier backups have disappeared from the folder. That lasts until one returns, or until Dismiss.
func (s *Schedule) Gone() bool { return s.memory.gone.Load() }

// Dismiss forgets the backups that are gone. It fails if the node's folder cannot be written.
func (s *Schedule) Dismiss() error {
	if !s.Gone() {
		return nil
	}
	return s.changeNote(func(n *note) { n.Gone = nil })
}

// watchFolder reads the folder again if the node is in another cluster, or if a backup has changed, disappeared or returned.
// Otherwise it only looks for files by name, which lets an idle disk sleep.
func (s *Schedule) watchFolder(ctx context.Context) {
	if s.memory.cluster != s.ClusterID() {
		s.resume(ctx)
		return
	}

	s.memory.mu.Lock()
	// gone has the former backups if all of them have disappeared, as when a disk is not mounted.
	gone := s.memory.note.Gone
	s.memory.mu.Unlock()
	exists := func(f notedFile) bool {
		_, err := os.Stat(filepath.Join(s.Dir, f.Name))
		return err == nil
	}

	good := s.newestVerified.Load()
	changed := good != nil && !unchanged(good.path, s.memory.verified)
	if changed {
		s.newestVerified.Store(nil) // so that readFolder verifies the files again
	} else if !slices.ContainsFunc(gone, exists) {
		return
	}

	// Setting coveredEpoch to 0 requests an extra backup. A loss that was noticed before requests none. Otherwise a
	// --backup-command that moves each file away would cause backups without end.
	_, err := s.readFolder(ctx)
	wereGone := len(gone) > 0
	if err != nil || s.Gone() != wereGone { // the folder is unreadable, or the backups have just vanished or returned
		s.coveredEpoch.Store(0)
		return
	}

	// The folder still has backups, but the one that was the newest good one is deleted or damaged.
	newestLost := changed && !s.Gone() && s.lastGood() != *good
	if newestLost && s.memory.replacedIn != s.interval.Load() { // replace at most one backup in each interval
		s.memory.replacedIn = s.interval.Load()
		s.coveredEpoch.Store(0)
	}
}

// unchanged reports whether a file still has its earlier size and modification time.
func unchanged(path string, was os.FileInfo) bool {
	now, err := os.Stat(path)
	return err == nil && was != nil && now.Size() == was.Size() && now.ModTime().Equal(was.ModTime())
}

// readFolder finds the newest good backup, and records the folder's backups in noteFile. It returns this schedule's
// backups, without those from before the cluster's first write.
func (s *Schedule) readFolder(ctx context.Context) ([]ownFile, error) {
	own, _, err := s.ownBackups()
	own = slices.DeleteFunc(own, func(f ownFile) bool { return f.empty })
	good := s.newestGood(ctx, own)
	s.newestVerified.Store(good)
	if good != nil {
		s.memory.verified, _ = os.Stat(good.path) // without it, the next step verifies the file again
	}
	// Without a listing or a cluster ID, own is empty although the backups may still be there.
	if err == nil && s.ClusterID() != "" {
		if err := s.changeNote(func(n *note) { n.update(s.ClusterID(), s.Dir, own) }); err != nil {
			s.Log.Warn("the backups were not noted", "err", err)
		}
	}
	return own, err
}

// newestGood returns the newest backup in own that passes verification, or nil. It records the damaged backups that it
// meets. The backup that is already known to be good is not read again.
func (s *Schedule) newestGood(ctx context.Context, own []ownFile) *goodBackup {
	known := s.newestVerified.Load()
	for _, f := range slices.Backward(own) {
		if known != nil && known.path == f.path {
			return known
		}
		info, err := verify(ctx, f.path)
		if err == nil {
			s.memory.damaged.Delete(f.path)
			return &goodBackup{f.path, info.ClusterID, info.Made, info.Epoch, info.Entries}
		}
		if ctx.Err() != nil {
			break
		}
		s.memory.damaged.Store(f.path, true)
		s.Log.Warn("a scheduled backup is damaged", "file", f.name(), "err", nodeerr.Cause(err))
	}
	return nil
}

// update records own, the backups now in the folder, in n.Files. If all earlier backups have disappeared at once, as
// when a disk is not mounted, n.Gone keeps their names for an alert.
func (n *note) update(cluster, dir string, own []ownFile) {
	var files []notedFile
	for _, f := range own {
		files = append(files, notedFile{f.name(), f.made})
	}
	isPresent := func(f notedFile) bool { return slices.Contains(files, f) }
	switch {
	case n.ClusterID != cluster || n.Dir != dir || slices.ContainsFunc(n.Gone, isPresent):
		n.Gone = nil // the note was about another cluster or folder, or a missing backup has returned
	case len(n.Gone) == 0 && !slices.ContainsFunc(n.Files, isPresent): // all noted backups have disappeared
		n.Gone = n.Files
	}
	n.ClusterID, n.Dir, n.Files = cluster, dir, files
}

// changeNote applies change to the note, which lists this node's backups, and rewrites noteFile if the result differs.
// It does nothing if no data folder is configured.
func (s *Schedule) changeNote(change func(*note)) error {
	m := &s.memory
	if s.Data == "" {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.note.ClusterID == "" { // not loaded yet
		if text, err := os.ReadFile(filepath.Join(s.Data, noteFile)); err == nil && json.Unmarshal(text, &m.note) == nil {
			m.stored = string(text)
		}
	}
	change(&m.note)
	m.gone.Store(len(m.note.Gone) > 0) // for Schedule.Gone, which takes no lock
	text, _ := json.Marshal(m.note)    // strings and numbers always have a JSON form
	if string(text) == m.stored {
		return nil
	}
	if err := datadir.WriteFile(s.Data, noteFile, text); err != nil {
		return fmt.Errorf("write %s: %w", noteFile, nodeerr.Cause(err))
	}
	m.stored = string(text)
	return nil
}
