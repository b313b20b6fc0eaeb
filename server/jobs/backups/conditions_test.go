package backups

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"todod/fsm"
)

// A daily schedule attempts no backup while it is paused. The extra backup after a restore waits until the node has
// caught up, but a regular backup does not. A failed attempt is repeated after a minute.
func TestWhenABackupIsAttempted(t *testing.T) {
	withHost(t, func(m *host) {
		// Replace the schedule with one that the test can pause, and that deletes no file.
		var paused, catchingUp atomic.Bool
		m.stop()
		m.Schedule = &Schedule{Config: m.Config}
		m.Keep = 10
		m.Paused = paused.Load
		m.Ready = func() bool { return !catchingUp.Load() }
		ctx, cancel := context.WithCancel(m.t.Context())
		var running sync.WaitGroup
		running.Go(func() { m.Run(ctx) })
		defer running.Wait()
		defer cancel()

		// wantAttempts lets time pass, and counts the new files and failures.
		attempts := 0
		wantAttempts := func(when string, wait time.Duration, want int) {
			m.t.Helper()
			m.passTime(wait)
			before := attempts
			attempts = len(m.files()) + int(m.Failures())
			if got := attempts - before; got != want {
				m.t.Fatalf("%s: got %d attempts, want %d", when, got, want)
			}
		}

		m.addTodo()
		wantAttempts("after the first write", 0, 1)
		wantAttempts("within the interval", time.Hour, 0)

		paused.Store(true)
		wantAttempts("while paused", day, 0)
		paused.Store(false)
		wantAttempts("after the pause", 0, 1)

		catchingUp.Store(true)
		wantAttempts("a regular backup while the node catches up", day, 1)
		m.restore(m.files()[0])
		wantAttempts("an extra backup while the node catches up", 0, 0)
		catchingUp.Store(false)
		wantAttempts("an extra backup once the node is ready", 0, 1)

		m.full.Store(true)
		wantAttempts("on a full disk", day, 1)
		wantAttempts("just after the failure", 0, 0)
		wantAttempts("a minute later", time.Minute, 1)
	})
}

// classifyFile puts one file of the given name and age into the folder of a daily schedule of node n1 in cluster c1. The
// file has only a backup's header, or is empty if header is nil. It returns what the schedule takes the file for: its
// "own" backup, an "unfinished" file that it left behind, a "foreign" backup of another cluster, or "ignored".
func classifyFile(t *testing.T, name string, header *fsm.BackupInfo, age time.Duration) string {
	t.Helper()
	s := &Schedule{Config: Config{Dir: t.TempDir(), Every: day, Node: "n1", Now: time.Now}}
	s.ClusterID = func() string { return "c1" }

	var content []byte
	if header != nil {
		line, _ := json.Marshal(header)
		content = fmt.Appendf(nil, "todod backup 1\n%s\n", line) // the format and its version, then the header as JSON
	}
	path := filepath.Join(s.Dir, name)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(path, time.Time{}, time.Now().Add(-age)); err != nil {
		t.Fatal(err)
	}

	own, unfinished, err := s.ownBackups()
	switch {
	case err != nil:
		t.Fatal(err)
	case len(own) > 0:
		return "own"
	case len(unfinished) > 0:
		return "unfinished"
	case s.Foreign() > 0: // ownBackups has counted these
		return "foreign"
	}
	return "ignored"
}

// The schedule of node n1 in cluster c1 tells files apart by name and header: its own backups, unfinished files that it
// left behind, and scheduled backups of another cluster (foreign). It ignores all others.
func TestWhichFilesBelongToTheSchedule(t *testing.T) {
	const finished = "todod-n1-19700101T000000Z-7.backup" // the node, the time and the revision
	const temporary = "." + finished + ".tmp"
	scheduled := func(cluster, node string, rev, needsVersion uint64) *fsm.BackupInfo {
		return &fsm.BackupInfo{Scheduled: true, ClusterID: cluster, Node: node, Rev: rev, Needs: needsVersion}
	}
	own := scheduled("c1", "n1", 7, 0)
	foreign := scheduled("c2", "n1", 7, 0)

	for _, c := range []struct {
		name, file string
		header     *fsm.BackupInfo // nil for an empty file
		age        time.Duration
		want       string
	}{
		{"finished", finished, own, 0, "own"},
		{"renamed", "todod-n1-19700101T000000Z-8.backup", own, 0, "ignored"},
		{"made by hand", finished, &fsm.BackupInfo{ClusterID: "c1", Node: "n1", Rev: 7}, 0, "ignored"},
		{"of a newer release", finished, scheduled("c1", "n1", 7, fsm.MaxVersion+1), 0, "ignored"},
		{"of another node", "todod-n2-19700101T000000Z-7.backup", scheduled("c1", "n2", 7, 0), 0, "ignored"},

		{"temporary", temporary, own, 0, "unfinished"},
		{"temporary, with another name", ".todod-n1-copy.backup.tmp", own, 0, "ignored"},
		{"temporary, empty and old", temporary, nil, 2 * day, "unfinished"},
		{"temporary, empty and recent", temporary, nil, time.Hour, "ignored"},
		{"temporary, old, of another cluster", temporary, foreign, 2 * day, "ignored"},
		// Two checks reject this name: it names another node, and so the rest is not just a time and a rev.
		{"temporary, old, of another node", ".todod-n2-19700101T000000Z-7.backup.tmp", nil, 2 * day, "ignored"},

		{"of another cluster", finished, foreign, 0, "foreign"},
		{"of another cluster, without data", finished, scheduled("c2", "n1", 0, 0), 0, "ignored"},
		{"of another cluster, made by hand", finished, &fsm.BackupInfo{ClusterID: "c2", Rev: 7}, 0, "ignored"},
		{"of another cluster and a newer release", finished, scheduled("c2", "n1", 7, fsm.MaxVersion+1), 0, "ignored"},
	} {
		if got := classifyFile(t, c.file, c.header, c.age); got != c.want {
			t.Errorf("%s: the file is %s, want %s", c.name, got, c.want)
		}
	}
}
