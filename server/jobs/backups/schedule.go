// Package backups writes a backup of the cluster to a folder at regular intervals and deletes its oldest ones. Each node
// makes its own, since a lost machine takes its backups with it.
package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"todod/fsm"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
)

// Config configures a Schedule.
type Config struct {
	Dir       string // see MakeDir
	Every     time.Duration
	Keep      int                  // how many backups to keep
	Node      string               // ID of this node
	ClusterID func() string        // ID of its cluster, "" while it has none
	Now       func() time.Time     // the cluster's time, which can go back or stand still
	Held      func() time.Duration // the part of Now that does not count for deletion by age; optional
	Ready     func() bool          // whether the node can make a backup
	Make      func(context.Context) (fsm.BackupInfo, io.ReadCloser, error)
	Event     func(made bool) // called for each backup, and for the first failure in a row
	Log       *slog.Logger

	// Paused reports whether no backup and no off-site copy may begin now; optional.
	Paused func() bool

	// Copy copies Dir off site after each backup; optional. No backup is deleted while it runs. See Command.
	Copy func(ctx context.Context, cluster string) error

	// Epoch returns the epoch of the data, or 0 before the first write. No backup is made while it is 0, and an extra one whenever
	// it changes. Joined reports whether this process has joined its cluster, which calls for an extra one too. Both are optional.
	Epoch  func() uint64
	Joined func() bool

	// Data is the node's folder, where the schedule notes which backups it has; optional. With Data, Write and Room are required.
	Data string
	// Write replaces Make if Dir is on the disk of Data. It checks the room of that disk.
	Write func(context.Context, io.Writer) (fsm.BackupInfo, error)
	// Room returns the size of a backup and the reserve of the data disk, in bytes.
	Room func() (size, reserve int64, err error)
}

const (
	// checkEvery is how often the schedule is checked. The first backup waits readyTimeout for a leader, and a failed backup is
	// retried after retryAfter. That pause doubles with each failure, up to maxRetryAfter.
	checkEvery   = time.Second
	readyTimeout = time.Minute
	retryAfter   = time.Minute

	maxRetryAfter = time.Hour
	// hungAfter is how long the schedule may wait for its folder before that counts as a failure. The largest backup takes less.
	hungAfter = 6 * time.Hour
	// maxAhead is how far the newest backup may be dated ahead. Beyond that, the time was wrong and has gone back.
	maxAhead = fsm.MinJump * time.Millisecond
)

// Schedule makes the backups.
//
// It only deletes backups that it wrote. Their header names this node and this cluster, marks them as scheduled, and matches the
// file name. A power failure may leave an unfinished file without a header. Such a file is recognized by its name and deleted
// after a full interval without writes.
type Schedule struct {
	Config
	newestVerified atomic.Pointer[goodBackup] // nil if there is none
	interval       atomic.Pointer[span]       // since the last regular backup; nil before the folder was read
	coveredEpoch   atomic.Uint64              // the epoch of the last backup, 0 if an extra one is wanted
	lastStepAt     atomic.Pointer[time.Time]  // when Run last began a step
	foreign        atomic.Int64
	failures       atomic.Int64
	failure        atomic.Value // string
	offSite        offSite
	memory         memory

	rotationDue bool // guarded by offSite.folderMu
}

// span is a time that runs by two clocks, because the cluster's time may jump, and stands still while the clocks are behind it.
type span struct{ cluster, monotonic time.Time }

func (s *Schedule) beginSpan(at time.Time) *span { return &span{at, time.Now()} }

// lasted reports whether a span has lasted for d by either clock, or the cluster's time has gone back since it began.
func (s *Schedule) lasted(p *span, d time.Duration) bool {
	age := s.Now().Sub(p.cluster)
	return age < -maxAhead || max(age, time.Since(p.monotonic)) >= d
}

// Foreign returns how many scheduled backups of other clusters were in the folder at the last backup, not counting empty ones.
// They are left after a recovery or a reset, and are never deleted.
func (s *Schedule) Foreign() int { return int(s.foreign.Load()) }

// Failures returns how many backups failed.
func (s *Schedule) Failures() int64 { return s.failures.Load() }

// Failure returns why the last backup or the last off-site copy failed, "" if neither did.
func (s *Schedule) Failure() string {
	local, _ := s.failure.Load().(string)
	copied, _ := s.offSite.failure.Load().(string)
	if awake := s.lastStepAt.Load(); awake != nil && time.Since(*awake) > hungAfter {
		return fmt.Sprintf("the backup folder has not responded for %.0f hours", hungAfter.Hours())
	}
	return cmp.Or(local, copied)
}

// Due reports whether a backup is due, or an off-site copy has no result yet.
func (s *Schedule) Due() bool {
	regular, extra := s.due()
	return regular || extra || s.Copy != nil && !s.offSite.idle.Load()
}

// due reports whether the interval is over, and whether an extra backup is wanted.
func (s *Schedule) due() (regular, extra bool) {
	interval, epoch := s.interval.Load(), s.epoch()
	if s.Epoch != nil && epoch == 0 {
		return false, false
	}
	return interval == nil || s.lasted(interval, s.Every), epoch != s.coveredEpoch.Load()
}

func (s *Schedule) epoch() uint64 {
	if s.Epoch == nil {
		return 0
	}
	return s.Epoch()
}

// MakeDir creates the backup folder. Call it at startup, when an operator will see the error.
func MakeDir(dir string) error {
	if dir == "" {
		return nil
	}
	const failed = "the folder of --backup-dir cannot be created: %v"
	err := os.MkdirAll(dir, 0o700)
	switch {
	case errors.Is(err, os.ErrPermission):
		return nodeerr.Exitf(nodeerr.ExitFailed, failed+": give the folder above it to user %d, or run this as its owner",
			err, os.Geteuid())
	case err != nil:
		return nodeerr.Exitf(nodeerr.ExitFailed, failed, nodeerr.Cause(err))
	}
	return nil
}

// Run makes backups until ctx ends: one in each interval, and an extra one after a restore, a join or the loss of a
// backup. It also runs the off-site copies. After a restart it resumes the schedule from the files.
func (s *Schedule) Run(ctx context.Context) {
	// Give the node time to find a leader before the first attempt.
	for began := time.Now(); !s.Ready() && !s.paused() && time.Since(began) < readyTimeout; {
		if !tick.Wait(ctx, checkEvery) {
			return
		}
	}

	s.lastStepAt.Store(new(time.Now()))
	s.resume(ctx)
	if s.Copy != nil {
		var copies sync.WaitGroup
		defer copies.Wait()
		s.offSite.backupMade = make(chan struct{}, 1)
		copies.Go(func() { s.runOffSite(ctx) })
	}

	var lastFailure failedAttempt
	// Sleep in short steps, since the clock may jump and the machine may be suspended.
	for ok := true; ok; ok = tick.Wait(ctx, min(s.Every, checkEvery)) {
		s.lastStepAt.Store(new(time.Now()))
		s.watchFolder(ctx)
		intervalOver, extraWanted := s.due()
		isDue := intervalOver || extraWanted
		if !isDue || s.paused() || lastFailure.delaysRetry(s) {
			continue
		}
		if extraWanted && !s.Ready() { // a new member catches up first
			continue
		}

		epoch := s.epoch()
		err := s.makeBackup(ctx, intervalOver, extraWanted)
		if ctx.Err() != nil {
			return
		}
		s.report(err)
		lastFailure = lastFailure.next(s, err, epoch)
	}
}

// resume derives the start of the current interval, and the epoch that has a backup, from the files in the folder. If
// the newest backup is missing or damaged, both are zero, so that a backup is due at once. An epoch of the data lasts
// from one restore to the next.
func (s *Schedule) resume(ctx context.Context) {
	s.memory.cluster = s.ClusterID()
	own, _ := s.readFolder(ctx)
	var intervalStart time.Time
	var coveredEpoch uint64
	good := s.newestVerified.Load()
	newestIsGood := good != nil && good.path == own[len(own)-1].path
	if newestIsGood {
		regular := regularBackups(own) // without the extra backups after restores, which begin no interval
		intervalStart = time.UnixMilli(regular[len(regular)-1].made)
		if s.Epoch != nil && !s.justJoined() { // a node that has just joined makes an extra backup
			coveredEpoch = good.epoch
		}
	}
	s.coveredEpoch.Store(coveredEpoch)
	s.interval.Store(s.beginSpan(intervalStart))
}

// failedAttempt describes the last attempt. It is the zero value after a good one.
type failedAttempt struct {
	at    *span
	pause time.Duration
	epoch uint64
}

// delaysRetry reports whether the next attempt must wait. A restore ends the pause.
func (f failedAttempt) delaysRetry(s *Schedule) bool {
	return f.at != nil && f.epoch == s.epoch() && !s.lasted(f.at, min(f.pause, s.Every))
}

// next returns the state after another attempt. The pause does not grow without a leader, because those attempts cost nothing.
func (f failedAttempt) next(s *Schedule, err error, epoch uint64) failedAttempt {
	if err == nil {
		return failedAttempt{}
	}
	if !s.Ready() {
		f.pause = 0
	}
	return failedAttempt{s.beginSpan(s.Now()), min(max(2*f.pause, retryAfter), maxRetryAfter), epoch}
}

func (s *Schedule) justJoined() bool { return s.Joined != nil && s.Joined() }

func (s *Schedule) paused() bool { return s.Paused != nil && s.Paused() }

// report logs each failure. The first in a row is an event too.
func (s *Schedule) report(err error) {
	why := ""
	if err != nil {
		why = err.Error()
		s.failures.Add(1)
		s.Log.Error("scheduled backup failed, trying again", "dir", s.Dir, "err", err)
	}
	if err == nil || s.Failure() == "" {
		s.Event(err == nil)
	}
	s.failure.Store(why)
}

// makeBackup writes a backup and signals the off-site copier. With intervalOver, the backup begins the next interval.
// Old backups are then deleted, except after an extra backup, such as the first after a restore.
func (s *Schedule) makeBackup(ctx context.Context, intervalOver, extra bool) error {
	s.offSite.folderMu.Lock()
	defer s.offSite.folderMu.Unlock()

	s.removeUnfinished()
	info, path, err := s.write(ctx)
	if err != nil {
		return err
	}

	s.memory.damaged.Delete(path) // the new file may have replaced a damaged backup of the same second
	s.newestVerified.Store(&goodBackup{path, info.ClusterID, info.Made, info.Epoch, info.Entries})
	// Each restore begins a new epoch of the data. coveredEpoch is the epoch that has a backup.
	if s.Epoch != nil {
		extra = extra || info.Epoch != s.coveredEpoch.Load() // a restore may have come in between
		s.coveredEpoch.Store(info.Epoch)
	}
	if intervalOver {
		s.interval.Store(s.beginSpan(time.UnixMilli(info.Made)))
	}

	s.Log.Info("made scheduled backup", "dir", s.Dir, "file", fileName(&info), "entries", info.Entries, "bytes", info.Size)
	select {
	case s.offSite.backupMade <- struct{}{}:
	default: // a signal waits already, or nothing is copied
	}

	// Record the new file before the old ones are deleted. Otherwise all known backups might seem to have vanished.
	_, _ = s.readFolder(ctx)
	s.rotationDue = !extra
	if s.offSite.running { // the off-site copy reads the folder, and rotates when it ends
		return nil
	}
	return s.rotate()
}

// CancelableWriter stops a long write when its context ends.
type CancelableWriter struct {
	Context context.Context
	To      io.Writer
}

// Write writes unless the context has ended.
func (w CancelableWriter) Write(b []byte) (int, error) {
	if err := w.Context.Err(); err != nil {
		return 0, fmt.Errorf("write a backup: %w", err)
	}
	return w.To.Write(b)
}
