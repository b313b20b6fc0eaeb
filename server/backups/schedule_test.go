package backups

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"todod/deploy/need"
	"todod/fsm"
	"todod/fsm/todo"
)

const day = 24 * time.Hour

// machine runs a daily schedule that keeps two backups of a real replica.
type machine struct {
	*Schedule
	t         *testing.T
	data, dir string
	copyTo    func(context.Context, string) error
	stop      func()

	replica         *fsm.Replica
	index           uint64
	hangs           atomic.Bool
	full, joined    atomic.Bool
	writes, spooled atomic.Int64
	skipped         atomic.Int64 // see pass
}

func withMachine(t *testing.T, test func(*machine)) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{t: t, data: t.TempDir(), dir: t.TempDir(), stop: func() {}}
		var err error
		m.replica, err = fsm.Open(fsm.Config{Dir: m.data, NoSync: true})
		m.must(err)
		defer m.replica.Close()
		m.apply(fsm.TypeTerm.Command(fsm.Term{Node: "n1", Epoch: 1}.Encode()))
		m.restart()
		defer func() { m.stop() }()
		test(m)
	})
}

func (m *machine) must(errs ...error) {
	m.t.Helper()
	if err := errors.Join(errs...); err != nil {
		m.t.Fatal(err)
	}
}

func (m *machine) apply(c fsm.Command) {
	m.index++
	m.replica.Apply(&raft.Log{Index: m.index, Term: 1, Type: raft.LogCommand, Data: fsm.EncodeLogEntry(fsm.EntryHeader{Time: time.Now().UnixMilli()}, []*fsm.Command{&c})})
}

func (m *machine) add() {
	m.apply(fsm.TypeTodo.Command(fsm.EncodeTodo(&todo.Command{Ops: []todo.Op{{Kind: todo.Add, List: "home", Fields: todo.Fields{Title: "Milk"}}}})))
}

func (m *machine) restore(path string) {
	content, err := os.ReadFile(path)
	m.must(err)
	about, err := m.replica.StageBackup(bytes.NewReader(content), true)
	m.must(err)
	m.apply(fsm.TypeRestore.Command(fsm.RestoreBackup{Hash: about.Hash, Size: about.Size, Epoch: fsm.NewEpoch()}.Encode()))
}

func (m *machine) backup(ctx context.Context, to io.Writer) (fsm.BackupInfo, error) {
	if m.hangs.Load() {
		<-ctx.Done()
	}
	m.writes.Add(1)
	if m.full.Load() {
		return fsm.BackupInfo{}, errors.New("no room")
	}
	return m.replica.Backup(to, fsm.BackupInfo{Group: "c1", Node: "n1", Made: m.Now().UnixMilli(), Scheduled: true})
}

// pass moves the cluster's time, and lets the schedule notice. Sleeping through days would take a step for each second.
func (m *machine) pass(d time.Duration) {
	m.skipped.Add(int64(d))
	time.Sleep(2 * time.Second)
	synctest.Wait()
}

func (m *machine) restart() {
	m.stop()
	m.Schedule = &Schedule{Config: Config{Dir: m.dir, Data: m.data, Every: day, Keep: 2, Node: "n1", Cluster: func() string { return "c1" },
		Now:   func() time.Time { return time.Now().Add(time.Duration(m.skipped.Load())) },
		Ready: func() bool { return true }, Event: func(bool) {}, Log: slog.New(slog.DiscardHandler), Copy: m.copyTo, Joined: m.joined.Load, Write: m.backup,
		Room: func() (int64, int64, error) {
			if m.full.Load() {
				return 1 << 60, 0, nil
			}
			return 1, 0, nil
		},
		Epoch: func() (epoch uint64) {
			_ = m.replica.Read(func(v *fsm.View) {
				if !v.Empty() {
					epoch = v.Epoch()
				}
			})
			return epoch
		},
		Make: func(ctx context.Context) (fsm.BackupInfo, io.ReadCloser, error) {
			m.spooled.Add(1)
			var b bytes.Buffer
			about, err := m.backup(ctx, &b)
			return about, io.NopCloser(&b), err
		}}}
	ctx, cancel := context.WithCancel(m.t.Context())
	var done sync.WaitGroup
	done.Go(func() { m.Run(ctx) })
	m.stop = func() {
		cancel()
		done.Wait()
	}
	m.pass(0)
}

func (m *machine) files() []string {
	files, _ := filepath.Glob(m.dir + "/*.backup")
	return files
}

// want compares the number of files, the to-dos in the last good one, and whether the backups are reported as gone.
func (m *machine) want(when string, files int, entries uint64, gone bool) {
	m.t.Helper()
	if got := m.files(); len(got) != files || m.LastEntries() != entries || (m.Last() == 0) != (entries == 0) || m.Gone() != gone {
		m.t.Fatalf("%s: %d to-dos in the last of %q, gone %v, failure %q", when, m.LastEntries(), got, m.Gone(), m.Failure())
	}
}

func TestBackupFollowsTheFirstWriteARestoreAndAJoin(t *testing.T) {
	withMachine(t, func(m *machine) {
		m.pass(3 * day)
		m.want("before the first write", 0, 0, false)
		if m.Due() {
			t.Error("a backup is due")
		}
		m.add()
		m.pass(0)
		m.want("after it", 1, 1, false)
		m.add()
		m.pass(day)
		m.restart()
		m.want("a day later, after a restart", 2, 2, false)
		older := m.files()
		for i := range 3 {
			m.restore(older[i%2])
			m.pass(time.Hour)
			m.restart()
			m.want("while backups are tried in turn", 3+i, uint64(1+i%2), false)
		}
		m.pass(day - 3*time.Hour)
		m.want("at the next regular one", 5, 1, false)
		if m.files()[0] != older[1] {
			t.Errorf("the extra ones have pushed out %s", older[1])
		}
		m.pass(day)
		m.want("another day later", 2, 1, false)
		m.joined.Store(true)
		m.restart()
		m.want("after a join", 3, 1, false)
		if m.spooled.Load() != 0 {
			t.Error("a backup on the data disk was spooled")
		}
	})
}

func TestDamagedAndEmptyBackupsAreNotGood(t *testing.T) {
	withMachine(t, func(m *machine) {
		m.stop()
		var empty bytes.Buffer
		about, err := m.backup(t.Context(), &empty) // as older releases made and copied it
		record := fmt.Sprintf(`{"cluster":"c1","backup":%q,"time":1}`, fileName(&about))
		m.must(err, os.WriteFile(filepath.Join(m.dir, fileName(&about)), empty.Bytes(), 0o600), os.WriteFile(m.dir+"/.off-site-n1.json", []byte(record), 0o600))
		m.copyTo = func(context.Context, string) error { return nil }
		m.restart()
		m.want("with an empty one", 1, 0, false)
		if m.LastOffSite() != 0 {
			t.Error("it counts as copied")
		}
		m.add()
		m.pass(0)
		m.want("after the first write", 2, 1, false)
		m.must(os.Truncate(m.files()[1], 400))
		m.add()
		m.restart()
		m.want("after a start with a damaged one", 3, 2, false)
	})
}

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
		lose func(path string) error
		left int // files that stay of a lost backup
	}{
		"emptied":     {func(path string) error { return os.Truncate(path, 0) }, 1},
		"cut off":     {func(path string) error { return os.Truncate(path, 400) }, 1},
		"overwritten": {overwrite, 1},
		"deleted":     {os.Remove, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withMachine(t, func(m *machine) {
				loseNewest := func() {
					m.add()
					m.must(c.lose(slices.Max(m.files())))
					m.pass(0)
				}
				m.add()
				m.pass(0)
				m.add()
				m.pass(day)
				m.must(os.Chtimes(m.files()[1], time.Time{}, time.Now().Add(-day)))
				m.pass(0)
				m.want("after a touch", 2, 2, false)
				loseNewest()
				m.want("after the loss", 2+c.left, 3, false)
				loseNewest()
				m.want("after the second loss", 1+2*c.left, 1, false)
				m.pass(day)
				loseNewest()
				if m.LastEntries() != 5 {
					t.Errorf("after a loss on the next day, the last good one has %d to-dos", m.LastEntries())
				}
			})
		})
	}
}

func TestDamagedBackupPushesOutNoGoodOne(t *testing.T) {
	withMachine(t, func(m *machine) {
		m.Keep = 3
		for range 3 {
			m.add()
			m.pass(day)
		}
		before := m.files()
		m.add()
		m.must(os.Truncate(before[2], 400))
		m.pass(0)
		m.pass(day)
		m.want("a day after the damage", 4, 4, false)
		if m.files()[0] != before[1] {
			t.Errorf("%s is gone, the third newest good one", before[1])
		}
		m.pass(day)
		m.want("when three good ones are newer", 3, 4, false)
	})
}

func TestPauseGrowsAfterFailures(t *testing.T) {
	withMachine(t, func(m *machine) {
		m.add()
		m.pass(0)
		m.full.Store(true)
		m.pass(day)
		var at []int
		for minute, seen := 1, m.writes.Load(); minute <= 200; minute++ {
			m.pass(time.Minute - 2*time.Second)
			if m.writes.Swap(seen) != seen {
				at = append(at, minute)
			}
		}
		if want := []int{1, 3, 7, 15, 31, 63, 123, 183}; !slices.Equal(at, want) || m.Failure() != "no room" {
			t.Errorf("attempts in the minutes %v, want %v; %q", at, want, m.Failure())
		}
		m.want("meanwhile", 1, 1, false)
		m.full.Store(false)
		m.pass(time.Hour)
		if m.Failure() != "" {
			t.Errorf("an hour after the disk has room again the failure is %q, want none", m.Failure())
		}
	})
}

func TestAnotherDiskIsCheckedFirstAndGetsASpooledBackup(t *testing.T) {
	other, err := os.MkdirTemp("/dev/shm", "")
	if err != nil {
		need.Skip(t, need.Other("a second file system", "mount /dev/shm"))
	}
	defer os.RemoveAll(other)
	if sameDisk(other, t.TempDir()) {
		need.Skip(t, need.Other("a second file system", "mount /dev/shm"))
	}
	withMachine(t, func(m *machine) {
		m.dir = other
		m.restart()
		m.full.Store(true)
		m.add()
		m.pass(0)
		if m.spooled.Load() != 0 || !strings.Contains(m.Failure(), "the backup disk does not have enough free space for a backup of 1099511627776 MiB") {
			t.Errorf("%d were spooled: %q", m.spooled.Load(), m.Failure())
		}
		m.full.Store(false)
		m.pass(time.Minute)
		m.want("with room", 1, 1, false)
		if m.spooled.Load() != 1 {
			t.Error("it was not spooled")
		}
	})
}

func TestBackupThatHangsIsAFailure(t *testing.T) {
	withMachine(t, func(m *machine) {
		m.hangs.Store(true)
		m.add()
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
	if err := CheckRoom("a disk", 24*mib+1, 20*mib, 2*mib); err == nil || !strings.HasSuffix(err.Error(), "a backup of 25 MiB: free 7 MiB more") {
		t.Errorf("CheckRoom gave %v, want it to ask for 7 MiB more for a backup of 25 MiB", err)
	}
}

func TestGoneBackupsAreReportedUntilTheyReturnOrAreDismissed(t *testing.T) {
	withMachine(t, func(m *machine) {
		unmount := func() { m.must(os.Rename(m.dir, m.dir+".usb"), os.Mkdir(m.dir, 0o700)) }
		m.add()
		m.pass(0)
		m.stop()
		unmount()
		m.restart()
		m.want("after a start without the disk", 1, 1, true)
		for range 3 {
			m.pass(day)
		}
		m.restart()
		m.want("days later", 2, 1, true)
		m.must(os.RemoveAll(m.dir), os.Rename(m.dir+".usb", m.dir))
		m.pass(0)
		m.want("with the disk again", 2, 1, false)

		unmount()
		m.pass(0)
		m.want("when the disk goes while the node runs", 1, 1, true)
		m.must(os.Remove(m.files()[0]))
		m.pass(0)
		m.want("when each new one is moved away", 0, 0, true)
		m.must(m.Dismiss())
		m.restart()
		m.want("after the dismissal", 1, 1, false)
		m.dir = t.TempDir()
		m.restart()
		m.want("with another --backup-dir", 1, 1, false)
	})
}

func TestBackupsThatAnOlderReleaseRotatedAreNotGone(t *testing.T) {
	withMachine(t, func(m *machine) {
		m.add()
		m.pass(0)
		path := filepath.Join(m.data, noteFile)
		before, err := os.ReadFile(path)
		for range 3 {
			m.pass(day)
		}
		m.stop()
		m.must(err, os.WriteFile(path, before, 0o600)) // an older release leaves the note as it is
		m.restart()
		m.want("after the second upgrade", 2, 1, false)
	})
}

func TestWarningOfACopyIsNoFailure(t *testing.T) {
	result := Command(script(t, "echo 'todod-warning: old snapshots stay'"), "", "n1")(t.Context(), "c1")
	withMachine(t, func(m *machine) {
		var calls atomic.Int64
		m.copyTo = func(context.Context, string) error {
			if calls.Add(1) == 1 {
				return result
			}
			return nil
		}
		m.add()
		for range 2 {
			m.restart()
			time.Sleep(61 * time.Minute)
			if calls.Load() != 1 || m.Failure() != "" || m.LastOffSite() == 0 || m.OffSiteWarning() != "old snapshots stay" {
				t.Fatalf("%d calls, failure %q, warning %q", calls.Load(), m.Failure(), m.OffSiteWarning())
			}
		}
		m.pass(day)
		if m.OffSiteWarning() != "" {
			t.Error("the warning outlasts a copy without one")
		}
	})
}

// A replaced cluster never becomes ready.
func TestPausedScheduleKnowsItsBackupsAtOnce(t *testing.T) {
	withMachine(t, func(m *machine) {
		m.add()
		m.pass(0)
		m.stop()
		m.Schedule = &Schedule{Config: m.Config}
		m.Ready, m.Paused = func() bool { return false }, func() bool { return true }
		go m.Run(m.t.Context())
		m.pass(day)
		m.want("after a start", 1, 1, false)
	})
}
