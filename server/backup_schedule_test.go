package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
	"todod/server/events"
)

// startWithSchedule starts a sole node that makes a backup every 10 s and keeps three. It also returns those settings.
func startWithSchedule(s *sim, dir string) (*Node, func(*Config)) {
	s.t.Helper()
	set := func(c *Config) { c.BackupDir, c.BackupEvery, c.BackupKeep = dir, 10*time.Second, 3 }
	n, err := s.start("n1", set)
	if err != nil {
		s.t.Fatal(err)
	}
	s.await("a leader", func() bool { return s.leader() != nil })
	return n, set
}

// The schedule makes a backup every 10 s. It keeps the newest three, deletes its own unfinished files, and leaves all
// other files alone. A backup is named todod-NODE-TIME-REV.backup, and is .NAME.tmp while it is written. The rev counts
// the writes.
func TestScheduledBackupsRotate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		dir := filepath.Join(t.TempDir(), "made", "for it")
		n, set := startWithSchedule(s, dir)
		s.addRoundRobin(3)
		time.Sleep(time.Second)
		first := backupNames(t, dir)
		if len(first) != 1 {
			t.Fatalf("after the start there are %v, want one backup", first)
		}

		// Files of others in the folder are kept, even if they are named like scheduled backups.
		manual := s.backup("n1")
		otherFiles := map[string][]byte{
			"notes.txt":                          []byte("x"),
			"todod-n1-19991231T000000Z-3.backup": manual,
			"todod-n1-of-mine.backup":            manual,
			"todod-n1-20000101T000000Z-9.backup": []byte("no backup"),
			".todod-n1-notes.tmp":                []byte("x"),
		}
		copied, err := os.ReadFile(filepath.Join(dir, first[0]))
		if err != nil {
			t.Fatal(err)
		}
		otherFiles["todod-n1-copy of a scheduled one.backup"] = copied
		for name, b := range otherFiles {
			if name == first[0] {
				t.Fatal("the test writes over a backup")
			}
			if err := os.WriteFile(filepath.Join(dir, name), b, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.Mkdir(filepath.Join(dir, "todod-n1-folder.backup"), 0o700); err != nil {
			t.Fatal(err)
		}

		// A crash left this one unfinished.
		unfinished := "." + first[0] + ".tmp"
		if err := os.WriteFile(filepath.Join(dir, unfinished), copied[:len(copied)-1], 0o600); err != nil {
			t.Fatal(err)
		}
		// These have no header, so only their age tells whether they are abandoned. The first two are older than one
		// interval, as after a power failure, and must go. The last stays recent, as if another cluster were writing it.
		headless := map[string]time.Duration{ // the age of each file
			".todod-n1-20260101T030000Z-5.backup.tmp": time.Hour,
			".todod-n1-20260102T030000Z-6.backup.tmp": 11 * time.Second,
			".todod-n1-20260103T030000Z-7.backup.tmp": -time.Hour,
		}
		for name, age := range headless {
			path, at := filepath.Join(dir, name), time.Now().Add(-age)
			if err := errors.Join(os.WriteFile(path, make([]byte, 1000), 0o600), os.Chtimes(path, at, at)); err != nil {
				t.Fatal(err)
			}
		}

		// Five more backups are made.
		time.Sleep(55 * time.Second)
		s.addRoundRobin(1)
		for name, age := range headless {
			wantDeleted := age > 0
			if _, err := os.Stat(filepath.Join(dir, name)); os.IsNotExist(err) != wantDeleted {
				t.Errorf("%s, last written %s ago: %v", name, age, err)
			}
			_ = os.Remove(filepath.Join(dir, name)) // so that it is not counted below
		}
		kept := backupNames(t, dir)
		for name := range otherFiles {
			if !slices.Contains(kept, name) {
				t.Errorf("%s is gone", name)
			}
		}
		scheduled := len(kept) - len(otherFiles) - 1 // without the folder
		if scheduled != 3 || slices.Contains(kept, first[0]) || slices.Contains(kept, unfinished) {
			t.Errorf("%d backups are kept, want the newest 3: %v", scheduled, kept)
		}

		// Each scheduled backup is readable, and holds the three to-dos.
		for _, name := range kept {
			if _, isOther := otherFiles[name]; isOther || name == "todod-n1-folder.backup" {
				continue
			}
			b, err := os.Open(filepath.Join(dir, name))
			if err != nil {
				t.Fatal(err)
			}
			about, err := fsm.CheckBackup(b)
			b.Close()
			if err != nil || about.Entries != 3 || about.Node != "n1" {
				t.Errorf("the backup %s holds %+v, %v, want 3 entries of n1", name, about, err)
			}
		}
		if made := n.countEvents(events.BackupMade); made != 6 || n.countEvents(events.BackupFailed) != 0 {
			t.Errorf("got %d backups, want 6 and no failure", made)
		}

		// A restart does not make a backup before it is due.
		s.crash("n1")
		s.mustStart("n1", set)
		time.Sleep(2 * time.Second)
		if again := backupNames(t, dir); fmt.Sprint(again) != fmt.Sprint(kept) {
			t.Errorf("after the restart there are %v, were %v", again, kept)
		}
		time.Sleep(8 * time.Second)
		if again := backupNames(t, dir); fmt.Sprint(again) == fmt.Sprint(kept) {
			t.Errorf("no backup came after the restart: %v", again)
		}

		// An unfinished backup does not count as the last one.
		s.crash("n1")
		before := backupNames(t, dir)
		newest := ""
		for _, name := range before {
			if strings.HasPrefix(name, "todod-n1-2") { // dated 2000, when virtual time begins; the names are sorted
				newest = name
			}
		}
		if err := os.Rename(filepath.Join(dir, newest), filepath.Join(dir, "."+newest+".tmp")); err != nil {
			t.Fatal(err)
		}
		s.mustStart("n1", set)
		time.Sleep(2 * time.Second)
		if again := backupNames(t, dir); len(again) != len(before) || slices.Contains(again, "."+newest+".tmp") {
			t.Errorf("after the restart there are %v, were %v", again, before)
		}
	})
}

// A backup that fails is reported once as an event, counted and tried again. It leaves no file.
func TestFailedScheduledBackupIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		dir := filepath.Join(t.TempDir(), "backups")
		n, _ := startWithSchedule(s, dir)
		s.addRoundRobin(3)
		time.Sleep(time.Second)
		before := backupNames(t, dir)

		// A plain file takes the place of the folder for four intervals of 10 s.
		if err := os.Rename(dir, dir+".away"); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(dir, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		time.Sleep(45 * time.Second)
		if failed, reported := n.schedule.Failures(), n.countEvents(events.BackupFailed); failed < 3 || reported != 1 {
			t.Errorf("got %d failures and %d events, want at least 3 and exactly 1", failed, reported)
		}

		// The folder returns, and the next backup succeeds.
		if err := os.Remove(dir); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(dir+".away", dir); err != nil {
			t.Fatal(err)
		}
		time.Sleep(11 * time.Second)
		after := backupNames(t, dir)
		if len(after) != len(before)+1 || strings.Contains(fmt.Sprint(after), ".tmp") {
			t.Errorf("the folder has %v, want %v and one more finished backup", after, before)
		}
		s.checkAckedWrites()
	})

	// A node refuses to start if its folder for backups cannot be made.
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	cfg := Config{ID: "n1", Data: t.TempDir(), Raft: "127.0.0.1:0", AdvertiseHTTP: "h:1"}
	cfg.BackupDir = filepath.Join(file, "x")
	if _, err := Open(cfg); err == nil || !strings.Contains(err.Error(), "--backup-dir") {
		t.Errorf("a folder that cannot be made gave %v, want an error that names --backup-dir", err)
	}
}
