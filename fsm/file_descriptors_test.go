package fsm

import (
	"bytes"
	"io"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
)

// Running out of file descriptors fails the operation, but not the replica, because the disk is fine.
func TestDescriptorExhaustionIsNotFatal(t *testing.T) {
	b, n := backupThenWrite(t)
	n.stageBackup(b)
	hash := n.r.StagedBackups()[0].Hash
	if _, _, ok, err := n.r.staged.takeReplica(hash); !ok || err != nil {
		t.Fatalf("taking the staged backup gave %v, %v, want true and no error", ok, err)
	}
	_, rc, err := n.r.Snapshots().Open(replicaID)
	if err != nil {
		t.Fatal(err)
	}
	rc.Close()
	tasks := map[string]func() error{
		"rescan":  func() error { return n.r.Rescan(t.Context()) },
		"back up": func() error { _, err := n.r.Backup(io.Discard, BackupInfo{}); return err },
		"restore": func() error { _, err := n.r.PrepareBackup(hash); return err },
		"stage":   func() error { _, err := n.r.StageBackup(bytes.NewReader(b), true); return err },
		"send": func() error {
			_, rc, err := n.r.Snapshots().Open(replicaID)
			if err == nil {
				_, err = io.Copy(io.Discard, rc)
				rc.Close()
			}
			return err
		},
		"receive": func() error {
			sink, err := n.r.Snapshots().Create(raft.SnapshotVersionMax, 9, 1, raft.Configuration{}, 0, nil)
			if err == nil {
				_, err = sink.Write([]byte("a replica"))
			}
			return err
		},
	}
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	for what, f := range tasks {
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 0, Max: limit.Max}); err != nil {
			t.Fatal(err)
		}
		err := f()
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
			t.Fatal(err)
		}
		if !Exhausted(err) {
			t.Errorf("%s gave %v, want an error for exhausted file descriptors", what, err)
		}
	}
	for what, f := range tasks {
		if err := f(); err != nil && what != "receive" {
			t.Errorf("%s afterwards: %v", what, err)
		}
	}
	n.flushAndCheck()
}
