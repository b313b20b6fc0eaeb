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
	"todod/fsm/machine"
)

// copyLog copies the segments and the manifest to a new folder, and returns that folder.
func copyLog(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	files, _ := filepath.Glob(filepath.Join(dir, "*"+suffix))
	for _, f := range append(files, filepath.Join(dir, manifestName)) {
		writeFile(t, filepath.Join(to, filepath.Base(f)), readFile(t, f))
	}
	return to
}

type stepFunc func(string)

func (f stepFunc) Step(name string) { f(name) }

// A new leader cuts off the end of a log of 60 entries, and appends others. A crash at any step of that leaves a log
// that opens and has all entries before the cut. That also holds if the start after the crash crashes too.
func TestCrashAtEveryStepOfACut(t *testing.T) {
	for _, from := range []uint64{2, 31, 59} {
		var copies []string // a copy of the log's folder for each step
		copyAtEachStep := func(dir string) stepFunc {
			return func(string) { copies = append(copies, copyLog(t, dir)) }
		}
		dir := t.TempDir()
		l := open(t, dir, Options{})
		for i := range uint64(20) {
			store(t, l, entries(1+3*i, 3, 1))
		}
		l.opt.Steps = copyAtEachStep(dir)
		if err := errors.Join(l.DeleteRange(from, 60), l.StoreLogs(entries(from, 40, 1)), l.Close()); err != nil {
			t.Fatal(err)
		}

		// Start from each copy. The start after a first crash adds copies of its own steps to the list. Stamp counts
		// the earlier starts.
		firstCrashes := len(copies)
		for i := 0; i < len(copies); i++ {
			opt := Options{Stamp: 2}
			if i < firstCrashes {
				opt = Options{Stamp: 1, Steps: copyAtEachStep(copies[i])}
			}
			l := open(t, copies[i], opt)
			if got := readEntries(t, l); len(got) < int(from-1) || !equal(got, entries(1, uint64(len(got)), 1)) {
				t.Errorf("cut at %d, crash %d: %d entries are left", from, i, len(got))
			}
			_ = l.Close()
			_ = open(t, copies[i], Options{Stamp: opt.Stamp + 1}).Close() // the next start works too
		}

		// Both kinds of crashes must have occurred.
		if firstCrashes < 3 || len(copies) == firstCrashes {
			t.Errorf("cut at %d: only %d and %d steps", from, firstCrashes, len(copies))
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
	truncate(t, newestSegment(t, dir), at)
	if _, err := tryOpen(dir, Options{Stamp: 2}); at < testSize || !errors.Is(err, machine.ErrDamaged) {
		t.Errorf("cut at %d: %v", at, err)
	}
}

// Whatever happens to one file, Salvage returns only entries as they were stored, and never hides a loss. One flipped bit costs
// at most the entry that it is in.
func TestSalvage(t *testing.T) {
	const last = 60

	// Write an intact log of several segments.
	all, intactDir := commands(1, last, 0), t.TempDir()
	l := open(t, intactDir, Options{})
	for some := range slices.Chunk(all, 3) {
		store(t, l, some)
	}
	end := l.End()
	used := map[string]int{} // the bytes in use, by file name
	for _, s := range l.segments {
		used[filepath.Base(s.path)] = int(s.start(len(s.records)))
	}
	names, _ := filepath.Glob(filepath.Join(intactDir, "*"+suffix))
	_ = l.Close()

	const removeFile, cutFile = 0, 1 // the other kinds of damage flip a bit
	r := testseed.Rand(t, 3)
	for range 300 {
		dir := copyLog(t, intactDir)
		name := filepath.Base(names[r.IntN(len(names))])
		path := filepath.Join(dir, name)
		at := r.IntN(used[name])
		how := r.IntN(5)
		switch b := readFile(t, path); how {
		case removeFile:
			remove(t, path)
		case cutFile:
			truncate(t, path, int64(at))
		default:
			b[at] ^= 1 << r.IntN(8)
			writeFile(t, path, b)
		}

		opt := Options{Owner: "n1", Stamp: 1}
		if r.IntN(2) == 0 { // a clean stop has recorded the end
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
		hidesLoss := got.Last != last && !got.Open // Open admits that the end is unknown
		minEntries := last - 1
		if at < headerSize { // the header holds no entry
			minEntries = last
		}
		flipCostsTooMuch := how > cutFile && (got.Open || len(got.Entries) < minEntries)
		if hidesLoss || flipCostsTooMuch {
			t.Fatalf("damage %d at %d of %s, end %v: %d entries, last %d, open %v",
				how, at, name, opt.End, len(got.Entries), got.Last, got.Open)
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
			oldestAge := hour - first // in hours, since the index of an entry is its hour
			if hour > 12 && (oldestAge > 24 || oldestAge < 11) {
				t.Fatalf("in hour %d the files begin with the entry of hour %d", hour, first)
			}
			store(t, l, commands(hour, 1, time.Duration(hour)*step))
			if keep := l.Expired(); keep > 0 { // the first index that has not expired
				if err := l.DeleteRange(first, keep-1); err != nil {
					t.Fatal(err)
				}
			}
			_ = l.Close()
		}
	}
}
