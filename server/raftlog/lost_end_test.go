package raftlog

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"todod/fsm"
	"todod/server/datadir"
)

const (
	headerBytes = 512
	recordBytes = 29 + 20_000 // three fit in a segment
)

// crashedLog returns a log with the entries 1 to 5 in two segments, whose node has voted and then crashed.
func crashedLog(t *testing.T) (dir, newest string) {
	t.Helper()
	dir = t.TempDir()
	l := openLog(t, dir)
	var err error
	for i := uint64(1); i <= 5; i++ {
		err = errors.Join(err, l.StoreLog(&raft.Log{Index: i, Term: 1, Data: bytes.Repeat([]byte{1}, 20_000)}))
	}
	err = errors.Join(err, l.SetTerm(2), l.SetUint64(voteTermKey, 2), l.Set(voteKey, []byte("n2")))
	l.failed.Store(true)
	if err := errors.Join(err, l.Close()); err != nil {
		t.Fatal(err)
	}
	return dir, filepath.Join(dir, datadir.LogFolder, "0000000000000002.log")
}

// After a crash, a short or missing segment is damage, at each start. Only an earlier release may leave one that ends at a record.
func TestLostEndIsDamage(t *testing.T) {
	for _, c := range []struct {
		name    string
		size    int64 // -1 removes the file
		earlier bool  // an earlier release ran last
		last    uint64
		lost    uint64 // the first entry that Salvage names
	}{
		{"at a record", headerBytes + recordBytes, false, 0, 5},
		{"at a sector", 4096, false, 0, 4},
		{"after the last record", headerBytes + 2*recordBytes + 100, false, 0, 0},
		{"missing", -1, false, 0, 4},
		{"at a record, by an earlier release", headerBytes + recordBytes, true, 4, 0},
		{"at a sector, after an earlier release", 4096, true, 0, 4},
		{"removed by an earlier release", -1, true, 3, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, newest := crashedLog(t)
			if c.earlier { // each release opens raft.db like this
				db, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(dir, datadir.HardStateFile), NoSync: true})
				if err := errors.Join(err, db.Close()); err != nil {
					t.Fatal(err)
				}
			}
			err := os.Truncate(newest, max(c.size, 0))
			if c.size < 0 {
				err = os.Remove(newest)
			}
			if err != nil {
				t.Fatal(err)
			}
			if r, err := Salvage(dir, "F", "G", 3, 1); err != nil || r.Lost != c.lost || r.LostTo != 0 || (r.Damage == nil) != (c.last != 0) {
				t.Errorf("salvaged up to %d, damage %v, %v", r.Lost, r.Damage, err)
			}
			for start := range 3 {
				l, err := Open(dir, Options{NoSync: true})
				if c.last == 0 {
					if !errors.Is(err, fsm.ErrDamaged) {
						t.Fatalf("start %d: %v", start, err)
					}
					continue
				}
				if err != nil {
					t.Fatalf("start %d: %v", start, err)
				}
				if last, _ := l.LastIndex(); last != c.last {
					t.Errorf("start %d: the log ends at %d", start, last)
				}
				_ = l.Close()
			}
		})
	}
}

func TestDroppedTailIsLogged(t *testing.T) {
	dir, newest := crashedLog(t)
	b, err := os.ReadFile(newest)
	if err != nil {
		t.Fatal(err)
	}
	clear(b[32<<10 : 36<<10]) // a page of entry 5
	if err := os.WriteFile(newest, b, 0o600); err != nil {
		t.Fatal(err)
	}
	var said strings.Builder
	for range 2 {
		l, err := Open(dir, Options{NoSync: true, Logger: slog.New(slog.NewTextHandler(&said, nil))})
		if err != nil {
			t.Fatal(err)
		}
		_ = l.Close()
	}
	if strings.Count(said.String(), "dropped") != 1 || !strings.Contains(said.String(), "last_index=4 bytes=20029") {
		t.Errorf("logged: %s", said.String())
	}
}
