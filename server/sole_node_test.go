package server

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"todod/server/datadir"
	"todod/server/datadir/offline"
	"todod/server/nodeerr"
)

// The only node of a cluster gets a file of another cluster, or loses two files at once. It refuses its folder, and
// advises a recovery, which keeps all to-dos. It never says to join, because there is no other node.
func TestSoleNodeRecoversFromForeignFiles(t *testing.T) {
	for _, c := range []struct {
		name      string
		foreign   string // the file that comes from another cluster
		says      string // a part of the refusal
		removed   []string
		truncated bool // the log was truncated, but its only segment still has all entries
	}{
		{name: "replica", foreign: datadir.ReplicaFile,
			says: "belongs to another cluster, and this is the only node: put the right file back"},
		{name: "replica beside a truncated log", foreign: datadir.ReplicaFile, says: "put the right file back", truncated: true},
		{name: "segment", foreign: "log/0000000000000001.log",
			says: "belongs to another data folder, and this is the only node: put the right file back"},
		{name: "no node.json and no log", removed: []string{datadir.StateFile, datadir.LogFolder}, says: "node.json is missing"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				other, s := newSim(t), newSim(t)
				other.startCluster(1)
				other.mustAddEntries("n1", 1)
				if c.truncated {
					s = startWithTruncatedLogs(t, 1)
				} else {
					s.startCluster(1)
				}
				s.mustAddEntries("n1", 3)

				// Stop both nodes, and damage the folder.
				err := cmp.Or(other.node("n1").Close(), s.node("n1").Close())
				other.crash("n1")
				s.crash("n1")
				dir := filepath.Join(s.dataDir("n1"), "n1")
				for _, name := range c.removed {
					err = cmp.Or(err, os.RemoveAll(filepath.Join(dir, name)))
				}
				if c.foreign != "" {
					foreignFile := filepath.Join(other.dataDir("n1"), "n1", c.foreign)
					err = cmp.Or(err, os.Rename(foreignFile, filepath.Join(dir, c.foreign)))
				}
				if err != nil {
					t.Fatal(err)
				}

				// An offline check and a start give the same advice.
				_, verifyErr := offline.Verify(s.dataDir("n1"), "n1")
				_, startErr := s.start("n1", nil)
				for _, err := range []error{verifyErr, startErr} {
					refused := err != nil && nodeerr.AsExit(err).Code == nodeerr.ExitFolderRefused
					if !refused || !strings.Contains(err.Error(), c.says) {
						t.Fatalf("verify says %v\nthe start says %v\nwant refusals with %q", verifyErr, startErr, c.says)
					}
					if strings.Contains(err.Error(), "join") || !strings.Contains(err.Error(), "run 'todod recover' here") {
						t.Fatalf("the refusal is %q, want the advice to recover, and none to join", err)
					}
				}

				if _, err = new(offline.Recovery).Do(s.dataDir("n1"), "n1", nil); err != nil {
					t.Fatal(err)
				}
				s.mustStart("n1", nil)
				s.checkAckedWrites()
			})
		})
	}
}
