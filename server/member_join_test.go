package server

import (
	"context"
	"net"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"todod/server/datadir"
	"todod/server/nodeerr"
	"todod/server/raft/raftlog"

	"github.com/hashicorp/raft"
)

// A node crashed while it created its cluster, after Raft had stored its first term but no configuration. It creates the
// cluster after the restart.
func TestInterruptedBootstrapResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)

		// Build the folder that the crash leaves, for a cluster with the ID G.
		f, err := datadir.Open(filepath.Join(s.dir, "n1"), "n1")
		if err != nil {
			t.Fatal(err)
		}
		if err := f.Change(func(st *datadir.State) { st.Phase, st.ClusterID = datadir.Founding, "G" }); err != nil {
			t.Fatal(err)
		}
		logs, err := raftlog.Open(f.Dir, raftlog.Options{NoSync: true})
		if err != nil {
			t.Fatal(err)
		}
		if err := logs.SetUint64([]byte("CurrentTerm"), 1); err != nil { // the first step of BootstrapCluster
			t.Fatal(err)
		}
		if has, err := raft.HasExistingState(logs, logs, raft.NewInmemSnapshotStore()); err != nil || !has {
			t.Fatal("setup: Raft does not count a stored term as existing state", err)
		}
		if err := logs.Close(); err != nil {
			t.Fatal(err)
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}

		// The node finishes that cluster, and takes writes at once.
		s.mustStart("n1", nil)
		if took := s.awaitWrite("n1"); took > time.Second {
			t.Errorf("a write took %s, want at most 1 s", took)
		}
		if got := s.node("n1").ClusterID(); got != "G" {
			t.Errorf("got cluster %s, want G", got)
		}
		s.checkAckedWrites()
	})
}

// While a cluster of one looks for the cluster to join, another node joins it. They stay together: the first does not leave
// the other behind.
func TestJoinIsRefusedAfterGainingMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.startCluster(1)

		// n2 begins to join n1, and its first dial is held up.
		dialing, resume := make(chan struct{}), make(chan struct{})
		s.mustStart("n2", func(c *Config) {
			dial := c.Dial
			holdFirstDial := sync.OnceFunc(func() {
				close(dialing)
				<-resume
			})
			c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
				if addr == "n1:70" {
					holdFirstDial()
				}
				return dial(ctx, addr)
			}
		})
		s.await("a cluster of one", func() bool { return s.node("n2").Ready() == nil })
		joined := make(chan error)
		go func() { joined <- s.node("n2").JoinGroup(context.Background(), "n1:80") }()
		<-dialing

		// Meanwhile n3 joins n2.
		s.mustStart("n3", func(c *Config) { c.Join = []string{"n2:80"} })
		s.await("n3 is in", func() bool { return s.node("n3").ClusterID() != "" })
		close(resume)
		if err := <-joined; kindOf(err) != nodeerr.Conflict {
			t.Errorf("JoinGroup after gaining a member: got %v, want Conflict", err)
		}
		if took := s.awaitWrite("n3"); took > 5*time.Second {
			t.Errorf("a write at n3 took %s, want at most 5 s", took)
		}
		if a, b := s.node("n2").ClusterID(), s.node("n3").ClusterID(); a != b {
			t.Errorf("n2 is in cluster %s, n3 in %s, want the same", a, b)
		}
	})
}
