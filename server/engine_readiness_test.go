package server

import (
	"context"
	"encoding/json"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"todod/fsm"
	"todod/server/internal/report"
)

// narrowLink loses the packets to n3 that are larger than mtu, as a tunnel with a wrong MTU does. TCP then delivers nothing more
// on that connection.
type narrowLink struct {
	mtu atomic.Int64 // 0 for no limit
}

type narrowConn struct {
	net.Conn
	link    *narrowLink
	blocked atomic.Bool
}

// configure routes a node's connections to n3 through the link.
func (l *narrowLink) configure(c *Config) {
	dial := c.Dial
	c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := dial(ctx, addr)
		if err != nil || addr != "n3:70" {
			return conn, err
		}
		return &narrowConn{Conn: conn, link: l}, nil
	}
}

func (c *narrowConn) Write(b []byte) (int, error) {
	if mtu := c.link.mtu.Load(); mtu > 0 && int64(len(b)) > mtu {
		c.blocked.Store(true)
	}
	if c.blocked.Load() {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

// wantNotReadyAt checks that the node at finds exactly these nodes not ready, and no other problem.
func (s *sim) wantNotReadyAt(at string, nodes ...string) {
	s.t.Helper()
	got := s.node(at).Diagnose().Problems
	if len(got) != len(nodes) {
		s.t.Fatalf("%s finds %+v, want problems of %v", at, got, nodes)
	}
	for i, p := range got {
		if p.Kind != "node_not_ready" || p.Node != nodes[i] || !p.Unfit {
			s.t.Errorf("%s finds %+v, want that %s is not ready", at, p, nodes[i])
		}
	}
}

// A follower answers every ping and is only one entry behind, but that entry never arrives. The other nodes report it
// as not ready, and an alert is sent.
func TestMemberWithoutProgressIsAProblem(t *testing.T) {
	var link narrowLink
	withAlerts(t, 3, link.configure, func(s *alertSim) {
		s.wantAlertsWithin(20 * time.Second) // an idle member makes no progress either
		s.wantNotReadyAt("n1")

		// The link to n3 now loses large packets, such as this write of 5,000 bytes.
		link.mtu.Store(2000)
		long := addCommand("bob", strings.Repeat("x", 500))
		long.Ops = slices.Repeat(long.Ops, 10)
		if _, err := s.node("n1").Write(s.t.Context(), long, WriteOptions{}); err != nil {
			s.t.Fatal(err)
		}
		time.Sleep(applyStall + notReadyAfter + 2*time.Second)
		if s.node("n3").Ready() == nil || !*s.node("n1").Cluster().Members[2].Alive {
			s.t.Fatalf("want n3 alive and not ready: %s", s.describe())
		}
		s.wantNotReadyAt("n1", "n3")
		s.wantNotReadyAt("n2", "n3")
		s.wantAlertsWithin(10*time.Second, "node n3 is not ready")

		// The link is repaired.
		link.mtu.Store(0)
		s.await("n3 to be ready", func() bool { return s.node("n3").Ready() == nil })
		s.wantAlertsWithin(12*time.Second, "node n3 is ready again")
		s.wantNotReadyAt("n1")
	})
}

// A restarted node is not ready while it lacks more than maxLag entries. One heartbeat already gives it a leader, and
// its own commit index says nothing about the entries that it lacks.
func TestNodeFarBehindIsNeverReady(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		id := s.followers()[0]
		s.crash(id)
		s.mustAddEntries(s.leader().id, 3*maxLag)
		goal := s.leader().Cluster().Applied

		// The latency makes the node catch up slowly enough to be watched.
		s.net.setLatency(func() time.Duration { return 20 * time.Millisecond })
		s.mustStart(id, nil)
		seenBehindWithLeader := false
		s.await(id+" to be ready", func() bool {
			ready := s.node(id).Ready() == nil
			c := s.node(id).Cluster()
			if ready && c.Applied+maxLag < goal {
				t.Fatalf("ready with %d of %d entries", c.Applied, goal)
			}
			if !ready && c.Leader != "" {
				seenBehindWithLeader = true
			}
			return ready
		})
		if !seenBehindWithLeader {
			t.Error("the node was never seen with a leader and far behind")
		}
	})
}

// An election or a restart is no problem of a member, at any moment.
func TestFailoverIsNoProblem(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		old, rest := s.leader().id, s.followers()
		s.crash(old)
		s.crash(rest[0])
		time.Sleep(10 * time.Second)
		s.mustStart(old, nil)
		s.mustStart(rest[0], nil)
		for range 100 {
			time.Sleep(100 * time.Millisecond)
			s.wantNotReadyAt(rest[1])
		}
	})
}

// The ping reply of an older release lacks the newer fields. No health check may take their absence for a problem.
func TestOlderMemberReportsNoProblem(t *testing.T) {
	var older report.Notes
	const reply = `{"now":1,"term":2,"applied":7,"leader":"n1","reads":2,"disk":{"state":"ok"}}`
	if err := json.Unmarshal([]byte(reply), &older); err != nil {
		t.Fatal(err)
	}
	withCluster(t, 3, func(t *testing.T, s *sim) {
		g := s.leader().group()
		members := g.Members()
		members[2].Report = older.Report
		for _, c := range g.checks() {
			if found := c.Find(members); len(found) > 0 {
				t.Errorf("%s finds %+v, want nothing", c.Kind, found)
			}
		}
	})
}

// The diagnosis says how many targets receive alerts, and how many of them fail. The cluster begins with one target,
// "t".
func TestDiagnosisCountsAlertTargets(t *testing.T) {
	withAlerts(t, 3, func(*Config) {}, func(s *alertSim) {
		want := func(targets, failing int) {
			s.t.Helper()
			if d := s.node("n2").Diagnose(); d.AlertTargets != targets || d.FailingTargets != failing {
				s.t.Errorf("%+v, want %d targets, of which %d fail", d, targets, failing)
			}
		}
		want(1, 0)

		// The alert about n3 cannot be delivered.
		s.offline.Store(true)
		s.crash("n3")
		s.wantAlertsWithin(12 * time.Second)
		want(1, 1)

		// Alerts are turned off for the target.
		if err := adminError(s.node("n1").ChangeAccounts(s.t.Context(), fsm.ChooseAlerts{Target: "t"}, fsm.Root)); err != nil {
			s.t.Fatal(err)
		}
		s.wantAlertsWithin(time.Second)
		want(0, 0)
	})
}
