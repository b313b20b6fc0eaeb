package raftlog

import (
	"bytes"
	"errors"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"todod/server/datadir"
)

// The data folder and the cluster that own the logs of these tests.
const testFolder, testCluster = "F", "G"

// openLog opens the log in dir, or creates it. The test fails if the log reports a disk error.
func openLog(t *testing.T, dir string) *Log {
	t.Helper()
	l, err := Open(dir, Options{NoSync: true, Fatal: func(err error) { t.Errorf("fatal log error: %v", err) }})
	if err == nil {
		err = l.Claim(testFolder, testCluster, true)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() }) // closing it twice is an error
	return l
}

// newLog creates a log with the entries 1 to last, and closes it. It returns the data folder, and the path of the bolt
// file that holds the term and the vote.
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

// closeAsCrash closes a log without the record of a clean stop.
func closeAsCrash(l *Log) error {
	l.failed.Store(true)
	return l.Close()
}

// entryData returns data that differs from entry to entry.
func entryData(i uint64) []byte { return []byte{byte(i), byte(i >> 8), 'x'} }

const (
	testTerm      = uint64(0x1122334455667788)
	testCandidate = "127.0.0.1:7454"
)

// storeTestVote stores testTerm and a vote for testCandidate in the log in dir, and closes the log.
func storeTestVote(t *testing.T, dir string) {
	t.Helper()
	l := openLog(t, dir)
	mustDo(t, l.SetUint64(termKey, testTerm), l.SetUint64(voteTermKey, testTerm), l.Set(voteKey, []byte(testCandidate)))
	mustDo(t, l.Close())
}

// hasTestVote reports whether a log holds testTerm and a vote for testCandidate in it.
func hasTestVote(l *Log) bool {
	term, err1 := l.GetUint64(termKey)
	voted, err2 := l.GetUint64(voteTermKey)
	candidate, err3 := l.Get(voteKey)
	return errors.Join(err1, err2, err3) == nil && term == testTerm && voted == testTerm && string(candidate) == testCandidate
}

const (
	headerBytes = 512
	recordBytes = 29 + 20_000 // three fit in a segment
)

// crashedLog returns a log with the entries 1 to 5 in two segments, whose node has voted and then crashed.
// newest is the path of the second segment, which holds the entries 4 and 5.
func crashedLog(t *testing.T) (dir, newest string) {
	t.Helper()
	dir = t.TempDir()
	l := openLog(t, dir)
	var err error
	for i := uint64(1); i <= 5; i++ {
		err = errors.Join(err, l.StoreLog(&raft.Log{Index: i, Term: 1, Data: bytes.Repeat([]byte{1}, 20_000)}))
	}
	err = errors.Join(err, l.SetTerm(2), l.SetUint64(voteTermKey, 2), l.Set(voteKey, []byte("n2")))
	mustDo(t, err, closeAsCrash(l))
	return dir, filepath.Join(dir, datadir.LogFolder, "0000000000000002.log")
}

// mustDo fails the test if any of the steps has failed.
func mustDo(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}
