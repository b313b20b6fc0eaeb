package server

import (
	"bytes"
	"context"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// backup returns a backup that a node made.
func (s *sim) backup(id string) []byte {
	s.t.Helper()
	b, err := s.node(id).Backup(context.Background(), ReadOptions{Level: Linearizable})
	if err != nil {
		s.t.Fatal(err)
	}
	defer b.Close()
	all, err := io.ReadAll(b)
	if err != nil {
		s.t.Fatal(err)
	}
	return all
}

// restore restores a backup through a node. A cluster that has data refuses the backup of another cluster.
func (s *sim) restore(id string, b []byte) (Restored, error) {
	return s.node(id).RestoreBackup(context.Background(), bytes.NewReader(b), RestoreOptions{Size: int64(len(b))})
}

// restoreForeign is like restore, but lets the backup of another cluster replace this cluster's data.
func (s *sim) restoreForeign(id string, b []byte) (Restored, error) {
	opt := RestoreOptions{Size: int64(len(b)), Foreign: true}
	return s.node(id).RestoreBackup(context.Background(), bytes.NewReader(b), opt)
}

// A node stages a backup in its folder before a restore. These values say what has become of that file.
const (
	stagedDeleted = true
	stagedKept    = false
)

// wantStagedBackups waits some seconds, and checks whether each running node has kept or deleted its staged backups.
func (s *sim) wantStagedBackups(wantDeleted bool) {
	s.t.Helper()
	time.Sleep(5 * time.Second)
	for _, id := range s.running() {
		if staged := s.node(id).group().replica.StagedBackups(); (len(staged) == 0) != wantDeleted {
			s.t.Errorf("%s has the staged backups %+v, want deleted: %v", id, staged, wantDeleted)
		}
	}
}

// wantStagedBackupsAt is like wantStagedBackups for one node.
func (s *sim) wantStagedBackupsAt(n *Node, wantDeleted bool) {
	s.t.Helper()
	time.Sleep(5 * time.Second)
	if staged := n.group().replica.StagedBackups(); (len(staged) == 0) != wantDeleted {
		s.t.Errorf("%s has the staged backups %+v, want deleted: %v", n.id, staged, wantDeleted)
	}
}

// backupNames lists a folder of backups. It first lets a backup finish that began at this instant of virtual time.
func backupNames(t *testing.T, dir string) (names []string) {
	t.Helper()
	synctest.Wait()
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		names = append(names, f.Name())
	}
	return names
}
