package segment

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/deploy/testseed"
	"todod/fsm"
)

// commands returns entries as a leader makes them, each with its own checksum and the time at.
func commands(first, n uint64, at time.Duration) (logs []*raft.Log) {
	for _, e := range entries(first, n, 1) {
		e.Data = fsm.EncodeLogEntry(fsm.EntryHeader{Term: 1, Time: 1e12 + at.Milliseconds()}, []*fsm.Command{{Type: fsm.TypeTodo, Payload: e.Data}})
		logs = append(logs, e)
	}
	return logs
}

func copyLog(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	files, _ := filepath.Glob(filepath.Join(dir, "*"+suffix))
	for _, f := range append(files, filepath.Join(dir, manifestName)) {
		write(t, filepath.Join(to, filepath.Base(f)), read(t, f))
	}
	return to
}

type stepFunc func(string)

func (f stepFunc) Step(name string) { f(name) }

// A crash at any step of a cut, or of a new segment, leaves a log that opens and has all entries that were to stay. That also
// holds if the start after it crashes.
func TestCrashAtEveryStepOfACut(t *testing.T) {
	for _, from := range []uint64{2, 31, 59} {
		var crashed []string
		crashAt := func(dir string) stepFunc { return func(string) { crashed = append(crashed, copyLog(t, dir)) } }
		dir := t.TempDir()
		l := open(t, dir, Options{})
		for i := range uint64(20) {
			store(t, l, entries(1+3*i, 3, 1))
		}
		l.opt.Steps = crashAt(dir)
		if err := errors.Join(l.DeleteRange(from, 60), l.StoreLogs(entries(from, 40, 1)), l.Close()); err != nil {
			t.Fatal(err)
		}
		once := len(crashed)
		for i := 0; i < len(crashed); i++ {
			opt := Options{Stamp: 2}
			if i < once {
				opt = Options{Stamp: 1, Steps: crashAt(crashed[i])}
			}
			l := open(t, crashed[i], opt)
			if got := content(t, l); len(got) < int(from-1) || !equal(got, entries(1, uint64(len(got)), 1)) {
				t.Errorf("cut at %d, crash %d: %d entries are left", from, i, len(got))
			}
			_ = l.Close()
			_ = open(t, crashed[i], Options{Stamp: opt.Stamp + 1}).Close()
		}
		if once < 3 || len(crashed) == once {
			t.Errorf("cut at %d: only %d and %d steps", from, once, len(crashed))
		}
	}
}

// A write that is larger than a segment gets one of its own size, so its loss is noticed too.
func TestLargeWriteIsAllocated(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir, Options{})
	store(t, l, entries(1, 100, 1))
	at := l.segments[len(l.segments)-1].start(90)
	_ = l.Close()
	_ = open(t, dir, Options{Stamp: 1}).Close()
	truncate(t, newest(t, dir), at)
	if _, err := tryOpen(dir, Options{Stamp: 2}); at < testSize || !errors.Is(err, fsm.ErrDamaged) {
		t.Errorf("cut at %d: %v", at, err)
	}
}

// Whatever happens to one file, Salvage returns only entries as they were stored, and never hides a loss. One flipped bit costs
// at most the entry that it is in.
func TestSalvage(t *testing.T) {
	const last = 60
	all, whole := commands(1, last, 0), t.TempDir()
	l := open(t, whole, Options{})
	for some := range slices.Chunk(all, 3) {
		store(t, l, some)
	}
	end := l.End()
	used := map[string]int{}
	for _, s := range l.segments {
		used[filepath.Base(s.path)] = int(s.start(len(s.records)))
	}
	names, _ := filepath.Glob(filepath.Join(whole, "*"+suffix))
	_ = l.Close()
	r := testseed.Rand(t, 3)
	for range 300 {
		dir, name := copyLog(t, whole), filepath.Base(names[r.IntN(len(names))])
		path, at, how := filepath.Join(dir, name), r.IntN(used[name]), r.IntN(5)
		switch b := read(t, path); how {
		case 0:
			remove(t, path)
		case 1:
			truncate(t, path, int64(at))
		default:
			b[at] ^= 1 << r.IntN(8)
			write(t, path, b)
		}
		opt := Options{Owner: "n1", Stamp: 1}
		if r.IntN(2) == 0 {
			opt.End = &end
		}
		got, err := Salvage(dir, 0, opt)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range got.Entries {
			if !equal([]*raft.Log{e}, all[e.Index-1:e.Index]) {
				t.Fatalf("damage %d at %d of %s: entry %d has changed", how, at, name, e.Index)
			}
		}
		if got.Last != last && !got.Open || how > 1 && (got.Open || len(got.Entries) < last-1 || at < headerSize && len(got.Entries) < last) {
			t.Fatalf("damage %d at %d of %s, end %v: %d entries, last %d, open %v", how, at, name, opt.End, len(got.Entries), got.Last, got.Open)
		}
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
	}
}

// With an entry each hour and a restart after each, no entry stays for a day, and none goes in its first 11 hours. The same
// holds when the time goes back.
func TestEntriesExpireWithinADay(t *testing.T) {
	for _, step := range []time.Duration{time.Hour, -time.Hour} {
		dir := t.TempDir()
		for hour := uint64(1); hour < 80; hour++ {
			l := open(t, dir, Options{Size: 1 << 16})
			first, _ := l.FirstIndex()
			if hour > 12 && (hour-first > 24 || hour-first < 11) {
				t.Fatalf("in hour %d the files begin with the entry of hour %d", hour, first)
			}
			store(t, l, commands(hour, 1, time.Duration(hour)*step))
			if keep := l.Expired(); keep > 0 {
				if err := l.DeleteRange(first, keep-1); err != nil {
					t.Fatal(err)
				}
			}
			_ = l.Close()
		}
	}
}
