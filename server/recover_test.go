package server

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/fsm"
	"todod/server/datadir"
	"todod/server/datadir/offline"
	"todod/server/nodeerr"
	"todod/server/raft/raftlog/raftlogtest"
)

// Recovery continues with the newest log among the survivors, including its uncommitted entries. Returning nodes of the old
// cluster are refused until their files are moved away.
func TestRecover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, best := crashedCluster(t)
		rest := s.allBut(best)

		// Inspect shows which node has the newest log.
		inspected, err := offline.Inspect(s.dataDir(best), "")
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range rest {
			other, err := offline.Inspect(s.dataDir(id), id)
			if err != nil {
				t.Fatal(err)
			}
			order := cmp.Or(cmp.Compare(inspected.LastTerm, other.LastTerm), cmp.Compare(inspected.LastIndex, other.LastIndex))
			if order <= 0 || len(other.Servers) != 3 {
				t.Errorf("%s has %+v, want three servers and an older log than %+v", id, other, inspected)
			}
		}

		// The recovery makes that node a new cluster, and keeps the old files.
		done, err := new(offline.Recovery).Do(s.dataDir(best), best, nil)
		if err != nil {
			t.Fatal(err)
		}
		if done.ClusterID == inspected.ClusterID || done.ClusterID == "" || done.Aside != "before-recover-1" {
			t.Errorf("the recovery gave %+v, want a new cluster and the old files in before-recover-1", done)
		}
		for _, name := range []string{datadir.HardStateFile, datadir.LogFolder, datadir.ReplicaFile, datadir.StateFile} {
			if _, err := os.Stat(filepath.Join(s.dataDir(best), best, done.Aside, name)); err != nil {
				t.Errorf("not kept aside: %v", err)
			}
		}

		// The node starts in a new epoch, with its uncommitted entries applied.
		n, err := s.start(best, nil)
		if err != nil {
			t.Fatal(err)
		}
		s.awaitWrite(best)
		v, err := n.Read(t.Context(), ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if v.Epoch() == inspected.Replica.Epoch || v.Rev() <= inspected.Replica.Rev {
			t.Errorf("got epoch %d and rev %d, want another epoch than %d and a rev after %d",
				v.Epoch(), v.Rev(), inspected.Replica.Epoch, inspected.Replica.Rev)
		}
		v.Close()
		const acknowledged = 61 // 60 before the crash, and one since
		titles, err := s.titles(best, Stale)
		if err != nil || len(titles) <= acknowledged {
			t.Errorf("%d entries, %v: the uncommitted ones are gone", len(titles), err)
		}
		s.checkAckedWrites()
		restartOldCluster(t, s, best, inspected.ClusterID)

		// The other nodes set their files aside, and join the new cluster.
		for _, id := range rest {
			done, err := new(offline.Recovery).Do(s.dataDir(id), id, []string{best + ":80"})
			if err != nil || done.Aside != "before-recover-1" {
				t.Fatalf("the recovery to join gave %+v, %v, want the old files in before-recover-1", done, err)
			}
			s.mustStart(id, nil)
		}
		s.awaitVoters(3)
		for _, id := range s.ids {
			s.awaitWrite(id)
		}
		s.checkAckedWrites()
	})
}

// restartOldCluster starts the two nodes that were given up for lost, beside the node that was recovered as a new
// cluster. They are a majority of the old cluster, but must yield to the new one: they refuse writes, and do not
// disturb it. In the end it stops them again.
func restartOldCluster(t *testing.T, s *sim, recovered, oldCluster string) {
	lost := s.allBut(recovered)
	for _, id := range lost {
		s.mustStart(id, nil)
	}
	time.Sleep(3 * time.Second) // until they have learned of the recovery
	for _, id := range lost {
		s.wantYields(id, recovered)
	}

	// After ten seconds of writes, the two clusters are still separate.
	for range 20 {
		s.awaitWrite(recovered)
		time.Sleep(500 * time.Millisecond)
	}
	for _, id := range lost {
		if got := s.node(id).ClusterID(); got != oldCluster {
			t.Errorf("%s is in cluster %s, want %s", id, got, oldCluster)
		}
		s.crash(id)
	}
	if m := s.node(recovered).Cluster().Members; len(m) != 1 {
		t.Errorf("the new cluster has the members %+v, want one", m)
	}
}

// Recovery refuses a folder that is not a survivor's, and does not change it.
func TestRecoverRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, best := crashedCluster(t)
		setPhase := func(phase string) func(string) {
			return func(dir string) {
				f, err := datadir.OpenStopped(filepath.Dir(dir), best)
				if err != nil {
					t.Fatal(err)
				}
				err = f.Change(func(st *datadir.State) { st.Phase = phase })
				if err := errors.Join(err, f.Close()); err != nil {
					t.Fatal(err)
				}
			}
		}
		remove := func(names ...string) func(string) {
			return func(dir string) {
				for _, name := range names {
					if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
						t.Fatal(err)
					}
				}
			}
		}

		// Each case spoils its own copy of a good folder.
		for _, c := range []struct {
			name    string
			prepare func(dir string)
			code    int
			says    string
		}{
			{"not a member yet", setPhase(datadir.Joining),
				nodeerr.ExitFolderRefused, "does not belong to a cluster (joining)"},
			{"removed", setPhase(datadir.Removed),
				nodeerr.ExitFolderRefused, "does not belong to a cluster (removed)"},
			{"holds nothing", remove(datadir.HardStateFile, datadir.LogFolder, datadir.ReplicaFile),
				nodeerr.ExitFolderRefused, "has no data of its cluster"},
			{"no node", remove(datadir.StateFile, datadir.ReplicaFile), nodeerr.ExitFailed, "has no folder here"},
			{"a gap", func(dir string) {
				remove(datadir.ReplicaFile)(dir)
				skipEntries(t, dir)
			}, nodeerr.ExitStorage, "entries are missing"},
			{"a damaged entry that the replica lacks", func(dir string) { damageLog(t, dir) },
				nodeerr.ExitUnknownEntry, "A recovery loses log entr"},
			{"a damaged replica, and a truncated log", func(dir string) {
				skipEntries(t, dir)
				garbage := []byte(strings.Repeat("x", 1<<16))
				if err := os.WriteFile(filepath.Join(dir, datadir.ReplicaFile), garbage, 0o600); err != nil {
					t.Fatal(err)
				}
			}, nodeerr.ExitStorage, "the replica is damaged"},
		} {
			data := t.TempDir()
			dir := filepath.Join(data, best)
			copyTree(t, dir, filepath.Join(s.dataDir(best), best))
			c.prepare(dir)
			before := tree(t, dir)
			_, err := new(offline.Recovery).Do(data, best, nil)
			e, isExit := errors.AsType[*nodeerr.Exit](err)
			if !isExit || e.Code != c.code ||
				!strings.Contains(e.Reason, c.says) || strings.Contains(e.Reason, data) {
				t.Errorf("%s: the recovery gave %v, want exit code %d and %q without the path", c.name, err, c.code, c.says)
			}
			if after := tree(t, dir); after != before {
				t.Errorf("%s: before\n%s\nafter\n%s", c.name, before, after)
			}
		}

		// The folder of a running node can be neither inspected nor recovered.
		s.mustStart(best, nil)
		for _, call := range []func() error{
			func() error { _, err := offline.Inspect(s.dataDir(best), best); return err },
			func() error { _, err := new(offline.Recovery).Do(s.dataDir(best), best, nil); return err },
			func() error { _, err := new(offline.Recovery).Do(s.dataDir(best), best, []string{"n2:80"}); return err },
		} {
			if err := call(); err == nil || nodeerr.AsExit(err).Code != nodeerr.ExitFailed {
				t.Errorf("on a running node: got %v, want ExitFailed", err)
			}
		}
	})
}

// skipEntries replaces the log by one that begins later.
func skipEntries(t *testing.T, dir string) {
	t.Helper()
	log := openLog(t, dir)
	last, err := log.LastIndex()
	afterGap := &raft.Log{Index: last + 5, Term: 9}
	if err := errors.Join(err, log.DeleteRange(1, last), log.StoreLog(afterGap), log.Close()); err != nil {
		t.Fatal(err)
	}
}

// damageLog flips a bit in a log entry that the replica has not applied.
func damageLog(t *testing.T, dir string) {
	t.Helper()
	replica, err := fsm.Inspect(dir)
	unapplied := func(index uint64) bool { return index > replica.Index }
	if err := errors.Join(err, raftlogtest.FlipEntry(dir, testseed.Rand(t, 1), unapplied)); err != nil {
		t.Fatal(err)
	}
}

// tree lists the names and sizes of the files below a folder, except the lock.
func tree(t *testing.T, dir string) string {
	t.Helper()
	var all strings.Builder
	err := filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
		if err == nil && !info.IsDir() && info.Name() != datadir.LockFile {
			fmt.Fprintln(&all, strings.TrimPrefix(path, dir), info.Size())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}

// After a recovery by root the files still belong to the service's user.
func TestRecoverKeepsTheOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		need.Skip(t, need.Root())
	}
	const serviceUser = 65534 // nobody
	synctest.Test(t, func(t *testing.T) {
		s, best := crashedCluster(t)
		dir := filepath.Join(s.dataDir(best), best)
		if err := os.Chown(dir, serviceUser, serviceUser); err != nil {
			t.Fatal(err)
		}
		if _, err := new(offline.Recovery).Do(s.dataDir(best), best, nil); err != nil {
			t.Fatal(err)
		}
		err := filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
			if err == nil && info.Sys().(*syscall.Stat_t).Uid != serviceUser {
				t.Errorf("%s is root's", info.Name())
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	})
}

// recoverEnv tells a child process what to recover, and at which step to exit.
const recoverEnv = "TODOD_TEST_RECOVER"

// TestRecoverChild is the child process of dieAt. It recovers a folder, and exits at the given step as if it were killed.
func TestRecoverChild(t *testing.T) {
	params := strings.Split(os.Getenv(recoverEnv), "|")
	if len(params) != 4 {
		t.Skip("it is started by TestRecoverAtEveryStep_Slow")
	}
	data, id, joinTarget, fatalStep := params[0], params[1], params[2], params[3]

	r := &offline.Recovery{Step: func(step string) {
		if step == fatalStep {
			os.Exit(137)
		}
	}}
	var targets []string
	if joinTarget != "" {
		targets = []string{joinTarget}
	}
	if _, err := r.Do(data, id, targets); err != nil {
		t.Fatal(err)
	}
}

// dieAt runs a recovery in a process that exits at a step.
func dieAt(t *testing.T, data, id, target, step string) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(self, "-test.run", "^TestRecoverChild$")
	cmd.Env = append(os.Environ(), recoverEnv+"="+strings.Join([]string{data, id, target, step}, "|"))
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil || cmd.ProcessState.ExitCode() != 137 {
		t.Fatalf("at %q it ended with %v\n%s", step, err, out)
	}
}

// The process exits at each step of a recovery, and at each later step when it is repeated. Until the swap of old and new
// files is recorded, the folder belongs to the old cluster. After that it cannot start before the recovery is complete.
// Nothing is lost.
func TestRecoverAtEveryStep_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShort(t)
	for _, target := range []string{"", "n9:80"} { // recover as a new cluster, or in order to join n9
		var crashed *sim
		var best string
		original := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			crashed, best = crashedCluster(t)
			copyTree(t, original, crashed.dataDir(best))
		})
		freshCopy := func() string {
			data := t.TempDir()
			copyTree(t, data, original)
			return data
		}
		recoverFully := func(data string, step func(string)) *offline.Recovered {
			t.Helper()
			var targets []string
			if target != "" {
				targets = []string{target}
			}
			done, err := (&offline.Recovery{Step: step}).Do(data, best, targets)
			if err != nil {
				t.Fatal(err)
			}
			return done
		}

		// An undisturbed recovery lists the steps.
		var steps []string
		recoverFully(freshCopy(), func(step string) { steps = append(steps, step) })
		if want := map[string]int{"": 13, "n9:80": 7}[target]; len(steps) != want {
			t.Errorf("%d steps, want %d: %q", len(steps), want, steps)
		}

		swapStep := slices.Index(steps, "recover: swap recorded")
		for i, step := range steps {
			data := freshCopy()
			dieAt(t, data, best, target, step)
			untouched := i < swapStep
			complete := i == len(steps)-1
			checkStart(t, data, best, untouched, complete)
			if !complete {
				// A second attempt dies at each step that remains after the swap was recorded, each time in a copy.
				for _, next := range steps[max(i, swapStep)+1:] {
					twice := t.TempDir()
					copyTree(t, twice, data)
					dieAt(t, twice, best, target, next)
				}
				recoverFully(data, nil)
			}
			checkRecovered(t, crashed, data, best, target)
		}
	}
}

// checkStart checks that a folder opens after an interrupted recovery exactly if it is untouched or the recovery is done.
func checkStart(t *testing.T, data, id string, untouched, done bool) {
	t.Helper()
	f, err := datadir.Open(data, id)
	if err == nil {
		err = f.Close()
	} else if nodeerr.AsExit(err).Code != nodeerr.ExitFolderRefused || !strings.Contains(err.Error(), "todod recover") {
		t.Fatalf("the error is %v, want ExitFolderRefused with the advice to run todod recover", err)
	}
	if (err == nil) != (untouched || done) {
		t.Errorf("started: %v; untouched %v, done %v", err, untouched, done)
	}
}

// checkRecovered checks the folder data of the node id after a complete recovery. It must hold the old files aside, and
// no temporary files. The node is then started in a new simulator. If target is "", it was recovered as a new cluster,
// and must have the acknowledged writes of the crashed cluster. Otherwise it was recovered to join n9, and must take
// writes there.
func checkRecovered(t *testing.T, crashed *sim, data, id, target string) {
	t.Helper()
	kept, err := filepath.Glob(filepath.Join(data, id, "before-recover-*", "*"))
	if err != nil || len(kept) != 5 { // the hard state, the log, the replica, the node's state and its key
		t.Errorf("kept aside: %q, %v, want 5 files", kept, err)
	}
	if left, _ := filepath.Glob(filepath.Join(data, id, "*.tmp")); len(left) > 0 {
		t.Errorf("leftover files: %q", left)
	}

	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.acked, s.unknown = slices.Clone(crashed.acked), slices.Clone(crashed.unknown)
		s.next.Store(1000) // so that new titles differ from those of the crashed cluster
		copyTree(t, s.dataDir(id), data)
		if target != "" { // it joins a cluster that does not have its data
			s.acked = nil
			s.mustStart("n9", nil)
			s.awaitWrite("n9")
		}
		n, err := s.start(id, nil)
		if err != nil {
			t.Fatal(err)
		}
		s.await("the node to be ready", func() bool { return n.Ready() == nil })
		s.awaitWrite(id)
		s.checkAckedWrites()
	})
}
