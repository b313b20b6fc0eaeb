package consensus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
	"todod/server/datadir"
	"todod/server/events"
	"todod/server/internal/report"
	"todod/server/nodeerr"
	"todod/server/raft/joining"
	"todod/server/raft/peer"
	"todod/server/raft/peer/calls"
)

// sim is a cluster of bare groups in virtual time, for tests that look inside one. The simulator of package server has the rest.
type sim struct {
	t       *testing.T
	net     *pipes
	ids     []string
	groups  map[string]*Group
	free    fakeDisk // all nodes share it
	mu      sync.Mutex
	outcome map[string]nodeerr.Outcome // of each title that was sent
	next    atomic.Int64

	readIndexCalls     atomic.Int64 // that any node received
	ignoreAwaitedEntry atomic.Bool  // the nodes ignore the entry that such a call waits for, as 0.8.0 does
}

// fakeDisk is the free space of a disk that always answers.
type fakeDisk struct{ atomic.Int64 }

const plenty = 1 << 40

func (d *fakeDisk) Room() (free, size int64, err error) { return d.Load(), 2 * plenty, nil }
func (d *fakeDisk) Probe() error                        { return nil }
func (d *fakeDisk) Close() error                        { return nil }

// withCluster runs a test in virtual time with the voters n1 to nSIZE, of which n1 leads. Afterwards it heals the
// network, and checks that the replicas hold each acknowledged write of the test once, and no refused write.
func withCluster(t *testing.T, size int, test func(*testing.T, *sim)) {
	synctest.Test(t, func(t *testing.T) {
		s := &sim{t: t, net: newPipes(), groups: map[string]*Group{}, outcome: map[string]nodeerr.Outcome{}}
		defer s.net.heal()
		t.Cleanup(s.net.waitForData) // after the nodes are closed
		s.free.Store(plenty)         // the free space of every node's disk
		for i := range size {
			s.ids = append(s.ids, fmt.Sprint("n", i+1))
		}

		// n1 creates the cluster, and adds each node to it, itself included.
		for _, id := range s.ids {
			s.groups[id] = s.start(id)
			folder := s.node(id).cfg.Folder.State.Folder
			req := joining.Request{ID: id, HTTP: id + ":80", Raft: id + ":70", Folder: folder, MaxVersion: fsm.MaxVersion}
			if err := s.node("n1").AddMember(t.Context(), req); err != nil {
				t.Fatal(err)
			}
		}
		s.await("all to vote", func() bool { return len(s.node("n1").VoterIDs()) == size })
		time.Sleep(2 * PingEvery) // until all nodes have pinged each other

		test(t, s)
		s.net.heal()
		s.check()
	})
}

// start starts the Raft engine of a node on the network in memory, with an application that does nothing. n1 creates
// the cluster, and any other node waits to be added. The node is closed when the test ends.
func (s *sim) start(id string) *Group {
	t, log := s.t, slog.New(slog.DiscardHandler)
	folder, err := datadir.Open(t.TempDir(), id)
	if err != nil {
		t.Fatal(err)
	}

	// The port admits every peer, and passes its calls to the engine once that runs.
	var running atomic.Pointer[Group]
	port := peer.NewPort(peer.Config{
		Listener: s.net.listen(id + ":70"), Dial: s.net.dialFrom(id + ":70"), Log: log, Key: folder.Key,
		Lookup: func(_ context.Context, addr string) ([]string, error) { return []string{addr}, nil },
		Self: func() peer.Identity {
			return peer.Identity{ClusterID: "G", Node: id, Folder: folder.State.Folder, Boot: id, Addr: id + ":70"}
		},
		Admit: func(context.Context, peer.Identity, bool) *peer.Refused { return nil },
		Lost:  func(peer.Identity) {}, Refused: func(*peer.Refused) {},
		Handle: func(from peer.Identity, kind uint8, body []byte, reply func([]byte)) {
			if kind == calls.ReadIndex {
				s.readIndexCalls.Add(1)          // tests check how often followers ask for the commit index
				if s.ignoreAwaitedEntry.Load() { // the test wants a leader of release 0.8.0
					body = nil // without the entry to wait for, the leader answers at once
				}
			}
			if g := running.Load(); g != nil {
				g.HandleCall(from.Node, kind, body, reply)
			} else {
				reply(nil) // the engine has not started yet
			}
		},
	})

	// A callback that reports a fault fails the test. The others do nothing.
	g, err := Open(Config{
		ID: id, ClusterID: "G", MaxVersion: fsm.MaxVersion, Folder: folder, Port: port, Log: log, Now: time.Now,
		Metrics:        NewMetrics(prometheus.NewRegistry(), running.Load),
		RequestTimeout: 5 * time.Second, Expiry: time.Minute, MarkInterval: time.Hour, ScrubInterval: time.Hour,
		Simulation: Simulation{NoSync: true, Disk: &s.free},

		End:            func(why *nodeerr.Exit) { t.Errorf("%s exited: %v", id, why) },
		StorageFailed:  func(err error) { t.Errorf("the storage of %s failed: %v", id, err) },
		Restart:        func() { t.Errorf("Raft is stuck at %s", id) },
		Started:        func(uint64) {},
		RaftEvent:      func(events.Event) {},
		Event:          func(string, string, uint64, ...any) {},
		Notes:          func() (none report.Notes) { return none },
		Heard:          func(string, bool) {},
		SavePeers:      func(map[string]datadir.Peer) {},
		RefuseWrites:   func() error { return nil },
		RefuseUpload:   func() error { return nil },
		RefuseNewcomer: func(joining.Request) error { return nil },
		BeforeLeading:  func(context.Context) {},
	})
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		if err := errors.Join(g.Close(), port.Close(), folder.Close()); err != nil {
			t.Errorf("close %s: %v", id, err)
		}
	})
	createsCluster := id == "n1"
	if err := g.Start(createsCluster); err != nil {
		t.Fatal(err)
	}
	running.Store(g)
	g.ElectIfAlone()
	return g
}

func (s *sim) node(id string) *Group { return s.groups[id] }

func (s *sim) isolate(id string) { s.net.cutOff(id + ":70") }

// fillDisks sets the free space, and waits until the nodes have noticed.
func (s *sim) fillDisks(free int64) {
	s.free.Store(free)
	time.Sleep(time.Second)
}

// await waits until a condition holds, and fails the test after a minute.
func (s *sim) await(what string, holds func() bool) {
	s.t.Helper()
	for began := time.Now(); !holds(); time.Sleep(time.Millisecond) {
		if time.Since(began) > time.Minute {
			s.t.Fatalf("waited a minute for: %s", what)
		}
	}
}

// leader waits for a leader, and returns the one of the newest term.
func (s *sim) leader() (leader *Group) {
	s.t.Helper()
	s.await("a leader", func() bool {
		newest := uint64(0)
		for _, g := range s.groups {
			if l := g.Leadership(); l != nil && l.term > newest {
				leader, newest = g, l.term
			}
		}
		return leader != nil
	})
	return leader
}

// followers waits for a leader, and returns the IDs of the other nodes.
func (s *sim) followers() []string {
	leader := s.leader().id
	return slices.DeleteFunc(slices.Clone(s.ids), func(id string) bool { return id == leader })
}

// addCommand returns the command that adds a to-do to a list.
func addCommand(list, title string) todo.Command {
	return todo.Command{Ops: []todo.Op{{Kind: todo.Add, List: list, Fields: todo.Fields{Title: title}}}}
}

// add adds a to-do with a unique title at a node, and records the outcome.
func (s *sim) add(ctx context.Context, id string) error {
	title := fmt.Sprint("t", s.next.Add(1))
	_, err := s.node(id).Write(ctx, fsm.TodoCommand(new(addCommand("bob", title))), "bob", 1)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.outcome[title] = nodeerr.Applied
	if err != nil {
		s.outcome[title] = nodeerr.As(err).Outcome
	}
	return err
}

// mustAdd adds a number of to-dos at a node, and fails the test at the first error.
func (s *sim) mustAdd(id string, times int) {
	s.t.Helper()
	for range times {
		if err := s.add(s.t.Context(), id); err != nil {
			s.t.Fatalf("add at %s: %v", id, err)
		}
	}
}

// check waits until all replicas are equal, and compares them with the outcomes that s.add has recorded. An
// acknowledged write must be stored once, a refused write never, and a write of unknown outcome at most once.
func (s *sim) check() {
	s.t.Helper()
	s.await("equal replicas", func() bool {
		differs := func(id string) bool { return s.node(id).replica.Hash() != s.node("n1").replica.Hash() }
		return !slices.ContainsFunc(s.ids, differs)
	})

	count := map[string]int{}
	if err := s.node("n1").replica.Read(func(v *fsm.View) {
		for _, e := range first(v.Entries("bob", fsm.Query{Limit: 1 << 20})) {
			count[strings.Clone(e.Title)]++
		}
	}); err != nil {
		s.t.Fatal(err)
	}

	for title, outcome := range s.outcome {
		n := count[title]
		lost := outcome == nodeerr.Applied && n == 0
		storedThoughRefused := outcome == nodeerr.NotApplied && n > 0
		if n > 1 || lost || storedThoughRefused {
			s.t.Errorf("%s is stored %d times, and its outcome was %s", title, n, outcome)
		}
	}
}

// first drops the second result of a call.
func first[A, B any](a A, _ B) A { return a }

// countQuestions runs an action and then waits. It returns how often followers asked for the commit index (with a
// ReadIndex call) during both.
func (s *sim) countQuestions(action func(), thenWait time.Duration) int64 {
	before := s.readIndexCalls.Load()
	action()
	time.Sleep(thenWait)
	return s.readIndexCalls.Load() - before
}

// fsmCommand wraps a command for the log, with an arbitrary client session and number.
func fsmCommand(cmd *todo.Command) machine.Command {
	return machine.Command{Type: fsm.TypeTodo, Version: 1, Session: 3, Number: 9, Low: 8, Payload: fsm.EncodeTodo(cmd)}
}
