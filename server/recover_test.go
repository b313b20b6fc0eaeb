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
	"todod/server/nodeerr"
	"todod/server/offline"
	"todod/server/raftlog/raftlogtest"
)

// Recovery continues with the newest log among the survivors, including its uncommitted entries. Returning nodes of the old
// cluster are refused until their files are moved away.
func TestRecover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, best := crashedCluster(t)
		rest := s.allBut(best)
		inspected, err := offline.Inspect(s.dataDir(best), "")
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range rest {
			if other, err := offline.Inspect(s.dataDir(id), id); err != nil || cmp.Or(cmp.Compare(inspected.LastTerm, other.LastTerm), cmp.Compare(inspected.LastIndex, other.LastIndex)) <= 0 || len(other.Servers) != 3 {
				t.Errorf("%s: %+v, %v; the best: %+v", id, other, err, inspected)
			}
		}
		done, err := new(offline.Recovery).Do(s.dataDir(best), best, nil)
		if err != nil {
			t.Fatal(err)
		}
		if done.Group == inspected.Group || done.Group == "" || done.Aside != "before-recover-1" {
			t.Errorf("the recovery gave %+v, want a new cluster and the old files in before-recover-1", done)
		}
		for _, name := range []string{datadir.HardStateFile, datadir.LogFolder, datadir.ReplicaFile, datadir.StateFile} {
			if _, err := os.Stat(filepath.Join(s.dataDir(best), best, done.Aside, name)); err != nil {
				t.Errorf("not kept aside: %v", err)
			}
		}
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
			t.Errorf("at %d.%d, was at %d.%d", v.Epoch(), v.Rev(), inspected.Replica.Epoch, inspected.Replica.Rev)
		}
		v.Close()
		titles, err := s.titles(best, Stale)
		if err != nil || len(titles) <= 61 {
			t.Errorf("%d entries, %v: the uncommitted ones are gone", len(titles), err)
		}
		s.checkAckedWrites()
		restartOldCluster(t, s, best, inspected.Group)

		for _, id := range rest {
			if done, err := new(offline.Recovery).Do(s.dataDir(id), id, []string{best + ":80"}); err != nil || done.Aside != "before-recover-1" {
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

// restartOldCluster starts the lost nodes, a majority of the old cluster, beside the new one.
func restartOldCluster(t *testing.T, s *sim, best, old string) {
	rest := s.allBut(best)
	for _, id := range rest {
		s.mustStart(id, nil)
	}
	time.Sleep(3 * time.Second)
	for _, id := range rest {
		s.wantYields(id, best)
	}
	for range 20 {
		s.awaitWrite(best)
		time.Sleep(500 * time.Millisecond)
	}
	for _, id := range rest {
		if got := s.node(id).clusterName(); got != old {
			t.Errorf("%s is in cluster %s", id, got)
		}
		s.crash(id)
	}
	if m := s.node(best).Cluster().Members; len(m) != 1 {
		t.Errorf("members %+v", m)
	}
}

// Recovery refuses a folder that is not a survivor's, and does not change it.
func TestRecoverRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, best := crashedCluster(t)
		set := func(phase string) func(string) {
			return func(dir string) {
				f, err := datadir.OpenStopped(filepath.Dir(dir), best)
				if err != nil {
					t.Fatal(err)
				}
				if err := errors.Join(f.Change(func(st *datadir.State) { st.Phase = phase }), f.Close()); err != nil {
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
		for _, c := range []struct {
			name    string
			prepare func(dir string)
			code    int
			says    string
		}{
			{"not a member yet", set(datadir.Joining), nodeerr.ExitFolderRefused, "does not belong to a cluster (joining)"},
			{"removed", set(datadir.Removed), nodeerr.ExitFolderRefused, "does not belong to a cluster (removed)"},
			{"holds nothing", remove(datadir.HardStateFile, datadir.LogFolder, datadir.ReplicaFile), nodeerr.ExitFolderRefused, "has no data of its cluster"},
			{"no node", remove(datadir.StateFile, datadir.ReplicaFile), nodeerr.ExitFailed, "has no folder here"},
			{"a gap", func(dir string) {
				remove(datadir.ReplicaFile)(dir)
				skipEntries(t, dir)
			}, nodeerr.ExitStorage, "entries are missing"},
			{"a damaged entry that the replica lacks", func(dir string) { damageLog(t, dir) }, nodeerr.ExitUnknownEntry, "A recovery loses log entr"},
			{"a damaged replica, and a truncated log", func(dir string) {
				skipEntries(t, dir)
				if err := os.WriteFile(filepath.Join(dir, datadir.ReplicaFile), []byte(strings.Repeat("x", 1<<16)), 0o600); err != nil {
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
			var e *nodeerr.Exit
			if !errors.As(err, &e) || e.Code != c.code || !strings.Contains(e.Reason, c.says) || strings.Contains(e.Reason, data) {
				t.Errorf("%s: the recovery gave %v, want exit code %d and %q without the path", c.name, err, c.code, c.says)
			}
			if after := tree(t, dir); after != before {
				t.Errorf("%s: before\n%s\nafter\n%s", c.name, before, after)
			}
		}
		s.mustStart(best, nil)
		for _, call := range []func() error{
			func() error { _, err := offline.Inspect(s.dataDir(best), best); return err },
			func() error { _, err := new(offline.Recovery).Do(s.dataDir(best), best, nil); return err },
			func() error { _, err := new(offline.Recovery).Do(s.dataDir(best), best, []string{"n2:80"}); return err },
		} {
			if err := call(); err == nil || nodeerr.AsExit(err).Code != nodeerr.ExitFailed {
				t.Errorf("on a running node: %v", err)
			}
		}
	})
}

// skipEntries replaces the log by one that begins later.
func skipEntries(t *testing.T, dir string) {
	t.Helper()
	log := openLog(t, dir)
	last, err := log.LastIndex()
	if err := errors.Join(err, log.DeleteRange(1, last), log.StoreLog(&raft.Log{Index: last + 5, Term: 9}), log.Close()); err != nil {
		t.Fatal(err)
	}
}

func damageLog(t *testing.T, dir string) {
	t.Helper()
	replica, err := fsm.Inspect(dir)
	if err := errors.Join(err, raftlogtest.FlipEntry(dir, testseed.Rand(t, 1), func(i uint64) bool { return i > replica.Index })); err != nil {
		t.Fatal(err)
	}
}

// tree returns the files below a folder except the lock.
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
	synctest.Test(t, func(t *testing.T) {
		s, best := crashedCluster(t)
		dir := filepath.Join(s.dataDir(best), best)
		if err := os.Chown(dir, 65534, 65534); err != nil {
			t.Fatal(err)
		}
		if _, err := new(offline.Recovery).Do(s.dataDir(best), best, nil); err != nil {
			t.Fatal(err)
		}
		err := filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
			if err == nil && info.Sys().(*syscall.Stat_t).Uid != 65534 {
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

// TestRecoverChild runs in the child process.
func TestRecoverChild(t *testing.T) {
	params := strings.Split(os.Getenv(recoverEnv), "|")
	if len(params) != 4 {
		t.Skip("it is started by TestRecoverAtEveryStep_Slow")
	}
	r := &offline.Recovery{Step: func(step string) {
		if step == params[3] {
			os.Exit(137)
		}
	}}
	var targets []string
	if params[2] != "" {
		targets = []string{params[2]}
	}
	if _, err := r.Do(params[0], params[1], targets); err != nil {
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

// The process exits at each step of a recovery, and at each later step when it is repeated. Until the swap is recorded, the
// folder belongs to the old cluster. After that it cannot start before the recovery is complete. Nothing is lost.
func TestRecoverAtEveryStep_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShort(t)
	for _, target := range []string{"", "n9:80"} {
		var from *sim
		var best string
		original := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			from, best = crashedCluster(t)
			copyTree(t, original, from.dataDir(best))
		})
		fresh := func() string {
			data := t.TempDir()
			copyTree(t, data, original)
			return data
		}
		again := func(data string, step func(string)) *offline.Recovered {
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
		var steps []string
		again(fresh(), func(step string) { steps = append(steps, step) })
		if want := map[string]int{"": 13, "n9:80": 7}[target]; len(steps) != want {
			t.Errorf("%d steps, want %d: %q", len(steps), want, steps)
		}
		written := slices.Index(steps, "recover: swap recorded")
		for i, step := range steps {
			data := fresh()
			dieAt(t, data, best, target, step)
			checkStart(t, data, best, i < written, step == steps[len(steps)-1])
			if i < len(steps)-1 { // the last one leaves nothing to do
				for _, next := range steps[max(i, written)+1:] {
					twice := t.TempDir()
					copyTree(t, twice, data)
					dieAt(t, twice, best, target, next)
				}
				again(data, nil)
			}
			checkRecovered(t, from, data, best, target)
		}
	}
}

// checkStart checks whether a folder can be started after an interrupted recovery.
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

// checkRecovered starts the recovered node.
func checkRecovered(t *testing.T, from *sim, data, id, target string) {
	t.Helper()
	kept, err := filepath.Glob(filepath.Join(data, id, "before-recover-*", "*"))
	if err != nil || len(kept) != 5 {
		t.Errorf("kept aside: %q, %v", kept, err)
	}
	if left, _ := filepath.Glob(filepath.Join(data, id, "*.tmp")); len(left) > 0 {
		t.Errorf("leftover files: %q", left)
	}
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.acked, s.unknown = slices.Clone(from.acked), slices.Clone(from.unknown)
		s.next.Store(1000)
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
