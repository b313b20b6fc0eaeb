package fsm

import (
	"bytes"
	"io"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
)

// Running out of file descriptors fails the operation, but not the replica, because the disk is fine.
func TestDescriptorExhaustionIsNotFatal(t *testing.T) {
	backup, n := backupThenWrite(t)
	n.stageBackup(backup)
	hash := n.r.StagedBackups()[0].Hash
	// Take away the replica that staging has built, so that "restore" has to build a new file.
	if _, _, ok, err := n.r.staged.takeReplica(hash); !ok || err != nil {
		t.Fatalf("taking the staged backup gave %v, %v, want true and no error", ok, err)
	}
	// A snapshot can be opened while descriptors are available.
	_, rc, err := n.r.Snapshots().Open(machine.ReplicaID)
	if err != nil {
		t.Fatal(err)
	}
	rc.Close()

	const fromClient = true
	tasks := map[string]func() error{
		"rescan":  func() error { return n.r.Rescan(t.Context()) },
		"back up": func() error { _, err := n.r.Backup(io.Discard, BackupInfo{}); return err },
		"restore": func() error { _, err := n.r.PrepareBackup(hash); return err },
		"stage":   func() error { _, err := n.r.StageBackup(bytes.NewReader(backup), fromClient); return err },
		"send": func() error {
			_, rc, err := n.r.Snapshots().Open(machine.ReplicaID)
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

	// Each task fails while the process may open no file.
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	for what, task := range tasks {
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 0, Max: limit.Max}); err != nil {
			t.Fatal(err)
		}
		err := task()
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
			t.Fatal(err)
		}
		if !Exhausted(err) {
			t.Errorf("%s gave %v, want an error for exhausted file descriptors", what, err)
		}
	}

	// With descriptors the tasks work again. "receive" need not succeed, since its bytes are no real replica.
	for what, task := range tasks {
		if err := task(); err != nil && what != "receive" {
			t.Errorf("%s afterwards: %v", what, err)
		}
	}
	n.flushAndCheck()
}
