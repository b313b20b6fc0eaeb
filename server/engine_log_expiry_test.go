package server

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/datadir"
)

const privateText = "nobody may read this later"

// addPrivate adds to-do 1 of the list private, with a photo that repeats privateText.
func (s *sim) addPrivate(at string) {
	s.t.Helper()
	s.mustWrite(at, todo.Op{Kind: todo.Add, List: "private", Fields: todo.Fields{Title: "Photo"}})
	data := bytes.Repeat([]byte(privateText), 1000)
	file := &todo.Attachment{Name: "a", Type: "image/jpeg", Size: int64(len(data)), SHA256: sha256.Sum256(data)}
	cmd := todo.Command{Ops: []todo.Op{{Kind: todo.AddComment, List: "private", ID: 1, Comments: []todo.Comment{{File: file}}}}}
	res, err := NewUploader(s.node(at)).Attach(context.Background(), cmd, WriteOptions{}, bytes.NewReader(data), 5*time.Second)
	if err != nil || res.Code != todo.OK {
		s.t.Fatalf("attaching the file gave %+v, %v, want OK", res, err)
	}
	s.awaitEqualReplicas()
}

// filesWithPrivateText searches the files of a node, except its replica, whose unused pages keep old bytes.
func (s *sim) filesWithPrivateText(id string) (found []string) {
	s.t.Helper()
	top, _ := filepath.Glob(filepath.Join(s.dataDir(id), id, "*"))
	log, _ := filepath.Glob(filepath.Join(s.dataDir(id), id, datadir.LogFolder, "*"))
	for _, path := range append(top, log...) {
		if b, _ := os.ReadFile(path); bytes.Contains(b, []byte(privateText)) && filepath.Base(path) != datadir.ReplicaFile {
			found = append(found, filepath.Base(path))
		}
	}
	return found
}

// passHours advances all clocks by an hour at a time, and calls each after every hour. Nobody writes, so only the marks
// at which the nodes compare their hashes reach the log.
func (s *sim) passHours(hours int, each func()) {
	for range hours {
		for _, skew := range s.skew {
			skew.Add(int64(time.Hour))
		}
		each()
		time.Sleep(3 * time.Second)
	}
}

// A day after a photo was deleted permanently, no log has its bytes, and a node that joins does not get them through its log.
// Restarts do not delay that. A member that is down delays it until its return.
func TestDeletedBytesLeaveTheLog_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, restarts := range []bool{false, true} {
		t.Run(fmt.Sprint("restarts=", restarts), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t)
				s.markEvery = time.Second
				s.startCluster(3)
				s.addPrivate("n1")
				s.mustWrite("n1", todo.Op{Kind: todo.Delete, List: "private", ID: 1})
				s.mustWrite("n1", todo.Op{Kind: todo.Purge, List: "private", ID: 1})
				s.addRoundRobin(3)

				// Either n3 is down all day, or n2 restarts hourly later on. After 10 hours the photo is still in the
				// log.
				if !restarts {
					s.crash("n3")
				}
				s.passHours(10, func() {})
				if len(s.filesWithPrivateText("n2")) == 0 {
					t.Fatal("the log is truncated too early, or the search finds nothing")
				}

				// The rest of the day passes.
				time.Sleep(30 * time.Second)
				s.passHours(14, func() {
					if restarts {
						s.crash("n2")
						s.mustStart("n2", nil)
					}
				})
				if !restarts {
					s.mustStart("n3", nil)
					time.Sleep(10 * time.Second)
				}

				s.mustStart("n4", func(c *Config) { c.Join = []string{"n1:80"} })
				s.awaitWrite("n4")
				s.checkAckedWrites()
				for _, id := range s.ids {
					if found := s.filesWithPrivateText(id); found != nil {
						t.Errorf("%s has the photo in %q", id, found)
					}
				}
			})
		})
	}
}

// A node that was off for days and missed a few to-dos needs no snapshot, whichever member leads at its return.
func TestNodeThatWasOffCatchesUpByTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.markEvery = time.Second
		s.startCluster(3)
		s.addRoundRobin(3)
		s.awaitEqualReplicas()
		away := s.followers()[0]
		firstMissed := s.groupOf(away).raft().LastIndex() + 1
		s.crash(away)

		// Log entries normally expire within a day, but all nodes keep those that the absent node lacks.
		s.addAtLeader(12)
		s.passHours(48, func() {})
		for _, id := range s.running() {
			if s.groupOf(id).Compacted(firstMissed) {
				t.Errorf("%s no longer has log entry %d, which %s lacks", id, firstMissed, away)
			}
		}

		s.mustStart(away, nil)
		s.checkAckedWrites()
		if sent := s.leader().group().hooks().SnapshotsSent(away); len(sent) != 0 {
			t.Errorf("got %d snapshots, want none", len(sent))
		}
		for _, id := range s.ids {
			s.await("the old entries of "+id+" to expire", func() bool { return s.groupOf(id).Compacted(firstMissed) })
		}
	})
}

// A day after a restore, neither the log nor a staged backup has the bytes of a photo that the next restore dropped.
// That also holds at a follower that restarted and so has forgotten that the restore was applied. A member that is down
// delays it until its return.
func TestRestoredBytesLeaveTheFolder_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.markEvery = time.Second
		s.startCluster(5)
		s.addRoundRobin(3)
		leader := s.resolve("leader")
		withoutPhoto := s.backup(leader)
		s.addPrivate(leader)
		withPhoto := s.backup(leader)

		// One follower misses both restores, and another restarts after them.
		away, restarted := s.allBut(leader)[0], s.allBut(leader)[1]
		s.crash(away)
		for _, b := range [][]byte{withPhoto, withoutPhoto} {
			if _, err := s.restore(leader, b); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(2 * time.Second)
		s.crash(restarted)
		s.mustStart(restarted, nil)
		time.Sleep(time.Minute)
		if found := s.filesWithPrivateText(restarted); len(found) < 2 || !slices.ContainsFunc(found, fsm.IsStagedName) {
			t.Fatalf("setup: the photo is only in %q, want it in a staged backup and another file", found)
		}

		// The staged backups stay for the absent member, and are gone a day after its return.
		s.passHours(24, func() {})
		s.wantStagedBackups(stagedKept)
		s.mustStart(away, nil)
		s.checkAckedWrites()
		s.passHours(24, func() {})
		s.wantStagedBackups(stagedDeleted)
		isSavedByRestore := func(name string) bool { return strings.HasPrefix(name, "before-restore-") } // for seven days
		for _, id := range s.ids {
			if found := slices.DeleteFunc(s.filesWithPrivateText(id), isSavedByRestore); len(found) > 0 {
				t.Errorf("%s has the photo in %q", id, found)
			}
		}
	})
}
