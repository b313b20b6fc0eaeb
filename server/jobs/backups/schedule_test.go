package backups

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"todod/deploy/need"
)

// A daily schedule that keeps two backups begins with the first write. A restore and a join each cause an extra backup,
// which does not count among the two.
func TestBackupFollowsTheFirstWriteARestoreAndAJoin(t *testing.T) {
	withHost(t, func(m *host) {
		m.passTime(3 * day)
		m.want("before the first write", backupState{files: 0, todosInLastGood: 0})
		if m.Due() {
			t.Error("a backup is due")
		}

		m.addTodo()
		m.letScheduleRun()
		m.want("after it", backupState{files: 1, todosInLastGood: 1})
		m.addTodo()
		m.passTime(day)
		m.restart()
		m.want("a day later, after a restart", backupState{files: 2, todosInLastGood: 2})

		// Restore the backups with one and with two to-dos in turn. Each restore adds a file.
		older := m.files()
		for i := range 3 {
			m.restore(older[i%2])
			m.passTime(time.Hour)
			m.restart()
			m.want("while backups are tried in turn", backupState{files: 3 + i, todosInLastGood: uint64(1 + i%2)})
		}

		// The next regular backup replaces only the oldest. The extra ones go once two regular ones are newer.
		m.passTime(day - 3*time.Hour)
		m.want("at the next regular one", backupState{files: 5, todosInLastGood: 1})
		if m.files()[0] != older[1] {
			t.Errorf("the extra ones have pushed out %s", older[1])
		}
		m.passTime(day)
		m.want("another day later", backupState{files: 2, todosInLastGood: 1})

		m.joined.Store(true)
		m.restart()
		m.want("after a join", backupState{files: 3, todosInLastGood: 1})
		if m.spooled.Load() != 0 {
			t.Error("a backup on the data disk was spooled")
		}
	})
}

// A backup without data, or a damaged one, stays in the folder but does not count as the last good backup.
func TestDamagedAndEmptyBackupsAreNotGood(t *testing.T) {
	withHost(t, func(m *host) {
		// An older release has made a backup of the empty replica, and recorded its off-site copy.
		m.stop()
		var empty bytes.Buffer
		about, err := m.backup(t.Context(), &empty)
		record := fmt.Sprintf(`{"cluster":"c1","backup":%q,"time":1}`, fileName(&about))
		m.must(err, os.WriteFile(filepath.Join(m.dir, fileName(&about)), empty.Bytes(), 0o600))
		m.must(os.WriteFile(m.dir+"/.off-site-n1.json", []byte(record), 0o600))
		m.copyTo = func(context.Context, string) error { return nil }
		m.restart()
		m.want("with an empty one", backupState{files: 1, todosInLastGood: 0})
		if m.LastOffSite() != 0 {
			t.Error("it counts as copied")
		}

		m.addTodo()
		m.letScheduleRun()
		m.want("after the first write", backupState{files: 2, todosInLastGood: 1})

		// A start finds the newest backup cut short, and makes another.
		m.must(os.Truncate(m.files()[1], 400))
		m.addTodo()
		m.restart()
		m.want("after a start with a damaged one", backupState{files: 3, todosInLastGood: 2})
	})
}

// If the newest backup is damaged or deleted, the daily schedule replaces it at once, but only once a day.
func TestLostNewestBackupIsReplacedOnceAnInterval(t *testing.T) {
	overwrite := func(path string) error {
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		content[len(content)-1]++
		return errors.Join(os.WriteFile(path, content, 0o600), os.Chtimes(path, time.Time{}, time.Now()))
	}
	for name, c := range map[string]struct {
		lose      func(path string) error
		leftovers int // files that stay of a lost backup
	}{
		"emptied":     {func(path string) error { return os.Truncate(path, 0) }, 1},
		"cut off":     {func(path string) error { return os.Truncate(path, 400) }, 1},
		"overwritten": {overwrite, 1},
		"deleted":     {os.Remove, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withHost(t, func(m *host) {
				loseNewest := func() {
					m.addTodo() // so that a replacement differs
					m.must(c.lose(slices.Max(m.files())))
					m.letScheduleRun()
				}

				m.addTodo()
				m.letScheduleRun()
				m.addTodo()
				m.passTime(day)

				// A new modification time alone is no loss.
				m.must(os.Chtimes(m.files()[1], time.Time{}, time.Now().Add(-day)))
				m.letScheduleRun()
				m.want("after a touch", backupState{files: 2, todosInLastGood: 2})

				// The first loss is replaced. After the second, the backup of the day before is the last good one.
				loseNewest()
				m.want("after the loss", backupState{files: 2 + c.leftovers, todosInLastGood: 3})
				loseNewest()
				m.want("after the second loss", backupState{files: 1 + 2*c.leftovers, todosInLastGood: 1})

				// On the next day a loss is replaced again, with all five to-dos.
				m.passTime(day)
				loseNewest()
				if m.LastEntries() != 5 {
					t.Errorf("after a loss on the next day, the last good one has %d to-dos", m.LastEntries())
				}
			})
		})
	}
}

// A damaged backup does not count among the three that are kept. It is deleted once three good ones are newer.
func TestDamagedBackupPushesOutNoGoodOne(t *testing.T) {
	withHost(t, func(m *host) {
		m.Keep = 3
		for range 3 {
			m.addTodo()
			m.passTime(day)
		}

		// Cut the newest short. The schedule replaces it at once, and makes a regular backup a day later.
		before := m.files()
		m.addTodo()
		m.must(os.Truncate(before[2], 400))
		m.letScheduleRun()
		m.passTime(day)
		m.want("a day after the damage", backupState{files: 4, todosInLastGood: 4})
		if m.files()[0] != before[1] {
			t.Errorf("%s is gone, the third newest good one", before[1])
		}

		m.passTime(day)
		m.want("when three good ones are newer", backupState{files: 3, todosInLastGood: 4})
	})
}

// On a full disk, the pause between attempts doubles from a minute up to an hour. The earlier backup stays.
func TestPauseGrowsAfterFailures(t *testing.T) {
	withHost(t, func(m *host) {
		m.addTodo()
		m.letScheduleRun()
		m.full.Store(true)
		m.passTime(day) // the first failure

		var attemptMinutes []int
		for minute := 1; minute <= 200; minute++ {
			before := m.writes.Load()
			m.passTime(time.Minute - 2*time.Second) // passTime itself adds two seconds
			if m.writes.Load() != before {
				attemptMinutes = append(attemptMinutes, minute)
			}
		}
		if want := []int{1, 3, 7, 15, 31, 63, 123, 183}; !slices.Equal(attemptMinutes, want) || m.Failure() != "no room" {
			t.Errorf("attempts in the minutes %v, want %v; %q", attemptMinutes, want, m.Failure())
		}
		m.want("meanwhile", backupState{files: 1, todosInLastGood: 1})

		m.full.Store(false)
		m.passTime(time.Hour)
		if m.Failure() != "" {
			t.Errorf("an hour after the disk has room again the failure is %q, want none", m.Failure())
		}
	})
}

// A backup for a folder on another disk is first made apart (spooled), and then copied there. The schedule checks the
// room on that disk before it spools anything.
func TestAnotherDiskIsCheckedFirstAndGetsASpooledBackup(t *testing.T) {
	other, err := os.MkdirTemp("/dev/shm", "")
	if err != nil {
		need.Skip(t, need.Other("a second file system", "mount /dev/shm"))
	}
	defer os.RemoveAll(other)
	if sameDisk(other, t.TempDir()) {
		need.Skip(t, need.Other("a second file system", "mount /dev/shm"))
	}

	withHost(t, func(m *host) {
		m.dir = other
		m.restart()
		m.full.Store(true) // the backup claims a size of 1<<60 bytes
		m.addTodo()
		m.letScheduleRun()
		const want = "the backup disk does not have enough free space for a backup of 1099511627776 MiB"
		if m.spooled.Load() != 0 || !strings.Contains(m.Failure(), want) {
			t.Errorf("%d were spooled: %q", m.spooled.Load(), m.Failure())
		}

		m.full.Store(false)
		m.passTime(time.Minute)
		m.want("with room", backupState{files: 1, todosInLastGood: 1})
		if m.spooled.Load() != 1 {
			t.Error("it was not spooled")
		}
	})
}

func TestBackupThatHangsIsAFailure(t *testing.T) {
	withHost(t, func(m *host) {
		m.hangs.Store(true)
		m.addTodo()
		time.Sleep(5 * time.Hour)
		if m.Failure() != "" {
			t.Errorf("a slow backup: %s", m.Failure())
		}
		time.Sleep(2 * time.Hour)
		if !strings.Contains(m.Failure(), "has not responded for 6 hours") {
			t.Errorf("the failure is %q", m.Failure())
		}
	})
}

func TestRoomLeavesTheReserve(t *testing.T) {
	const mib = 1 << 20
	if err := errors.Join(CheckRoom("a disk", 24*mib, 26*mib, 2*mib), CheckRoom("a disk", mib, mib, -1)); err != nil {
		t.Error(err)
	}
	err := CheckRoom("a disk", 24*mib+1, 20*mib, 2*mib)
	if err == nil || !strings.HasSuffix(err.Error(), "a backup of 25 MiB: free 7 MiB more") {
		t.Errorf("CheckRoom gave %v, want it to ask for 7 MiB more for a backup of 25 MiB", err)
	}
}

// The disk with the backups is unmounted, which leaves an empty folder. The schedule makes new backups there, but
// reports the earlier ones as gone until the disk returns or the operator dismisses the report.
func TestGoneBackupsAreReportedUntilTheyReturnOrAreDismissed(t *testing.T) {
	withHost(t, func(m *host) {
		unmount := func() { m.must(os.Rename(m.dir, m.dir+".usb"), os.Mkdir(m.dir, 0o700)) }
		m.addTodo()
		m.letScheduleRun()
		m.stop()
		unmount()
		m.restart()
		m.want("after a start without the disk", backupState{files: 1, todosInLastGood: 1, gone: true})
		for range 3 {
			m.passTime(day)
		}
		m.restart()
		m.want("days later", backupState{files: 2, todosInLastGood: 1, gone: true})

		m.must(os.RemoveAll(m.dir), os.Rename(m.dir+".usb", m.dir)) // mounts the disk again
		m.letScheduleRun()
		m.want("with the disk again", backupState{files: 2, todosInLastGood: 1})

		unmount()
		m.letScheduleRun()
		m.want("when the disk goes while the node runs", backupState{files: 1, todosInLastGood: 1, gone: true})
		m.must(os.Remove(m.files()[0]))
		m.letScheduleRun()
		m.want("when each new one is moved away", backupState{files: 0, todosInLastGood: 0, gone: true})

		m.must(m.Dismiss())
		m.restart()
		m.want("after the dismissal", backupState{files: 1, todosInLastGood: 1})

		// A folder that the operator has chosen anew may be empty.
		m.dir = t.TempDir()
		m.restart()
		m.want("with another --backup-dir", backupState{files: 1, todosInLastGood: 1})
	})
}

// The first off-site copy succeeds with a warning. The copy is not repeated, and the warning stays, also over a
// restart, until a later copy has none.
func TestWarningOfACopyIsNoFailure(t *testing.T) {
	warning := Command(script(t, "echo 'todod-warning: old snapshots stay'"), "", "n1")(t.Context(), "c1")
	withHost(t, func(m *host) {
		var calls atomic.Int64
		m.copyTo = func(context.Context, string) error {
			if calls.Add(1) == 1 {
				return warning
			}
			return nil
		}

		m.addTodo()
		for range 2 {
			m.restart()
			time.Sleep(61 * time.Minute) // a failed copy would be retried after an hour
			if calls.Load() != 1 || m.Failure() != "" || m.LastOffSite() == 0 || m.OffSiteWarning() != "old snapshots stay" {
				t.Fatalf("%d calls, failure %q, warning %q", calls.Load(), m.Failure(), m.OffSiteWarning())
			}
		}

		m.passTime(day)
		if m.OffSiteWarning() != "" {
			t.Error("the warning outlasts a copy without one")
		}
	})
}

// A replaced cluster never becomes ready.
func TestPausedScheduleKnowsItsBackupsAtOnce(t *testing.T) {
	withHost(t, func(m *host) {
		m.addTodo()
		m.letScheduleRun()
		m.stop()
		m.Schedule = &Schedule{Config: m.Config}
		m.Ready, m.Paused = func() bool { return false }, func() bool { return true }
		go m.Run(m.t.Context())
		m.passTime(day)
		m.want("after a start", backupState{files: 1, todosInLastGood: 1})
	})
}
