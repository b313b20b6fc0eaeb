package backups

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
)

// paused pauses the schedules of runSchedule. No test that uses them is parallel.
var paused atomic.Bool

// runSchedule runs a schedule that keeps one backup of an empty replica in dir, and calls copyTo for the off-site copy.
// With the cluster "", each backup fails. runSchedule returns when the schedule is idle.
func runSchedule(t *testing.T, dir, cluster string, every time.Duration,
	copyTo func(context.Context, string) error) (s *Schedule, stop func()) {
	t.Helper()
	replica, err := fsm.Open(fsm.Config{Dir: t.TempDir(), NoSync: true})
	if err != nil {
		t.Fatal(err)
	}

	s = &Schedule{Config: Config{
		Dir: dir, Every: every, Keep: 1, Node: "n1",
		ClusterID: func() string { return cluster },
		Now:       time.Now,
		Ready:     func() bool { return true },
		Event:     func(bool) {},
		Log:       slog.New(slog.DiscardHandler),
		Copy:      copyTo,
		Paused:    paused.Load,
		Make: func(context.Context) (fsm.BackupInfo, io.ReadCloser, error) {
			if cluster == "" {
				return fsm.BackupInfo{}, nil, errors.New("no cluster")
			}
			var b bytes.Buffer
			info := fsm.BackupInfo{ClusterID: cluster, Node: "n1", Made: time.Now().UnixMilli(), Scheduled: true}
			about, err := replica.Backup(&b, info)
			return about, io.NopCloser(&b), err
		},
	}}

	ctx, cancel := context.WithCancel(t.Context())
	var done sync.WaitGroup
	done.Go(func() { s.Run(ctx) })
	stop = sync.OnceFunc(func() {
		cancel()
		done.Wait()
		replica.Close()
	})
	t.Cleanup(stop)
	synctest.Wait()
	return s, stop
}

// The off-site copy fails at once and after an hour, and succeeds after two hours. A restart remembers the success.
func TestFailedCopyIsRetriedHourlyAndSuccessOutlastsRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int64
		dir := t.TempDir()
		copyTo := func(_ context.Context, cluster string) error {
			if calls.Add(1) < 3 || cluster != "c1" {
				return errors.New("no route")
			}
			return nil
		}
		s, stop := runSchedule(t, dir, "c1", 24*time.Hour, copyTo)
		successAt := time.Now().Add(2 * time.Hour).UnixMilli()
		time.Sleep(119 * time.Minute) // just before the third call
		if calls.Load() != 2 || s.Failure() != "the off-site copy failed: no route" || s.LastOffSite() != 0 || s.Failures() != 2 {
			t.Fatalf("after %d calls: %q, last success %d", calls.Load(), s.Failure(), s.LastOffSite())
		}

		// After the success nothing is due, and a restart copies nothing again.
		time.Sleep(2 * time.Hour)
		for _, when := range []string{"before", "after"} {
			if calls.Load() != 3 || s.Failure() != "" || s.LastOffSite() != successAt || s.Due() {
				t.Fatalf("%s the restart, after %d calls: %q, last success %d", when, calls.Load(), s.Failure(), s.LastOffSite())
			}
			stop()
			s, stop = runSchedule(t, dir, "c1", 24*time.Hour, copyTo)
		}

		// The node has lost its cluster, so the folder has only the backups of another.
		stop()
		s, _ = runSchedule(t, dir, "", 24*time.Hour, copyTo)
		if calls.Load() != 3 || s.LastOffSite() != 0 {
			t.Errorf("without a backup of its cluster: %d calls, last success %d", calls.Load(), s.LastOffSite())
		}
	})
}

// While an off-site copy hangs, backups are still made, and none is deleted. After six hours the copy is stopped.
func TestHangingCopyDelaysNoBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int64
		dir := t.TempDir()
		s, _ := runSchedule(t, dir, "c1", 100*time.Minute, func(ctx context.Context, _ string) error {
			calls.Add(1)
			<-ctx.Done()
			return ctx.Err()
		})
		files := func() int {
			found, _ := filepath.Glob(dir + "/*.backup")
			return len(found)
		}

		// Just before that limit, the backups of the minutes 0, 100, 200 and 300 exist.
		time.Sleep(359 * time.Minute)
		if files() != 4 || calls.Load() != 1 || s.Failure() != "" || !s.Due() {
			t.Errorf("during the copy: %d backups, %d calls, %q", files(), calls.Load(), s.Failure())
		}

		// Just after it, all but the newest are deleted, and the next copy has begun.
		time.Sleep(2 * time.Minute)
		if files() != 1 || calls.Load() != 2 || !strings.Contains(s.Failure(), "stopped after 6 hours") {
			t.Errorf("after the time limit: %d backups, %d calls, %q", files(), calls.Load(), s.Failure())
		}
	})
}

// The first off-site copy fails. Its hourly retry waits while the schedule is paused, and runs when the pause ends.
func TestPausedScheduleRetriesNoCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int64
		paused.Store(false)
		runSchedule(t, t.TempDir(), "c1", 24*time.Hour, func(context.Context, string) error {
			calls.Add(1)
			return errors.New("no route")
		})

		paused.Store(true)
		time.Sleep(3 * time.Hour)
		during := calls.Load()
		paused.Store(false)
		time.Sleep(time.Minute)
		if during != 1 || calls.Load() != 2 {
			t.Errorf("%d copies until the end of the pause, and %d after it, want 1 and 2", during, calls.Load())
		}
	})
}
