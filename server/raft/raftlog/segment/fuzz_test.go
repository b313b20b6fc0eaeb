package segment

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
)

// smallLog is a log of three segments after a crash.
type smallLog struct {
	all   []*raft.Log
	end   End
	names []string // the manifest is the last
	files [][]byte
}

// newSmallLog builds the log that the fuzz tests damage. It writes 18 entries into at least three segments, and keeps
// the content of the files from before the log is closed, as a crash would leave them. The last file is the manifest,
// which names the newest segment.
func newSmallLog(f *testing.F) *smallLog {
	const firstIndex, count, timeOffset = 1, 18, 0
	s := &smallLog{all: commands(firstIndex, count, timeOffset)}
	dir := f.TempDir()
	l := open(f, dir, Options{Size: 3 * sector}) // tiny segments, so that few entries fill several
	for pair := range slices.Chunk(s.all, 2) {
		store(f, l, pair)
	}
	s.end = l.End()

	segments, _ := filepath.Glob(filepath.Join(dir, "*"+suffix))
	for _, path := range append(segments, filepath.Join(dir, manifestName)) {
		s.names = append(s.names, filepath.Base(path))
		s.files = append(s.files, readFile(f, path))
	}
	if err := l.Close(); err != nil || len(segments) < 3 {
		f.Fatalf("%d segments, %v", len(segments), err)
	}
	return s
}

// copyWith returns a copy of the log in which one file has other content.
func (s *smallLog) copyWith(t *testing.T, file int, content []byte) string {
	dir := t.TempDir()
	for i, b := range s.files {
		if i == file {
			b = content
		}
		writeFile(t, filepath.Join(dir, s.names[i]), b)
	}
	return dir
}

// FuzzSalvage damages one file of a small log: it overwrites a part with a patch, and cuts bytes off the end. Salvage
// must return only entries that were written, in order. It must find the segments after the damaged one, and hide no
// lost end that a crash cannot explain. With cleanStop, Salvage gets the end of the log, as after an orderly
// shutdown.
func FuzzSalvage(f *testing.F) {
	s := newSmallLog(f)

	// The seeds have the arguments of the function below: file, at, patch, cut and cleanStop.
	f.Add(uint8(0), uint16(0), []byte{}, uint16(0), false)                      // no damage
	f.Add(uint8(0), uint16(20), []byte{0xff}, uint16(0), true)                  // one byte of a header
	f.Add(uint8(1), uint16(headerSize+4), []byte{0xff, 0xff}, uint16(0), false) // the start of a record
	f.Add(uint8(1), uint16(headerSize+25), make([]byte, 40), uint16(0), true)   // zeros further in
	f.Add(uint8(0), uint16(headerSize-8), make([]byte, 16), uint16(0), true)    // the header and the first record
	f.Add(uint8(1), uint16(0), make([]byte, headerSize), uint16(0), true)       // a whole header
	f.Add(uint8(2), uint16(0), []byte{}, uint16(900), false)                    // a file without its end

	f.Fuzz(func(t *testing.T, file uint8, at uint16, patch []byte, cut uint16, cleanStop bool) {
		// Reduce the arguments to a file, an offset and a length that exist.
		i := int(file) % len(s.files)
		b := bytes.Clone(s.files[i])
		copy(b[int(at)%len(b):], patch)
		b = b[:len(b)-int(cut)%(len(b)+1)]

		opt := Options{Owner: "n1", Stamp: 1}
		if cleanStop {
			opt.End = &s.end
		}
		const noneApplied = 0
		got, err := Salvage(s.copyWith(t, i, b), noneApplied, opt)
		if err != nil {
			t.Fatal(err)
		}

		last := uint64(0)
		for _, e := range got.Entries {
			if e.Index <= last || e.Index > s.end.Index || !equal([]*raft.Log{e}, s.all[e.Index-1:e.Index]) {
				t.Fatalf("entry %d after %d was never written: %+v", e.Index, last, e)
			}
			last = e.Index
		}

		newest := len(s.files) - 2                               // the newest segment; the manifest follows it
		mayBeTorn := i == newest && !cleanStop && len(patch) > 0 // looks like a write that a crash interrupted
		claimsToKnowEnd := !got.Open
		hidesLoss := !mayBeTorn && claimsToKnowEnd && got.Last != s.end.Index
		missesLaterFiles := i < newest && last != s.end.Index
		losesWithoutDamage := bytes.Equal(b, s.files[i]) && len(got.Entries) != len(s.all)
		if hidesLoss || missesLaterFiles || losesWithoutDamage {
			t.Fatalf("%d entries up to %d, last %d, open %v", len(got.Entries), last, got.Last, got.Open)
		}
	})
}

// FuzzManifest gives an intact log any manifest, the file that names the newest segment. Open refuses the log if a
// current manifest names a missing segment. Otherwise it keeps every entry.
func FuzzManifest(f *testing.F) {
	s := newSmallLog(f)
	segments := len(s.files) - 1
	manifestAt := segments // its place in s.files
	f.Add(s.files[manifestAt], false, uint64(0), uint64(0), int64(0))
	f.Add(s.files[manifestAt][:9], false, uint64(0), uint64(0), int64(0))
	f.Add([]byte{}, true, uint64(1), uint64(segments), int64(headerSize))
	f.Add([]byte{}, true, uint64(1), uint64(segments+1), int64(-1))
	f.Fuzz(func(t *testing.T, raw []byte, valid bool, stamp, newest uint64, cut int64) {
		// The manifest is the raw bytes or, if valid is set, the other arguments with a right checksum.
		dir := s.copyWith(t, manifestAt, raw)
		want := manifest{stamp: stamp, newestNumber: newest, cutOffset: cut, attached: newest%2 == 1}
		if valid {
			out, err := os.OpenFile(filepath.Join(dir, manifestName), os.O_WRONLY, 0)
			err = errors.Join(err, (&manifestFile{file: out, manifest: want}).write(), out.Close())
			if err != nil {
				t.Fatal(err)
			}
		}

		m, err := readManifest(dir)
		if err != nil || valid && m != want {
			t.Fatalf("%+v became %+v, %v", want, m, err)
		}

		// A manifest is current if its stamp is that of the options.
		l, err := tryOpen(dir, Options{Stamp: 1})
		missing := m.stamp == 1 && m.newestNumber > uint64(segments)
		var wantErr error
		if missing {
			wantErr = machine.ErrDamaged
		}
		if !errors.Is(err, wantErr) {
			t.Fatalf("opening with the manifest %+v gave %v, want ErrDamaged only if it names a missing segment", m, err)
		}
		if missing {
			return
		}
		defer l.Close()
		if got := readEntries(t, l); !equal(got, s.all) {
			t.Fatalf("%+v left %d entries", m, len(got))
		}
	})
}
