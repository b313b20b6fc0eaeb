package raftlog

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"todod/fsm/machine"
	"todod/server/datadir"
)

// After a crash the newest segment, which holds the entries 4 and 5, is cut short or missing. That is damage, at each
// start. But earlier releases cut files at a record and removed them, so such a log opens if one of them ran last.
func TestLostEndIsDamage(t *testing.T) {
	const applied, appliedTerm = 3, 1 // the replica's last entry
	for _, c := range []struct {
		name    string
		size    int64  // -1 removes the file
		earlier bool   // an earlier release ran last
		last    uint64 // the last entry of the opened log; 0 if the log is damaged
		lost    uint64 // the first entry that Salvage reports as lost, or 0
	}{
		{name: "at a record", size: headerBytes + recordBytes, lost: 5},
		{name: "at a sector", size: 4096, lost: 4},
		{name: "after the last record", size: headerBytes + 2*recordBytes + 100},
		{name: "missing", size: -1, lost: 4},
		{name: "at a record, by an earlier release", size: headerBytes + recordBytes, earlier: true, last: 4},
		{name: "at a sector, after an earlier release", size: 4096, earlier: true, lost: 4},
		{name: "removed by an earlier release", size: -1, earlier: true, last: 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, newest := crashedLog(t)
			if c.earlier { // its start adds a transaction to raft.db, which the log notices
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

			damaged := c.last == 0
			r, err := Salvage(dir, testFolder, testCluster, applied, appliedTerm)
			if err != nil || r.Lost != c.lost || r.LostTo != 0 || (r.Damage != nil) != damaged {
				t.Errorf("salvaged up to %d, damage %v, %v", r.Lost, r.Damage, err)
			}
			for start := range 3 {
				l, err := Open(dir, Options{NoSync: true})
				if damaged {
					if !errors.Is(err, machine.ErrDamaged) {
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

// A crash has torn the last entry, 5. The first start drops it and logs its size. The second has nothing to drop.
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

	var logged strings.Builder
	for range 2 {
		l, err := Open(dir, Options{NoSync: true, Logger: slog.New(slog.NewTextHandler(&logged, nil))})
		if err != nil {
			t.Fatal(err)
		}
		_ = l.Close()
	}
	if strings.Count(logged.String(), "dropped") != 1 || !strings.Contains(logged.String(), "last_index=4 bytes=20029") {
		t.Errorf("logged %q, want one line about the 20029 bytes dropped after entry 4", logged.String())
	}
}
