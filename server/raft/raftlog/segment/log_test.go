package segment

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/fsm"
	"todod/fsm/machine"
)

// A long random sequence of writes, truncations, clean stops and crashes leaves the log that a plain slice would hold. Only
// the front may hold more after a restart, since whole files are deleted there.
func TestLogMatchesModel(t *testing.T) {
	for _, seed := range testseed.Cases(t, 20) {
		r := rand.New(rand.NewPCG(seed, 1))
		dir := t.TempDir()
		l := open(t, dir, Options{})
		var model []*raft.Log
		next, term := uint64(1), uint64(1)
		for range 300 {
			switch r.IntN(12) {
			default: // append a batch
				logs := entries(next, 1+r.Uint64N(9), term)
				store(t, l, logs)
				model = append(model, logs...)
				next += uint64(len(logs))
			case 0, 1: // another leader replaces the end
				if len(model) == 0 {
					continue
				}
				n := r.IntN(len(model))
				if err := l.DeleteRange(model[n].Index, next-1); err != nil {
					t.Fatal(err)
				}
				next, model = model[n].Index, model[:n:n]
				term++
			case 2: // a snapshot truncates the front
				if len(model) < 20 {
					continue
				}
				n := r.IntN(len(model) - 10)
				if err := l.DeleteRange(model[0].Index, model[n].Index); err != nil {
					t.Fatal(err)
				}
				model = model[n+1:]
			case 3: // a snapshot from the leader replaces the whole log
				if len(model) == 0 || r.IntN(4) > 0 {
					continue
				}
				if err := l.DeleteRange(model[0].Index, next-1); err != nil {
					t.Fatal(err)
				}
				next, model = next+r.Uint64N(100), nil
			case 4: // a restart
				var end *End
				if r.IntN(2) == 0 { // a clean stop records the end, and a crash does not
					e := l.End()
					end = &e
				}
				if err := l.Close(); err != nil {
					t.Fatal(err)
				}
				l = open(t, dir, Options{End: end})
				// Truncated entries may be back at the front. Delete them again.
				if first, _ := l.FirstIndex(); len(model) > 0 && first > 0 && first < model[0].Index {
					if err := l.DeleteRange(first, model[0].Index-1); err != nil {
						t.Fatal(err)
					}
				}
			}
			if got := readEntries(t, l); !equal(got, model) {
				t.Fatalf("seed %d: the log holds %d entries, want %d", seed, len(got), len(model))
			}
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// A power cut during a write leaves any of its sectors on the disk. All earlier writes survive, and the log stays writable.
func TestPowerCutDuringWrite_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	r := testseed.Rand(t, 2)
	for range 300 {
		dir := t.TempDir()
		l := open(t, dir, Options{Size: 1 << 16})
		before := entries(1, 1+r.Uint64N(20), 1)
		store(t, l, before)
		path := newestSegment(t, dir)
		old := readFile(t, path)

		// Write again, and give a random half of the sectors their old content back.
		store(t, l, entries(uint64(len(before))+1, 1+r.Uint64N(20), 1))
		torn := readFile(t, path)
		for at := 0; at < len(torn); at += sector {
			if r.IntN(2) == 0 {
				copy(torn[at:at+sector], old[at:])
			}
		}
		_ = l.Close()
		writeFile(t, path, torn)

		l = open(t, dir, Options{Size: 1 << 16})
		got := readEntries(t, l)
		if len(got) < len(before) || !equal(got[:len(before)], before) {
			t.Fatalf("%d entries are left of %d", len(got), len(before))
		}

		// The log takes new entries, and keeps them over a restart.
		more := entries(uint64(len(got))+1, 5, 2)
		store(t, l, more)
		_ = l.Close()
		l = open(t, dir, Options{Size: 1 << 16})
		if again := readEntries(t, l); !equal(again, append(got, more...)) {
			t.Fatal("entries written after the crash are missing")
		}
		_ = l.Close()
	}
}

// A flipped bit is detected anywhere in an entry. After a crash, a flip in the last write is mistaken for a torn write if its
// record has an all-zero sector.
func TestFlippedBit(t *testing.T) {
	// Five writes of three entries each go into one segment.
	dir := t.TempDir()
	l := open(t, dir, Options{Size: 1 << 16})
	for i := range uint64(5) {
		store(t, l, entries(1+3*i, 3, 1))
	}
	lastWrite := l.segments[0].start(12) // the offset of the fifth write
	used := l.segments[0].start(15)      // the offset of its end
	end := l.End()
	_ = l.Close()

	// Flip a bit in every third byte. Open the log as after a crash (no End), and as after a clean stop.
	path := newestSegment(t, dir)
	good, missed := readFile(t, path), 0
	for at := int64(0); at < used; at += 3 {
		bad := slices.Clone(good)
		bad[at] ^= 1 << (at % 8)
		writeFile(t, path, bad)
		for _, end := range []*End{nil, &end} {
			l, err := tryOpen(dir, Options{Size: 1 << 16, End: end})
			switch {
			case err == nil && (end != nil || at < lastWrite):
				t.Fatalf("the flipped bit at %d of %d was not found", at, used)
			case err == nil: // the last write was dropped as torn
				if got := readEntries(t, l); len(got) < 12 {
					t.Fatalf("the flipped bit at %d lost earlier writes: %d entries are left", at, len(got))
				}
				_ = l.Close()
				writeFile(t, path, bad) // Open has changed the file
				missed++
			case !errors.Is(err, machine.ErrDamaged) && !errors.Is(err, ErrForeign):
				t.Fatalf("the flipped bit at %d: %v", at, err)
			}
		}
	}

	flipsInLastWrite := int(used-lastWrite) / 3
	if missed > flipsInLastWrite/10 {
		t.Errorf("%d flipped bits in the last write were taken for a power failure", missed)
	}
}

// Open refuses a log whose segment files are incomplete, out of order, or those of another node.
func TestOpenRefuses(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(t *testing.T, dir string, files []string)
		want   error
	}{
		{"a missing segment", func(t *testing.T, _ string, files []string) { remove(t, files[1]) }, machine.ErrDamaged},
		{"a segment cut short", func(t *testing.T, _ string, files []string) { truncate(t, files[1], 1000) }, machine.ErrDamaged},
		{"an empty segment", func(t *testing.T, _ string, files []string) { truncate(t, files[1], 0) }, machine.ErrDamaged},
		{"two segments exchanged", func(t *testing.T, _ string, files []string) {
			a, b := readFile(t, files[1]), readFile(t, files[2])
			writeFile(t, files[1], b)
			writeFile(t, files[2], a)
		}, machine.ErrDamaged},
		{"the log of another node", func(t *testing.T, dir string, files []string) {
			other := t.TempDir()
			l, err := Open(other, Options{Owner: "n2", Create: true, NoSync: true})
			if err != nil {
				t.Fatal(err)
			}
			_ = l.Close()
			for _, f := range files {
				remove(t, f)
			}
			writeFile(t, filepath.Join(dir, filepath.Base(newestSegment(t, other))), readFile(t, newestSegment(t, other)))
		}, ErrForeign},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			l := open(t, dir, Options{})
			for i := range uint64(40) {
				store(t, l, entries(1+3*i, 3, 1))
			}
			_ = l.Close()
			files, _ := filepath.Glob(filepath.Join(dir, "*"+suffix))
			slices.Sort(files)
			if len(files) < 4 {
				t.Fatalf("only %d segments", len(files))
			}

			c.change(t, dir, files)
			if _, err := tryOpen(dir, Options{}); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}

	// Without the option Create, a missing log is damage too.
	if _, err := Open(t.TempDir(), Options{Owner: "n1"}); !errors.Is(err, machine.ErrDamaged) {
		t.Errorf("an empty folder: %v", err)
	}
}

// Deleting all entries creates a new segment, and then removes the old ones. A crash in between leaves the new segment
// beside some old ones. The log then opens empty, and takes entries at any index.
func TestCrashDuringClear(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir, Options{})
	store(t, l, entries(1, 60, 1))
	old := map[string][]byte{}
	files, _ := filepath.Glob(filepath.Join(dir, "*"+suffix))
	for _, f := range files {
		old[f] = readFile(t, f)
	}

	// Delete all entries, and put back each old file but the first.
	if err := l.DeleteRange(1, 60); err != nil {
		t.Fatal(err)
	}
	_ = l.Close()
	slices.Sort(files)
	for _, f := range files[1:] { // they are deleted oldest first
		writeFile(t, f, old[f])
	}

	l = open(t, dir, Options{})
	if got := readEntries(t, l); len(got) != 0 {
		t.Fatalf("%d entries are back", len(got))
	}
	store(t, l, entries(200, 3, 2))
	if got := readEntries(t, l); !equal(got, entries(200, 3, 2)) {
		t.Fatalf("got %d entries, want the entries 200 to 202", len(got))
	}
	_ = l.Close()
}

// A write fails as a whole if its new segment cannot be created. Earlier entries stay, and no gap can follow them.
func TestStoreLogsWithoutRoom(t *testing.T) {
	l := open(t, t.TempDir(), Options{})
	store(t, l, entries(1, 10, 1))

	// Replace the spare segment, which the log prepares in the background, with an error.
	<-l.spare
	if err := os.RemoveAll(l.dir); err != nil { // no file can be created there any more
		t.Fatal(err)
	}
	l.spare <- spare{err: errors.New("no room")}

	// Write until the current segment is full.
	next := uint64(11)
	for {
		if err := l.StoreLogs(entries(next, 10, 1)); err != nil {
			break
		}
		next += 10
	}
	if got := readEntries(t, l); len(got) != int(next)-1 {
		t.Errorf("%d entries after a refused write, want %d", len(got), next-1)
	}
	if err := l.StoreLogs(entries(next+5, 1, 1)); err == nil {
		t.Error("an entry after a gap was accepted")
	}
}

// Readers never see a wrong entry while the log is truncated and written to.
func TestReadWhileTruncating(t *testing.T) {
	l := open(t, t.TempDir(), Options{})
	defer l.Close()
	var readers sync.WaitGroup
	done := make(chan struct{})
	for range 2 {
		readers.Go(func() {
			r := testseed.Rand(t, 1)
			for {
				select {
				case <-done:
					return
				default:
				}
				index := 1 + r.Uint64N(600)
				e := new(raft.Log)
				err := l.GetLog(index, e)
				if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
					t.Errorf("GetLog(%d) gave %v, want the entry or ErrLogNotFound", index, err)
					return
				}
				if err == nil && (e.Index != index || !bytes.Equal(e.Data, entries(index, 1, 1)[0].Data)) {
					t.Errorf("entry %d is wrong", index)
					return
				}
			}
		})
	}

	// Each round appends 600 entries while it keeps the newest 300. Then it deletes the end, and then the rest.
	for range 3 {
		for next := uint64(1); next < 600; next += 10 {
			store(t, l, entries(next, 10, 1))
			if next > 300 {
				if err := l.DeleteRange(next-300, next-291); err != nil {
					t.Error(err)
				}
			}
		}
		first, _ := l.FirstIndex()
		if err := errors.Join(l.DeleteRange(500, 610), l.DeleteRange(first, 610)); err != nil {
			t.Error(err)
		}
	}
	close(done)
	readers.Wait()
}

// FuzzOpen gives Open a segment with arbitrary content after a valid header. Open reports damage, or returns a log that
// takes further entries.
func FuzzOpen(f *testing.F) {
	// The seeds are two valid records, whole and cut short.
	const salt, startsAWrite = 7, true
	b, sum := appendRecord(nil, entries(1, 1, 1)[0], salt, 0, startsAWrite)
	b, _ = appendRecord(b, entries(2, 1, 1)[0], salt, sum, startsAWrite)
	f.Add(b)
	f.Add(b[:50])
	f.Fuzz(func(t *testing.T, content []byte) {
		dir := t.TempDir()
		s := segment{salt: salt, size: headerSize + int64(len(content))}
		writeFile(t, filepath.Join(dir, fmt.Sprintf("%016d%s", 1, suffix)), append(s.header("n1"), content...))
		l, err := tryOpen(dir, Options{})
		if err != nil {
			if !errors.Is(err, machine.ErrDamaged) {
				t.Fatalf("the error is %v, want ErrDamaged", err)
			}
			return
		}
		last, _ := l.LastIndex()
		if err := l.StoreLogs(entries(last+1, 2, 1)); err != nil {
			t.Fatal(err)
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	})
}

func BenchmarkStoreLogs(b *testing.B) {
	for _, n := range []uint64{1, 64} {
		b.Run(fmt.Sprintf("entries=%d", n), func(b *testing.B) {
			l, err := Open(b.TempDir(), Options{Owner: "n1", Create: true})
			if err != nil {
				b.Fatal(err)
			}
			defer l.Close()
			next := uint64(1)
			for b.Loop() {
				store(b, l, entries(next, n, 1))
				next += n
			}
		})
	}
}

// Without a free file descriptor a write that needs a new segment fails as a whole, and works once there is one.
func TestNoDescriptorForTheNextSegment(t *testing.T) {
	l := open(t, t.TempDir(), Options{})
	defer l.Close()

	// Discard the spare segment, as if the log had failed to prepare it in the background.
	next := <-l.spare
	next.file.Close()
	l.spare <- spare{err: syscall.EMFILE}

	// Write while the process can open no file, until the current segment is full.
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 0, Max: limit.Max}); err != nil {
		t.Fatal(err)
	}
	stored := uint64(0)
	var err error
	for err == nil && stored < 1000 {
		err = l.StoreLogs(entries(stored+1, 1, 1))
		if err == nil {
			stored++
		}
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if !fsm.Exhausted(err) || l.Broken() {
		t.Fatalf("after %d entries: got %v, want a lack of descriptors that leaves the log usable", stored, err)
	}

	// With descriptors again, the log continues where it was.
	store(t, l, entries(stored+1, 100, 1))
	if got := readEntries(t, l); !equal(got, entries(1, stored+100, 1)) {
		t.Errorf("the log holds %d entries, %d were stored", len(got), stored+100)
	}
}
