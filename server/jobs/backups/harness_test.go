package backups

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// script writes a shell script, with a space in its name, and returns its path.
func script(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "a program")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+text), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

const day = 24 * time.Hour

// host runs a daily schedule that keeps two backups of a real replica.
type host struct {
	*Schedule
	t         *testing.T
	data, dir string // the node's data folder, and the folder of the backups
	copyTo    func(context.Context, string) error
	stop      func()

	replica         *fsm.Replica
	index           uint64
	hangs           atomic.Bool  // a backup blocks until it is cancelled
	full, joined    atomic.Bool  // the disk is full; the node has just joined its cluster
	writes, spooled atomic.Int64 // all attempts, and those that went through a buffer
	skipped         atomic.Int64 // see passTime
}

// withHost runs a test in virtual time, with an empty replica and a running schedule.
func withHost(t *testing.T, test func(*host)) {
	synctest.Test(t, func(t *testing.T) {
		m := &host{t: t, data: t.TempDir(), dir: t.TempDir(), stop: func() {}}
		var err error
		m.replica, err = fsm.Open(fsm.Config{Dir: m.data, NoSync: true})
		m.must(err)
		defer m.replica.Close()
		m.apply(fsm.NewCommand(fsm.TypeTerm, fsm.Term{Node: "n1", Epoch: 1}.Encode()))
		m.restart()
		defer func() { m.stop() }()
		test(m)
	})
}

// must fails the test if any of the steps has failed.
func (m *host) must(errs ...error) {
	m.t.Helper()
	if err := errors.Join(errs...); err != nil {
		m.t.Fatal(err)
	}
}

// apply applies a command as the next log entry.
func (m *host) apply(c machine.Command) {
	m.index++
	data := machine.EncodeLogEntry(machine.EntryHeader{Time: time.Now().UnixMilli()}, []*machine.Command{&c})
	m.replica.Apply(&raft.Log{Index: m.index, Term: 1, Type: raft.LogCommand, Data: data})
}

// addTodo adds one to-do to the replica.
func (m *host) addTodo() {
	op := todo.Op{Kind: todo.Add, List: "home", Fields: todo.Fields{Title: "Milk"}}
	m.apply(fsm.NewCommand(fsm.TypeTodo, fsm.EncodeTodo(&todo.Command{Ops: []todo.Op{op}})))
}

// restore replaces the replica's data with a backup file.
func (m *host) restore(path string) {
	content, err := os.ReadFile(path)
	m.must(err)
	about, err := m.replica.StageBackup(bytes.NewReader(content), true)
	m.must(err)
	m.apply(fsm.NewCommand(fsm.TypeRestore, fsm.RestoreBackup{Hash: about.Hash, Size: about.Size, Epoch: fsm.NewEpoch()}.Encode()))
}

// backup writes a backup of the replica, unless the test makes it hang or fail.
func (m *host) backup(ctx context.Context, to io.Writer) (fsm.BackupInfo, error) {
	if m.hangs.Load() {
		<-ctx.Done()
	}
	m.writes.Add(1)
	if m.full.Load() {
		return fsm.BackupInfo{}, errors.New("no room")
	}
	return m.replica.Backup(to, fsm.BackupInfo{ClusterID: "c1", Node: "n1", Made: m.Now().UnixMilli(), Scheduled: true})
}

// passTime moves the cluster's time, and lets the schedule notice. Sleeping through days would take a step for each second.
func (m *host) passTime(d time.Duration) {
	m.skipped.Add(int64(d))
	synctest.Sleep(2 * time.Second)
}

// letScheduleRun gives the schedule the two seconds that it needs to act on a change.
func (m *host) letScheduleRun() { m.passTime(0) }

// restart replaces the running schedule with a new one on the same folders, as a restart of the node does. The schedule
// makes a backup a day and keeps two. Its callbacks stand for the node, and a test steers them through the fields of m.
func (m *host) restart() {
	m.stop()
	m.Schedule = &Schedule{Config: Config{
		Dir: m.dir, Data: m.data, Every: day, Keep: 2, Node: "n1",
		ClusterID: func() string { return "c1" },
		Now:       func() time.Time { return time.Now().Add(time.Duration(m.skipped.Load())) }, // a test can skip days
		Ready:     func() bool { return true },
		Event:     func(bool) {},
		Log:       slog.New(slog.DiscardHandler),
		Copy:      m.copyTo,
		Joined:    m.joined.Load,
		Write:     m.backup,
		Room: func() (size, reserve int64, err error) {
			if m.full.Load() { // the test wants a full disk
				return 1 << 60, 0, nil // a backup that fits on no disk
			}
			return 1, 0, nil
		},
		Epoch: func() (epoch uint64) { // 0 before the first write; a restore changes it
			_ = m.replica.Read(func(v *fsm.View) {
				if !v.Empty() {
					epoch = v.Epoch()
				}
			})
			return epoch
		},
		// The schedule calls Make in place of Write if the backups are on another disk than the data.
		Make: func(ctx context.Context) (fsm.BackupInfo, io.ReadCloser, error) {
			m.spooled.Add(1) // tests check which of the two was called
			var b bytes.Buffer
			about, err := m.backup(ctx, &b)
			return about, io.NopCloser(&b), err
		},
	}}

	ctx, cancel := context.WithCancel(m.t.Context())
	var done sync.WaitGroup
	done.Go(func() { m.Run(ctx) })
	m.stop = func() {
		cancel()
		done.Wait()
	}
	m.letScheduleRun()
}

// files returns the paths of the backups, oldest first.
func (m *host) files() []string {
	files, _ := filepath.Glob(m.dir + "/*.backup")
	return files
}

// backupState is what a test expects of the backup folder and the schedule.
type backupState struct {
	files           int
	todosInLastGood uint64 // in the newest intact backup; 0 if there is none
	gone            bool   // the schedule reports that its earlier backups have disappeared
}

// want ends the test unless the backups are in the given state.
func (m *host) want(when string, want backupState) {
	m.t.Helper()
	got := backupState{files: len(m.files()), todosInLastGood: m.LastEntries(), gone: m.Gone()}
	if got != want || (m.Last() == 0) != (want.todosInLastGood == 0) {
		m.t.Fatalf("%s: got %+v, want %+v; last backup at %d, files %q, failure %q",
			when, got, want, m.Last(), m.files(), m.Failure())
	}
}
