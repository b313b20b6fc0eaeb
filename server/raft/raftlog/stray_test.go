package raftlog

import (
	"os"
	"path/filepath"
	"testing"

	"todod/server/datadir"
)

// A copy by a Mac or a file manager leaves such files.
func TestFilesThatAreNoSegmentsAreIgnored(t *testing.T) {
	dir, _ := newLog(t, 5)
	for _, name := range []string{"._0000000000000001.log", "0000000000000001 copy.log", "notes.log", "1.log", "2026.log"} {
		if err := os.WriteFile(filepath.Join(dir, datadir.LogFolder, name), []byte("stray"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if r, err := Salvage(dir, testFolder, testCluster, 0, 0); err != nil || r.Damage != nil || len(r.Entries) != 5 {
		t.Errorf("salvaged %d entries, damage %v, %v", len(r.Entries), r.Damage, err)
	}
	if last, _ := openLog(t, dir).LastIndex(); last != 5 {
		t.Errorf("the log ends at %d", last)
	}
}
