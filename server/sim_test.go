package server

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// sim is a cluster of real nodes in one process with a network in memory, for tests in virtual time.
type sim struct {
	t          *testing.T
	net        *simNet
	dir        string
	log        *slog.Logger
	mu         sync.Mutex
	ids        []string
	live       map[string]*Node
	host       map[string]string        // node -> host, if it differs from the node's name
	set        func(*Config)            // applied to all nodes, in addition to the argument of start
	skew       map[string]*atomic.Int64 // of each node's clock, ns
	disks      map[string]*fakeDisk
	markEvery  time.Duration // Config.MarkInterval
	scrubEvery time.Duration // Config.ScrubInterval

	acked   []string // titles of acknowledged adds
	unknown []string // titles of adds whose outcome is not known
	next    atomic.Int64
}

// newSim returns a simulated cluster without nodes, which is closed when the test ends. SIM_LOG=1 shows the logs of its
// nodes.
func newSim(t *testing.T) *sim {
	level := slog.LevelError + 4 // above all levels, so nothing is logged
	if os.Getenv("SIM_LOG") != "" {
		level = slog.LevelDebug
	}
	s := &sim{
		t:     t,
		net:   newSimNet(),
		dir:   t.TempDir(),
		live:  map[string]*Node{},
		host:  map[string]string{},
		skew:  map[string]*atomic.Int64{},
		disks: map[string]*fakeDisk{},
		log:   slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level})),
	}
	t.Cleanup(s.close)
	return s
}

// raftAddrOf returns the address at which a simulated host listens for its peers. Its clients use port 80.
func raftAddrOf(host string) string { return host + ":70" }

// close ends the faults of the network and the delays, and closes the running nodes.
func (s *sim) close() {
	s.net.heal()
	s.endDelays()
	for _, id := range s.running() {
		if err := s.node(id).Close(); err != nil {
			s.t.Errorf("close %s: %v", id, err)
		}
	}
}

// running returns the nodes that are up, in the order of their first start.
func (s *sim) running() (ids []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range s.ids {
		if s.live[id] != nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// node returns a running node, or nil if the node is down.
func (s *sim) node(id string) *Node {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.live[id]
}

// groupOf returns the group of a node, or nil if the node is down.
func (s *sim) groupOf(id string) *group {
	if n := s.node(id); n != nil {
		return n.group()
	}
	return nil
}

// hostOf returns the host whose addresses a node has.
func (s *sim) hostOf(id string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.host[id], id)
}

// moveToHosts gives stopped nodes the addresses of other hosts. Their old addresses stop answering.
func (s *sim) moveToHosts(hosts map[string]string) {
	for id := range hosts {
		s.net.reroute(raftAddrOf(s.hostOf(id)), "")
	}
	s.mu.Lock()
	maps.Copy(s.host, hosts)
	s.mu.Unlock()
	for id, host := range hosts {
		s.net.reroute(raftAddrOf(host), raftAddrOf(id))
	}
}

// start starts or restarts a node on the simulated network, with a fake disk and a clock that tests can shift. Two
// optional functions change its Config: first s.set, which applies to all nodes, and then set.
func (s *sim) start(id string, set func(*Config)) (*Node, error) {
	s.mu.Lock()
	if s.skew[id] == nil { // the first start; the clock's offset and the disk outlast restarts
		s.skew[id], s.disks[id] = new(atomic.Int64), newFakeDisk()
		s.ids = append(s.ids, id)
	}
	skew, disk := s.skew[id], s.disks[id]
	s.mu.Unlock()

	host := s.hostOf(id) // a node that has moved advertises its new host, which the network routes to its listener
	cfg := Config{
		ID: id, Data: filepath.Join(s.dir, id), AdvertiseHTTP: host + ":80", AdvertiseRaft: raftAddrOf(host),
		Insecure: true, Logger: s.log, NoSync: true, Version: "test", MarkInterval: s.markEvery, ScrubInterval: s.scrubEvery,
		disk:     disk,
		delay:    disk.awaitSyncs,
		Listener: s.net.listen(raftAddrOf(id)),
		Lookup:   s.net.lookup,
		Dial:     s.dialFrom(raftAddrOf(id)),
		Now:      func() time.Time { return time.Now().Add(time.Duration(skew.Load())) },
	}
	for _, set := range []func(*Config){s.set, set} {
		if set != nil {
			set(&cfg)
		}
	}

	n, err := Open(cfg)
	if err != nil {
		s.net.kill(raftAddrOf(id)) // closes the listener
		return nil, err
	}
	s.mu.Lock()
	s.live[id] = n
	s.mu.Unlock()
	return n, nil
}

// mustStart starts or restarts a node, and fails the test if it cannot.
func (s *sim) mustStart(id string, set func(*Config)) {
	s.t.Helper()
	if _, err := s.start(id, set); err != nil {
		s.t.Fatalf("start %s: %v", id, err)
	}
}

// dialFrom returns the Config.Dial of the node with the given address.
func (s *sim) dialFrom(from string) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, addr string) (net.Conn, error) { return s.net.dial(ctx, from, addr) }
}

// simTrailing is how many log entries a snapshot leaves after keepShortLogs.
const simTrailing = 128

// keepShortLogs makes snapshots leave few log entries, so that nodes fall behind sooner than with the usual 1,024.
func (s *sim) keepShortLogs() {
	set := s.set
	s.set = func(c *Config) {
		c.TrailingLogs = simTrailing
		if set != nil {
			set(c)
		}
	}
}

// startCluster starts a cluster and waits until all nodes vote.
func (s *sim) startCluster(size int) {
	s.t.Helper()
	for i := 1; i <= size; i++ {
		if _, err := s.start(fmt.Sprintf("n%d", i), func(c *Config) {
			if i > 1 {
				c.Join = []string{"n1:80"}
			}
		}); err != nil {
			s.t.Fatal(err)
		}
	}
	s.awaitVoters(size)
}

// awaitVoters waits until the leader has a committed configuration with n voters.
func (s *sim) awaitVoters(n int) {
	s.t.Helper()
	s.await(fmt.Sprint(n, " voters"), func() bool {
		l := s.leader()
		return l != nil && len(voters(l.group().configuration())) == n && l.group().configCommitted()
	})
}

// await waits in virtual time until a condition holds.
func (s *sim) await(what string, holds func() bool) {
	s.t.Helper()
	for range 60_000 { // a minute
		if holds() {
			return
		}
		time.Sleep(time.Millisecond)
	}
	s.t.Fatalf("waited a minute for: %s\n%s", what, s.describe())
}

// describe returns one line for each running node with its view of the cluster.
func (s *sim) describe() (text string) {
	for _, id := range s.running() {
		n := s.node(id)
		text += fmt.Sprintf("%s: knows %v", id, slices.Sorted(maps.Keys(n.folder.KnownPeers())))
		if g := n.group(); g != nil {
			text += fmt.Sprintf(", %s in term %d, log ends at %d, members %v",
				g.raft().State(), g.raft().CurrentTerm(), g.raft().LastIndex(), g.configuration().Servers)
		}
		if why := n.Err(); why != nil {
			text += fmt.Sprintf(", ended: %v", why)
		}
		text += "\n"
	}
	return text
}

// leader returns the running node that leads, or nil. If two nodes believe that they lead, the newer term wins.
func (s *sim) leader() (leader *Node) {
	var newest uint64
	for _, id := range s.running() {
		n := s.node(id)
		if n == nil { // another goroutine has just crashed it
			continue
		}
		g := n.group()
		if g == nil { // it does not run Raft, for example while it joins
			continue
		}
		if l := g.Leadership(); l != nil && l.Term() > newest {
			leader, newest = n, l.Term()
		}
	}
	return leader
}

// resolve returns the ID of the node that a word of a story names. "leader" is the leader, and "follower" or "other"
// the first running node that does not lead. These words wait for a leader. "dead" is the first node that is down. Any
// other word, such as "n2", is returned as it is, and so is a role that no node has.
func (s *sim) resolve(word string) string {
	s.t.Helper()
	switch word {
	case "leader":
		s.await("a leader", func() bool { return s.leader() != nil })
		return s.leader().id
	case "follower", "other":
		s.await("a leader", func() bool { return s.leader() != nil })
		for _, id := range s.running() {
			if id != s.leader().id {
				return id
			}
		}
	case "dead":
		for _, id := range s.ids {
			if s.node(id) == nil {
				return id
			}
		}
	}
	return word
}

// crash kills a node as kill -9 would: it flushes nothing, and other nodes notice only the closed connections.
func (s *sim) crash(id string) {
	n := s.node(id)
	s.mu.Lock()
	delete(s.live, id)
	s.mu.Unlock()
	s.net.kill(raftAddrOf(id))
	n.closed.Do(func() { // takes the place of Node.Close, which would shut down in order
		n.cancel()
		n.tasks.Close()
		if g := n.group(); g != nil {
			g.hooks().Crash()
		}
		_ = n.port.Close()
		_ = n.folder.Close()
	})
}

// isolate fails all links of a node.
func (s *sim) isolate(id string) {
	s.mu.Lock()
	var others []string
	for _, o := range s.ids {
		if o != id {
			others = append(others, raftAddrOf(o))
		}
	}
	s.mu.Unlock()
	s.net.cutOff(raftAddrOf(id), others)
}

// awaitEqualReplicas waits until there is a leader, and each running member's replica has the same hash as the
// leader's. Running nodes outside the leader's configuration are ignored.
func (s *sim) awaitEqualReplicas() {
	s.t.Helper()
	s.await("replicas that are equal", func() bool {
		l := s.leader()
		if l == nil {
			return false
		}
		conf := l.group().configuration()
		for _, id := range s.running() {
			g := s.node(id).group()
			_, isMember := findServer(conf, id)
			if !isMember {
				continue
			}
			if g == nil || g.replica.Hash() != l.group().replica.Hash() { // g is nil while the node still joins
				return false
			}
		}
		return true
	})
}

// checkAckedWrites waits until the replicas are equal, and compares them with the outcomes that s.add has recorded by
// unique title. Each running member must hold every acknowledged add once, and no refused add.
func (s *sim) checkAckedWrites() {
	s.t.Helper()
	s.awaitEqualReplicas()
	conf := s.leader().group().configuration()
	for _, id := range s.running() {
		if _, in := findServer(conf, id); !in {
			continue
		}
		titles, err := s.titles(id, Stale)
		if err != nil {
			s.t.Fatal(err)
		}

		count := map[string]int{}
		for _, title := range titles {
			count[title]++
			if count[title] > 1 {
				s.t.Errorf("%s holds %s twice", id, title)
			}
		}
		for _, title := range s.acked {
			if count[title] == 0 {
				s.t.Errorf("%s lost %s, which was acknowledged", id, title)
			}
			delete(count, title)
		}
		for title := range count { // what is left must come from adds of unknown outcome
			if !slices.Contains(s.unknown, title) {
				s.t.Errorf("%s holds %s, which was refused", id, title)
			}
		}
	}
}
