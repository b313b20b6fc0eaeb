package raftlog

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"

	"todod/deploy/testseed"
	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/datadir"
)

// truncateFiles cuts every file of the log to n bytes, as if the disk had lost the rest.
func truncateFiles(t *testing.T, dir string, n int64) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, datadir.LogFolder, "*.log"))
	for _, f := range append(files, filepath.Join(dir, datadir.HardStateFile)) {
		err = errors.Join(err, os.Truncate(f, n))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// A disk error is reported as fatal once, before Raft sees it.
func TestLogReportsFaults(t *testing.T) {
	for what, use := range map[string]func(*Log) error{
		"read an entry":  func(l *Log) error { return l.GetLog(1, new(raft.Log)) },
		"write the vote": func(l *Log) error { return l.Set(voteKey, []byte("n2")) },
	} {
		var reported []error
		dir, _ := newLog(t, 3)
		l, err := Open(dir, Options{NoSync: true, Fatal: func(err error) { reported = append(reported, err) }})
		if err != nil {
			t.Fatal(err)
		}
		if err := use(l); err != nil || len(reported) > 0 {
			t.Errorf("%s: %v, reported %v", what, err, reported)
		}

		truncateFiles(t, dir, 512)
		if err := use(l); err == nil || len(reported) != 1 {
			t.Errorf("%s from a damaged disk: %v, reported %v", what, err, reported)
		}
		_ = l.entries.Close() // it prepares the next segment in the background; the damaged bolt file cannot be closed
	}
}

func TestMissingEntryIsNotFatal(t *testing.T) {
	l := openLog(t, t.TempDir())
	if err := l.GetLog(2, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("a missing entry: %v", err)
	}
	// Raft recognises a first start by this text.
	if _, err := l.GetUint64(termKey); err == nil || err.Error() != "not found" {
		t.Errorf("a missing term: %v", err)
	}
}

// Peers may ask a closed log for entries.
func TestClosedLogIsNotFatal(t *testing.T) {
	l := openLog(t, t.TempDir())
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if l.GetLog(1, new(raft.Log)) == nil || l.SetUint64(termKey, 1) == nil || l.StoreLog(&raft.Log{Index: 1}) == nil {
		t.Error("a closed log answers")
	}
}

// The term and the vote are in a bolt file. Each of its pages is damaged in turn, in five ways. Opening the log must
// then fail with ErrDamaged, or read the vote that was stored, as when the page is unused. bolt must never end the
// program with a panic.
func TestDamagedPages(t *testing.T) {
	dir, path := newLog(t, 3)
	storeTestVote(t, dir)
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	const page = 4096
	const countOffset = 10 // a page begins with its ID (8 bytes), its flags (2) and the count of its elements (2)

	damage := map[string]func(b []byte, at int){ // each changes the page at the offset at
		"zeros":           func(b []byte, at int) { clear(b[at : at+page]) },
		"ones":            func(b []byte, at int) { copy(b[at:at+page], strings.Repeat("\xff", page)) },
		"the page before": func(b []byte, at int) { copy(b[at:at+page], whole[max(0, at-page):]) },
		"its header":      func(b []byte, at int) { binary.LittleEndian.PutUint64(b[at:], uint64(at)+1) },
		"a count":         func(b []byte, at int) { binary.LittleEndian.PutUint16(b[at+countOffset:], 0xfff0) },
	}

	refused := 0
	for at := 0; at+page <= len(whole); at += page {
		for name, change := range damage {
			b := append([]byte(nil), whole...)
			change(b, at)
			if err := os.WriteFile(path, b, 0o600); err != nil {
				t.Fatal(err)
			}

			l, err := OpenReadOnly(dir)
			if err != nil {
				if !errors.Is(err, machine.ErrDamaged) {
					t.Errorf("%s at %d: %v", name, at, err)
				}
				refused++
				continue
			}
			if !hasTestVote(l) {
				t.Errorf("%s at %d: the vote has changed", name, at)
			}
			_ = l.Close()
		}
	}
	if refused == 0 { // then the damage has missed every page that matters
		t.Error("nothing was refused")
	}
}

// After a clean stop the log must end where it ended then. After a crash it may have lost a torn write.
func TestEndOfLog(t *testing.T) {
	for _, clean := range []bool{true, false} {
		dir, _ := newLog(t, 3)
		if !clean { // a crash: the record of the last stop is gone
			mustDo(t, closeAsCrash(openLog(t, dir)))
		}

		files, _ := filepath.Glob(filepath.Join(dir, datadir.LogFolder, "*.log"))
		b, err := os.ReadFile(files[0])
		if err != nil {
			t.Fatal(err)
		}
		clear(b[headerBytes:]) // the entries never reached the disk
		if err := os.WriteFile(files[0], b, 0o600); err != nil {
			t.Fatal(err)
		}

		l, err := Open(dir, Options{NoSync: true})
		if clean != errors.Is(err, machine.ErrDamaged) {
			t.Errorf("clean stop %v: got %v, want ErrDamaged only after a clean stop", clean, err)
		}
		if err == nil {
			_ = l.Close()
		}
	}
}

// Open finds no damage after any sequence of operations.
func TestUndamagedLogOpens(t *testing.T) {
	r := testseed.Rand(t, 1)
	dir := t.TempDir()
	first, last := uint64(1), uint64(0) // the entries that the log should hold
	for range 40 {
		l := openLog(t, dir) // fails the test if it finds damage
		for range r.IntN(30) {
			var err error
			switch n := r.IntN(10); {
			case n < 6: // append a batch, with entries of up to 16 KiB
				var logs []*raft.Log
				for range 1 + r.IntN(64) {
					last++
					logs = append(logs, &raft.Log{Index: last, Term: 1, Data: make([]byte, r.IntN(1<<r.IntN(15)))})
				}
				err = l.StoreLogs(logs)
			case n < 7 && first < last: // a snapshot truncates the front
				to := first + r.Uint64N(last-first)
				first, err = l.FirstIndex()
				if err == nil {
					err = l.DeleteRange(first, to)
				}
				first = to + 1
			case n < 8 && first < last: // another leader replaces the end
				from := first + r.Uint64N(last-first)
				err = l.DeleteRange(from, last)
				last = from - 1
			case n < 9: // a vote
				err = errors.Join(l.SetUint64(voteTermKey, r.Uint64()), l.Set(voteKey, []byte("n1:70")))
			default: // a new term
				err = l.SetUint64(termKey, r.Uint64())
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}

	l, err := OpenReadOnly(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	hasEntries := first <= last
	if at, err := l.LastIndex(); err != nil || (hasEntries && at != last) {
		t.Errorf("it ends at %d, want %d, %v", at, last, err)
	}
}

// Without a file descriptor for the next segment a write fails, and Raft retries. Raft does not retry a write that replaces
// deleted entries, so the node must restart in that case.
func TestDescriptorExhaustionIsNotFatal(t *testing.T) {
	var reported []error
	dir, _ := newLog(t, 1)
	l, err := Open(dir, Options{NoSync: true, Fatal: func(err error) { reported = append(reported, err) }})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	entry := func(index uint64) *raft.Log {
		return &raft.Log{Index: index, Term: 1, Type: raft.LogCommand, Data: make([]byte, 30<<10)} // two fit a segment
	}

	// From here on, the process can open no file.
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 0, Max: limit.Max}); err != nil {
		t.Fatal(err)
	}
	defer syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)

	// Append until a new segment is needed. That failure is not fatal.
	last := uint64(1)
	for {
		err = l.StoreLog(entry(last + 1))
		if err != nil || last >= 100 {
			break
		}
		last++
	}
	if !fsm.Exhausted(err) || len(reported) > 0 {
		t.Fatalf("after %d entries: %v, reported %v", last, err, reported)
	}

	// The same failure is fatal after a deletion.
	if err := l.DeleteRange(last, last); err != nil {
		t.Fatal(err)
	}
	err = l.StoreLogs([]*raft.Log{entry(last), entry(last + 1)})
	if !fsm.Exhausted(err) || len(reported) != 1 {
		t.Errorf("replacing a deleted entry gave %v and the fatal errors %v, want one fatal lack of descriptors", err, reported)
	}
}
