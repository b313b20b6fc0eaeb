package backups

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"todod/server/internal/tick"
	"todod/server/nodeerr"
)

const (
	// offSiteTimeout allows a first upload over a slow line.
	offSiteTimeout = 6 * time.Hour
	// offSiteRetry is the pause after a failed copy, unless a new backup comes first.
	offSiteRetry = time.Hour
)

// offSite is the state of the off-site copies. They have their own goroutine, so one that hangs delays no backup.
type offSite struct {
	backupMade chan struct{} // signals a new backup; nil without Config.Copy
	last       atomic.Int64
	idle       atomic.Bool  // the last attempt has its result
	failure    atomic.Value // string
	warning    atomic.Value // string; of the last good copy

	folderMu sync.Mutex // held while backups are written or deleted
	running  bool       // Config.Copy reads the folder; guarded by folderMu
}

// offSiteRecord describes the last good copy. It is a file in the backup folder, so it outlasts a restart.
type offSiteRecord struct {
	ClusterID string `json:"cluster"`
	Backup    string `json:"backup"` // the newest file when the copy began
	Time      int64  `json:"time"`   // when it ended, in Unix ms
	Warning   string `json:"warning,omitempty"`
}

// LastOffSite returns when Config.Copy last succeeded for this cluster, in Unix ms; 0 for never.
func (s *Schedule) LastOffSite() int64 { return s.offSite.last.Load() }

// OffSiteWarning returns what else went wrong at the last good copy, such as its clean-up, or "". See Command.
func (s *Schedule) OffSiteWarning() string {
	text, _ := s.offSite.warning.Load().(string)
	return text
}

// runOffSite copies the folder at the start and after each backup, until ctx ends.
func (s *Schedule) runOffSite(ctx context.Context) {
	for {
		for s.paused() {
			if !tick.Wait(ctx, checkEvery) {
				return
			}
		}

		s.offSite.idle.Store(false)
		err := s.copyOffSite(ctx)
		if ctx.Err() != nil {
			return
		}

		var retry <-chan time.Time
		failure := ""
		if err != nil {
			retry = time.After(offSiteRetry)
			failure = "the off-site copy failed: " + err.Error()
			s.failures.Add(1)
			s.Log.Error("off-site copy failed, trying again", "dir", s.Dir, "err", err)
		}
		previousFailure, _ := s.offSite.failure.Swap(failure).(string)
		if previousFailure == "" && err != nil { // only the first failure in a row is an event
			s.Event(false)
		}

		s.offSite.idle.Store(true)
		select {
		case <-s.offSite.backupMade:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}

// copyOffSite calls Config.Copy, unless the newest backup has been copied. It never copies a folder without a backup of this
// cluster, because that copy could expire a good one.
func (s *Schedule) copyOffSite(ctx context.Context) error {
	cluster := s.ClusterID()
	// This file describes the last good copy, so that a restart does not repeat the copy. The record does not count if
	// it is another cluster's, or names an empty backup from before the first write.
	recordPath := filepath.Join(s.Dir, ".off-site-"+s.Node+".json")
	var record offSiteRecord
	stored, err := os.ReadFile(recordPath)
	if err != nil || json.Unmarshal(stored, &record) != nil || record.ClusterID != cluster || s.wasEmpty(record.Backup) {
		record = offSiteRecord{} // the next copy replaces the file
	}
	s.offSite.publish(record) // for the status

	newest := s.newestToCopy()
	if newest == "" || newest == record.Backup {
		return nil
	}

	record = offSiteRecord{ClusterID: cluster, Backup: newest}
	if err := s.copyWithoutRotation(ctx, cluster); err != nil {
		w, ok := errors.AsType[warning](err) // a warning means that the copy itself succeeded
		if !ok {
			return err
		}
		record.Warning = string(w)
		s.Log.Warn("the off-site copy has a warning", "dir", s.Dir, "err", w)
	}

	record.Time = s.Now().UnixMilli()
	s.offSite.publish(record)
	s.Log.Info("copied the backups off site", "dir", s.Dir, "file", newest)

	text, _ := json.Marshal(record) // strings and numbers always have a JSON form
	if err := os.WriteFile(recordPath, text, 0o600); err != nil {
		return fmt.Errorf("its time cannot be written: %w", nodeerr.Cause(err))
	}
	return nil
}

func (o *offSite) publish(last offSiteRecord) {
	o.warning.Store(last.Warning)
	o.last.Store(last.Time)
}

// wasEmpty reports whether a file name is that of a backup from before the first write. Older releases copied those.
func (s *Schedule) wasEmpty(name string) bool {
	return s.Epoch != nil && strings.HasSuffix(name, "-0.backup")
}

// newestToCopy returns the file name of the newest good backup, or "". It takes the signal of that backup too, which would otherwise
// cut short the pause after a failed copy.
func (s *Schedule) newestToCopy() string {
	s.offSite.folderMu.Lock()
	defer s.offSite.folderMu.Unlock()
	select {
	case <-s.offSite.backupMade:
	default:
	}
	_, name := filepath.Split(s.lastGood().path)
	return name
}

// copyWithoutRotation calls Config.Copy, which copies the backup folder off site. The rotation, which deletes old
// backups, waits until the end, so that no file disappears while it is copied.
func (s *Schedule) copyWithoutRotation(ctx context.Context, cluster string) error {
	o := &s.offSite
	o.folderMu.Lock()
	o.running = true // makeBackup skips the rotation meanwhile
	o.folderMu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, offSiteTimeout)
	defer cancel()
	err := s.Copy(ctx, cluster)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("it was stopped after %.0f hours", offSiteTimeout.Hours())
	}

	o.folderMu.Lock()
	defer o.folderMu.Unlock()
	o.running = false
	_ = s.rotate() // the next backup tries again, and reports a failure
	return err
}
