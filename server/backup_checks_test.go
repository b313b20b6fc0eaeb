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
		if err := s.node("n1").Dismiss(s.t.Context(), "backups_gone", fsm.Root); err == nil || !strings.Contains(err.Error(), "run this on node n2") {
			s.t.Errorf("at another node: %v", err)
		}
		if err := s.node("n2").Dismiss(s.t.Context(), "backups_gone", fsm.Root); err != nil {
			s.t.Fatal(err)
		}
		s.wantAlertsWithin(4*time.Second, "no longer missed")
	})
}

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
		program = "" // as on a new machine without the old one's settings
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

// The replica's file keeps its size when its data is deleted.
func TestBackupNeedsRoomOnlyForTheData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.set = func(c *Config) { c.DiskReserve = 1 << 20 }
		s.startCluster(1)
		n := s.node("n1")
		s.mustAddEntries("n1", 20)
		size := int64(len(s.backup("n1")))
		file, err := os.Stat(n.group().replica.Path())
		if err != nil || file.Size() < size+16<<10 {
			t.Fatalf("a backup has %d bytes, and the replica %v, %v", size, file, err)
		}
		s.disks["n1"].free.Store(1<<20 + size - 1)
		if _, err := n.Backup(context.Background(), ReadOptions{Level: Stale}); err == nil || nodeerr.As(err).Kind != nodeerr.DiskFull || !strings.Contains(err.Error(), "free 1 MiB more") {
			t.Errorf("a backup that would use the reserve: %v", err)
		}
		s.disks["n1"].free.Store(1<<20 + size + 8<<10)
		content := s.backup("n1")
		s.disks["n1"].free.Store(1<<20 - 1)
		if _, err := s.restore("n1", content); kindOf(err) != nodeerr.DiskFull || !strings.Contains(err.Error(), "4 times the size of the backup") {
			t.Errorf("a restore without room: %v", err)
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
		if _, err := s.restore("n1", content); err == nil || !strings.Contains(err.Error(), "n2 needs free disk space for 4 times the size of the backup") {
			t.Errorf("a restore without room on n2: %v", err)
		}
	})
}
