package raftlog

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"todod/server/datadir"
)

// openLog opens the log in dir, or creates it. The test fails if the log reports a disk error.
func openLog(t *testing.T, dir string) *Log {
	t.Helper()
	l, err := Open(dir, Options{NoSync: true, Fatal: func(err error) { t.Errorf("fatal log error: %v", err) }})
	if err == nil {
		err = l.Claim("F", "G", true)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() }) // closing it twice is an error
	return l
}

// newLog creates a log with the entries 1 to last, and closes it.
func newLog(t *testing.T, last uint64) (dir, path string) {
	t.Helper()
	dir = t.TempDir()
	l := openLog(t, dir)
	var err error
	for i := uint64(1); i <= last; i++ {
		err = errors.Join(err, l.StoreLog(&raft.Log{Index: i, Term: 1, Type: raft.LogCommand, Data: entryData(i)}))
	}
	if err := errors.Join(err, l.Close()); err != nil {
		t.Fatal(err)
	}
	return dir, filepath.Join(dir, datadir.HardStateFile)
}

func entryData(i uint64) []byte { return []byte{byte(i), byte(i >> 8), 'x'} }
