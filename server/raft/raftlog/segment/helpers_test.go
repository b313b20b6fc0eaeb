package segment

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
)

// commands returns entries as a leader makes them, each with its own checksum and the time at.
func commands(first, n uint64, at time.Duration) (logs []*raft.Log) {
	for _, e := range entries(first, n, 1) {
		header := machine.EntryHeader{Term: 1, Time: 1e12 + at.Milliseconds()}
		e.Data = machine.EncodeLogEntry(header, []*machine.Command{{Type: fsm.TypeTodo, Payload: e.Data}})
		logs = append(logs, e)
	}
	return logs
}

// testSize is the default size of a segment in these tests, in bytes.
const testSize = 4096

// open is tryOpen for a log that must open.
func open(t testing.TB, dir string, opt Options) *Log {
	t.Helper()
	l, err := tryOpen(dir, opt)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// tryOpen opens or creates the log of node n1, without syncs.
func tryOpen(dir string, opt Options) (*Log, error) {
	opt.Owner, opt.Create, opt.NoSync = "n1", true, true
	if opt.Size == 0 {
		opt.Size = testSize
	}
	return Open(dir, opt)
}

// entries returns n entries of a term, from the index first on. The data of an entry depends only on its index.
func entries(first, n, term uint64) (logs []*raft.Log) {
	for i := first; i < first+n; i++ {
		data := bytes.Repeat([]byte{byte(i)}, int(i*7%300))
		logs = append(logs, &raft.Log{Index: i, Term: term, Type: raft.LogCommand, Data: data})
	}
	return logs
}

// store appends entries in one write, which must succeed.
func store(t testing.TB, l *Log, logs []*raft.Log) {
	t.Helper()
	if err := l.StoreLogs(logs); err != nil {
		t.Fatal(err)
	}
}

// readEntries reads the whole log and checks that it has no gap.
func readEntries(t testing.TB, l *Log) (logs []*raft.Log) {
	t.Helper()
	first, _ := l.FirstIndex()
	last, _ := l.LastIndex()
	for i := first; i != 0 && i <= last; i++ {
		e := new(raft.Log)
		if err := l.GetLog(i, e); err != nil {
			t.Fatalf("entry %d of %d to %d: %v", i, first, last, err)
		}
		logs = append(logs, e)
	}
	return logs
}

// equal reports whether two lists hold the same entries.
func equal(a, b []*raft.Log) bool {
	return slices.EqualFunc(a, b, func(x, y *raft.Log) bool {
		return x.Index == y.Index && x.Term == y.Term && x.Type == y.Type && bytes.Equal(x.Data, y.Data)
	})
}

// newestSegment returns the file that is written to.
func newestSegment(t testing.TB, dir string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*"+suffix))
	if err != nil || len(files) == 0 {
		t.Fatal("no segment", err)
	}
	return slices.Max(files)
}

// readFile returns the content of a file that must exist.
func readFile(t testing.TB, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// writeFile creates or replaces a file.
func writeFile(t testing.TB, path string, b []byte) {
	t.Helper()
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
}

// remove removes a file that must exist.
func remove(t *testing.T, path string) {
	t.Helper()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
}

// truncate cuts a file to a size in bytes.
func truncate(t *testing.T, path string, size int64) {
	t.Helper()
	if err := os.Truncate(path, size); err != nil {
		t.Fatal(err)
	}
}
