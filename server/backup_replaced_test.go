package server

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
	"todod/server/nodeerr"
)

// replacedFiles returns the backups that a node has saved before restores.
func (s *sim) replacedFiles(id string) []string {
	files, err := filepath.Glob(filepath.Join(s.dataDir(id), id, "before-restore-*.backup"))
	s.wantNoError(err)
	return files
}

func TestRestoreCanBeUndone(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		s.mustAddEntries("n1", 1)
		old := s.backup("n1")
		s.mustAddEntries("n1", 2)
		want, err := s.titles("n1", Linearizable)
		s.wantNoError(err)

		follower := s.followers()[0]
		res, err := s.restore(follower, old)
		s.wantNoError(err)
		files := s.replacedFiles(follower)
		if len(files) != 1 || *res.Replaced != (Replaced{Node: follower, Path: files[0]}) {
			t.Fatalf("%s has the files %q, and the answer names %+v, want one file in both", follower, files, res.Replaced)
		}

		saved, err := os.ReadFile(files[0])
		s.wantNoError(err)
		_, err = s.restore(follower, saved)
		s.wantNoError(err)
		if got, _ := s.titles("n1", Linearizable); !slices.Equal(got, want) {
			t.Errorf("the saved file brings back %q, want %q", got, want)
		}
	})
}

func TestRestoreOfAnEmptyClusterSavesNothing(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, s *sim) {
		res, err := s.restore("n1", s.backup("n1"))
		if err != nil || res.Replaced != nil || len(s.replacedFiles("n1")) != 0 {
			t.Errorf("got %+v, %v and the files %q, want nothing saved", res.Replaced, err, s.replacedFiles("n1"))
		}
	})
}

// The disk has room for the restore of a small backup, but not for a backup of the 2 MB that the cluster has now.
func TestRestoreGoesOnWithoutRoomToSave(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, s *sim) {
		small := s.backup("n1")
		for range 150 {
			op := addCommand("large", "notes").Ops[0]
			op.Fields.More = &todo.More{Notes: strings.Repeat("n", 14_000)}
			s.mustWrite("n1", op)
		}
		_, reserve, err := s.groupOf("n1").DiskRoom()
		s.wantNoError(err)
		s.fillDisks(reserve + 1<<20)

		res, err := s.restore("n1", small)
		s.wantNoError(err)
		if res.Replaced == nil || kindOf(res.Replaced.Err) != nodeerr.DiskFull || len(s.replacedFiles("n1")) != 0 {
			t.Errorf("got %+v and the files %q, want a word about the disk, and no file", res.Replaced, s.replacedFiles("n1"))
		}
		if _, exists := s.listAtLeader("large"); exists {
			t.Error("the backup was not restored")
		}
	})
}

func TestReplacedDataIsDeletedAfterSevenDaysOfRunning(t *testing.T) {
	withCluster(t, 1, func(t *testing.T, s *sim) {
		s.mustAddEntries("n1", 1)
		_, err := s.restore("n1", s.backup("n1"))
		s.wantNoError(err)

		// The time of an entry counts as running time, unless the log has it as a jump.
		clock := s.groupOf("n1").now()
		wantFilesAfter := func(d time.Duration, isJump bool, want int) {
			t.Helper()
			clock += d.Milliseconds()
			entry := machine.EncodeLogEntry(machine.EntryHeader{Time: clock}, []*machine.Command{new(fsm.NewCommand(machine.TypeMark, nil))})
			if isJump {
				entry = machine.EncodeLogEntry(machine.EntryHeader{}, []*machine.Command{new(fsm.SetTime{Why: fsm.TimeConfirmed, To: clock}.Command(""))})
			}
			s.wantNoError(s.groupOf("n1").hooks().Raft.Apply(entry, time.Second).Error())
			s.crash("n1")
			s.skew["n1"].Store(int64(time.Until(time.UnixMilli(clock))))
			s.mustStart("n1", nil)
			s.resolve("leader")
			s.groupOf("n1").removeExpiredReplaced()
			if got := len(s.replacedFiles("n1")); got != want {
				t.Errorf("%s later, there are %d files, want %d", d, got, want)
			}
		}
		wantFilesAfter(365*24*time.Hour, true, 1)
		wantFilesAfter(167*time.Hour, false, 1)
		wantFilesAfter(time.Hour+time.Minute, false, 0)
	})
}
