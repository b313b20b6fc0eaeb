package server

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
	"todod/server/nodeerr"
)

// The only scheduled backup of n2 is deleted, which causes an alert. The problem can be dismissed only at n2.
func TestAlertForBackupsThatAreGone(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "backups")
	withAlerts(t, 2, func(c *Config) {
		if c.ID == "n2" {
			c.BackupDir = dir
		}
	}, func(s *alertSim) {
		s.mustAddEntries("n1", 1)
		s.wantAlertsWithin(2 * time.Second)
		if err := os.Remove(filepath.Join(dir, backupNames(t, dir)[0])); err != nil {
			s.t.Fatal(err)
		}
		s.wantAlertsWithin(12*time.Second, "the backups of node n2 are gone")

		err := s.node("n1").Dismiss(s.t.Context(), "backups_gone", fsm.Root)
		if err == nil || !strings.Contains(err.Error(), "run this on node n2") {
			s.t.Errorf("dismissing at n1 gave %v, want a refusal that names n2", err)
		}
		if err := s.node("n2").Dismiss(s.t.Context(), "backups_gone", fsm.Root); err != nil {
			s.t.Fatal(err)
		}
		s.wantAlertsWithin(4*time.Second, "no longer missed")
	})
}

// A program copies each backup off the site. Its warning causes an alert, and so do copies that are no longer made.
func TestAlertsForOffSiteCopies(t *testing.T) {
	dir, program := t.TempDir(), filepath.Join(t.TempDir(), "copy")
	if err := os.WriteFile(program, []byte("#!/bin/sh\necho 'todod-warning: old snapshots stay'\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	withAlerts(t, 3, func(c *Config) {
		if c.ID == "n3" {
			c.BackupDir, c.BackupEvery, c.BackupCommand = dir, 10*time.Second, program
		}
	}, func(s *alertSim) {
		s.wantAlertsWithin(40 * time.Second) // an empty cluster makes no copy, and misses none
		s.mustAddEntries("n1", 1)
		s.wantAlertsWithin(12*time.Second, "n3 has a warning. Its program says: old snapshots stay")

		// n3 restarts without the program, as on a new machine without the old one's settings.
		program = ""
		s.crash("n3")
		s.mustStart("n3", nil)
		s.wantAlertsWithin(20*time.Second, "no warning any more")
		s.wantAlertsWithin(25*time.Second, "off-site copies are overdue")

		if err := s.node("n3").Dismiss(s.t.Context(), "off_site_overdue", fsm.Root); err != nil {
			s.t.Fatal(err)
		}
		s.wantAlertsWithin(45*time.Second, "no longer overdue")
	})
}

// A backup needs free space for its own size above the disk's reserve. The size of the replica's file does not matter,
// because that file does not shrink when data is deleted.
func TestBackupNeedsRoomOnlyForTheData(t *testing.T) {
	const kib, reserve = 1 << 10, 1 << 20
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.set = func(c *Config) { c.DiskReserve = reserve }
		s.startCluster(1)
		n := s.node("n1")
		s.mustAddEntries("n1", 20)
		size := int64(len(s.backup("n1")))
		file, err := os.Stat(n.group().replica.Path())
		if err != nil || file.Size() < size+16*kib {
			t.Fatalf("setup: a backup has %d bytes, and the replica %v, %v, want a replica 16 KiB larger", size, file, err)
		}

		// One byte is missing.
		s.disks["n1"].free.Store(reserve + size - 1)
		_, err = n.Backup(context.Background(), ReadOptions{Level: Stale})
		if err == nil || nodeerr.As(err).Kind != nodeerr.DiskFull || !strings.Contains(err.Error(), "free 1 MiB more") {
			t.Errorf("a backup that would use the reserve gave %v, want DiskFull", err)
		}

		// There is room for the backup, though not for a copy of the replica's file.
		s.disks["n1"].free.Store(reserve + size + 8*kib)
		content := s.backup("n1")

		// A restore needs room too.
		s.disks["n1"].free.Store(reserve - 1)
		_, err = s.restore("n1", content)
		if kindOf(err) != nodeerr.DiskFull || !strings.Contains(err.Error(), "4 times the size of the backup") {
			t.Errorf("a restore without room gave %v, want DiskFull", err)
		}
	})
}

// Trying again does not help, so the refusal names the disk.
func TestRestoreNamesTheVoterWithoutRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.set = func(c *Config) { c.DiskReserve = 1 << 20 }
		s.startCluster(2)
		s.mustAddEntries("n1", 20)
		content := s.backup("n1")
		s.disks["n2"].free.Store(1<<20 + int64(len(content)))
		_, err := s.restore("n1", content)
		if err == nil || !strings.Contains(err.Error(), "n2 needs free disk space for 4 times the size of the backup") {
			t.Errorf("a restore without room on n2: %v", err)
		}
	})
}
