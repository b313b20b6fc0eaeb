package boltstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"todod/deploy/testseed"
)

type testMeta struct{ Head }

func (m *testMeta) Clone() Meta { c := *m; return &c }

func (m *testMeta) Append(b []byte) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, m.Index), m.Set)
}

func (m *testMeta) Decode(b []byte) error {
	if len(b) != 16 {
		return errors.New("cut short")
	}
	m.Index, m.Set = binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])
	return nil
}

func newStore(t *testing.T) (*Store, *testMeta) {
	t.Helper()
	m := &testMeta{}
	path := filepath.Join(t.TempDir(), "test.db")
	if err := Create(path, true, m); err != nil {
		t.Fatal(err)
	}
	s, err := Open(Options{Path: path, NoSync: true, Meta: m,
		Loaded: func(Rows) {}, BeforeFlush: func() {}, OnFail: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s, m
}

// change applies one log entry.
func change(t *testing.T, s *Store, m *testMeta, f func()) {
	t.Helper()
	if err := s.Begin(); err != nil {
		t.Fatal(err)
	}
	m.Index++
	f()
	if err := s.Commit(); err != nil {
		t.Fatal(err)
	}
}

// Scans in both directions see the newest rows, whether they are in the file, being flushed, or in memory.
func TestScans(t *testing.T) {
	s, m := newStore(t)
	r := testseed.Rand(t, 2)
	model := map[string]string{}
	write := func() {
		change(t, s, m, func() {
			for range 40 {
				key, value := fmt.Sprintf("k%02d", r.IntN(60)), fmt.Sprint(r.IntN(1000))
				if r.IntN(3) == 0 {
					s.Delete(key)
					delete(model, key)
				} else {
					s.Put(key, append(NewRow(8), value...))
					model[key] = value
				}
			}
		})
	}
	check := func() {
		t.Helper()
		rows, _, err := s.View()
		if err != nil {
			t.Fatal(err)
		}
		defer s.Release(rows)
		for range 20 {
			from, to := fmt.Sprintf("k%02d", r.IntN(62)), fmt.Sprintf("k%02d", r.IntN(62))
			var want, got, back []string
			for key, value := range model {
				if key >= from && key < to {
					want = append(want, key+value)
				}
			}
			slices.Sort(want)
			rows.Scan(from, to, func(key string, payload []byte) bool {
				got = append(got, key+string(payload))
				return true
			})
			rows.ScanBack(to, from, func(key string, payload []byte) bool {
				back = append(back, key+string(payload))
				return true
			})
			slices.Reverse(back)
			if !slices.Equal(got, want) || !slices.Equal(back, want) {
				t.Fatalf("from %s to %s:\n%s forward\n%s back, want\n%s", from, to, strings.Join(got, " "), strings.Join(back, " "), strings.Join(want, " "))
			}
		}
	}
	s.Step = func(step string) {
		if step == "flush: the rows are frozen" {
			write()
			check()
		}
	}
	for range 30 {
		write()
		check()
		if err := s.Flush(nil); err != nil {
			t.Fatal(err)
		}
		check()
	}
}

// A rescan stops when its file is replaced.
func TestRescanStopsWhenFileIsReplaced(t *testing.T) {
	s, m := newStore(t)
	change(t, s, m, func() {
		for i := range 2 * scanRows {
			s.Insert(fmt.Sprint("k", i), append(NewRow(1), 'x'))
		}
	})
	if err := s.Flush(nil); err != nil {
		t.Fatal(err)
	}
	if err := s.Rescan(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.replacing.Store(true)
	if err := s.Rescan(t.Context()); !errors.Is(err, errReplacing) {
		t.Errorf("before a replacement: %v", err)
	}
}
