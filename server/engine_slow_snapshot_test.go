package server

import (
	"bytes"
	"log/slog"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
)

// A snapshot crosses a slow link without an election, although the other follower dies meanwhile. Its progress is
// shown.
func TestSnapshotOverSlowLink_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	withSlowSim(t, func(s *slowSim) {
		s.crash(s.far)
		s.attach(s.lead, 3*mib)
		size := s.truncateLeaderLog()
		s.slowDown(s.far, megabit, 200*time.Millisecond)
		s.mustStart(s.far, nil)
		time.AfterFunc(5*time.Second, func() { s.net.kill(s.near + ":70") })
		s.wantProgress(s.awaitTransfer(s.far, size), s.far+` receives the data: \d+ of \d+ MiB`, s.far, s.lead)
		s.crash(s.near)
	})
}

// A node joins over a slow link, by a snapshot or by the log. It does not know that it is a member until it has all the
// data, but every node shows its progress meanwhile.
func TestJoinOverSlowLink_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, snapshot := range []bool{true, false} {
		withSlowSim(t, func(s *slowSim) {
			size, progress := 2*mib, `n4 is catching up: \d+ of \d+ log entries`
			s.attach(s.lead, size)
			if snapshot {
				size, progress = s.truncateLeaderLog(), `n4 receives the data: \d+ of \d+ MiB`
			}

			s.slowDown("n4", megabit, 200*time.Millisecond)
			s.mustStart("n4", func(c *Config) { c.Join = []string{s.lead + ":80"} })
			before := s.node(s.lead).Cluster().Commit
			problems := s.awaitTransfer("n4", size)
			s.wantProgress(problems, progress, s.ids...)
			if snapshot {
				s.wantProgress(problems, `this node receives the data: \d+ of \d+ MiB`, "readyz of n4")
			}

			s.awaitVoters(4)
			if grown := s.node(s.lead).Cluster().Commit - before; grown > 10 { // its row, its session and two configurations
				s.t.Errorf("the join took %d log entries, want at most 10", grown)
			}
		})
	}
}

// A follower with a damaged replica downloads a new one over a slow link. All nodes show its progress until it is done.
func TestRepairOverSlowLink_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	withSlowSim(t, func(s *slowSim) {
		s.attach(s.lead, 3*mib)
		s.awaitEqualReplicas()
		s.crashAndDamageReplica(s.far)

		size := s.replicaSize()
		s.slowDown(s.far, megabit, 200*time.Millisecond)
		s.mustStart(s.far, nil)
		problems := s.awaitTransfer(s.far, size)
		s.wantProgress(problems, s.far+` receives the data: \d+ of \d+ MiB`, s.ids...)
		s.wantProgress(problems,
			`this node replaces its damaged replica and receives the data: \d+ of \d+ MiB; ask another node`,
			"readyz of "+s.far)
		s.await("the repair to leave the status", func() bool { return len(s.node(s.lead).Diagnose().Problems) == 0 })
	})
}

// A follower downloads a replica in place of its damaged one. That takes about 100 s, longer than RemoveDeadAfter, but
// the node stays a member. A node that dies during the download is removed as usual.
func TestNodeUnderRepairIsNotDead_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for _, dies := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := &slowSim{sim: newSim(t)}
			s.set = func(c *Config) { c.RemoveDeadAfter = minRemoveDeadAfter }
			s.startCluster(3)
			s.lead, s.far = s.resolve("leader"), s.followers()[0]
			s.mustAddEntries(s.lead, 1)
			s.attach(s.lead, 3*mib)
			s.awaitEqualReplicas()

			s.crashAndDamageReplica(s.far)
			s.slowDown(s.far, megabit/4, 0)
			s.mustStart(s.far, nil)
			time.Sleep(10 * time.Second)
			if dies {
				s.crash(s.far)
			}

			time.Sleep(2 * minRemoveDeadAfter)
			members := s.leader().group().MemberIDs()
			if removed := !slices.Contains(members, s.far); removed != dies {
				t.Fatalf("%s died: %v, and the members are %v", s.far, dies, members)
			}
			s.net.heal()
			s.checkAckedWrites()
		})
	}
}

// A restore succeeds although one follower is behind a slow link. From the leader, the backup crosses that link once.
// From the slow follower it crosses twice, once for each other node.
func TestRestoreOverSlowLink_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for crossings := 1; crossings <= 2; crossings++ {
		withSlowSim(t, func(s *slowSim) {
			s.attach(s.lead, 3*mib)
			s.awaitEqualReplicas()
			backup := s.backup(s.lead)
			s.slowDown(s.far, megabit, 200*time.Millisecond)
			at := s.lead
			if crossings == 2 {
				at = s.far
			}
			if _, err := s.restore(at, backup); err != nil {
				s.t.Fatal(err)
			}
			problems := s.awaitTransfer(s.far, crossings*len(backup))
			if crossings == 1 { // the slow follower is the receiver
				s.wantProgress(problems, s.far+` receives a backup: \d+ of \d+ MiB`, s.ids...)
				s.wantProgress(problems, `this node receives a backup: \d+ of \d+ MiB`, "readyz of "+s.far)
			}
		})
	}
}

// The bandwidth of a distant link limits the download of a backup or a replica, and its round trip does not.
func TestDownloadsFillADistantLink_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	const rate, trip = 16 * megabit, 200 * time.Millisecond
	addPhotos := func(s *slowSim) {
		for i := range 6 {
			s.attach(s.lead, 5*mib+i)
		}
		s.awaitEqualReplicas()
	}

	t.Run("backup", func(t *testing.T) {
		withSlowSim(t, func(s *slowSim) {
			addPhotos(s)
			backup := s.backup(s.lead)
			s.slowDown(s.far, rate, trip)
			if _, err := s.restore(s.lead, backup); err != nil {
				s.t.Fatal(err)
			}
			s.awaitTransfer(s.far, len(backup))
		})
	})
	t.Run("replica", func(t *testing.T) {
		withSlowSim(t, func(s *slowSim) {
			addPhotos(s)
			s.crashAndDamageReplica(s.far)
			size := s.replicaSize()
			s.slowDown(s.far, rate, trip)
			s.mustStart(s.far, nil)
			s.awaitTransfer(s.far, size)
		})
	})
}

// crashAndDamageReplica leaves a node stopped, with a replica that it must download again.
func (s *slowSim) crashAndDamageReplica(id string) {
	s.t.Helper()
	s.crash(id)
	if err := os.WriteFile(s.replicaPath(id), bytes.Repeat([]byte("damaged"), 10_000), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// lineCounter counts the lines of a log that contain a text.
type lineCounter struct {
	text  string
	lines atomic.Int64
}

func (c *lineCounter) Write(line []byte) (int, error) {
	c.lines.Add(int64(bytes.Count(line, []byte(c.text))))
	return len(line), nil
}

// The leader opens no snapshot for a node that is down, because opening one reads the whole replica. The node gets one
// as soon as it returns.
func TestNoSnapshotForNodeThatIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, opened := &slowSim{sim: newSim(t)}, &lineCounter{text: "opening snapshot"}
		s.log = slog.New(slog.NewTextHandler(opened, &slog.HandlerOptions{Level: slog.LevelDebug}))
		s.keepShortLogs()
		s.startCluster(3)
		s.lead, s.far = s.resolve("leader"), s.followers()[0]
		s.crash(s.far)
		time.Sleep(time.Second)
		s.truncateLeaderLog()
		time.Sleep(40 * time.Second)
		if n := opened.lines.Load(); n != 0 {
			s.t.Errorf("%d snapshots were opened for a node that is down", n)
		}

		s.mustStart(s.far, nil)
		began := time.Now()
		s.checkAckedWrites()
		if n, took := opened.lines.Load(), time.Since(began); n != 1 || took > time.Second {
			s.t.Errorf("its return took %d snapshots and %v, want 1 snapshot within 1s", n, took)
		}
	})
}

// After a snapshot, Raft starts to pipeline entries while a distant follower still lacks the writes of several seconds.
// They must stay in the leader's log, or the follower would need a second snapshot.
func TestDistantFollowerNeedsOneSnapshot_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	synctest.Test(t, func(t *testing.T) {
		s := &slowSim{sim: newSim(t)}
		s.set = func(c *Config) { c.SnapshotEntries, c.TrailingLogs = 32, 128 }
		s.startCluster(3)
		s.lead, s.far = s.resolve("leader"), s.followers()[0]
		s.mustAddEntries(s.lead, 1)
		time.Sleep(time.Second) // the log is held for a minute for a node that dies before it has caught up

		// The follower misses so much that it needs a snapshot.
		s.crash(s.far)
		s.attach(s.lead, mib)
		s.addAtLeader(200)
		s.await("the log to be truncated", func() bool { return first(s.leader().group().logs().FirstIndex()) > 50 })

		// It returns behind a slow link, under steady writes.
		s.slowDown(s.far, 4*megabit, 200*time.Millisecond)
		s.mustStart(s.far, nil)
		for end := time.Now().Add(20 * time.Second); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
			s.mustAddEntries(s.lead, 1)
		}
		if count := len(s.leader().group().hooks().SnapshotsSent(s.far)); count != 1 {
			t.Errorf("it got %d snapshots, want 1", count)
		}
		s.net.heal()
		s.checkAckedWrites()
	})
}
