package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/deploy/testseed"
	"todod/fsm"
	"todod/server/datadir/offline"
	"todod/server/nodeerr"
)

// Of three nodes, one is down, one forgets the last writes without a trace, and the third returns after the other two have elected
// a leader. It finds out by the leader's entries, its snapshot or its read index.
func TestLostHistory(t *testing.T) {
	for i, way := range lostHistoryWays {
		t.Run(way, func(t *testing.T) {
			(&scenario{seed: testseed.Get(t) + uint64(i), size: 3, lines: []string{"pass 50ms", "lost " + way}}).simulate(t)
		})
	}
}

var lostHistoryWays = []string{"entries", "snapshot", "read"}

// lostWrites is how many writes a story loses. The new leader's log stays shorter than that, unless it is told to grow.
const lostWrites = 12

// checkLostHistory ends a story of three voters: two of them lack acknowledged writes, and elect a leader. The intact
// node, which has the writes, must then stop, and answer no linearizable read. way says how it notices: by the leader's
// "entries", its "snapshot" or a "read". The result says whether this ending was played. It is skipped if the story has
// already failed, or no longer has just its three first nodes.
func (w *world) checkLostHistory(way string) (played bool) {
	if w.t.Failed() || len(w.ids) != 3 || w.hasRemovedOrWipedNode() {
		return false
	}
	w.await("all nodes to have applied the current addresses", w.addressesAreApplied)
	intact := w.resolve("leader")
	w.rulesOf(w.node(intact).ClusterID()).end() // they hold only while no disk forgets
	others := slices.DeleteFunc(w.members(), func(id string) bool { return id == intact })
	forgets, neverHad := others[0], others[1]
	w.loseWrites(intact, forgets, neverHad) // all three are down afterwards

	// The other two go on without the writes.
	for _, id := range others {
		w.mustStart(id, func(c *Config) {
			if way == "read" { // the leader can answer the intact node, but not send it entries
				c.Dial = dialAllBut(c.Dial, w.hostOf(intact))
			}
		})
	}
	leader := w.resolve("leader")
	switch way {
	case "entries":
		w.mustWriteAt(leader, w.intN(2*lostWrites)) // its log may end before or after that of the intact node
	case "snapshot": // the leader truncates its log, so it has to send a snapshot
		w.snapshot(leader)
	}

	// The intact node returns, and stops.
	w.mustStart(intact, nil)
	n := w.node(intact)
	w.await(intact+" to stop", func() bool {
		if way == "read" { // fake the heartbeat that the leader cannot send, so that the read below asks the leader
			w.tellOfLeader(n, w.sim.leader())
		}
		if v, err := n.Read(context.Background(), ReadOptions{Level: Linearizable, Principal: fsm.Root}); err == nil {
			v.Close()
			w.t.Fatalf("%s answered a linearizable read from the lost history", intact)
		}
		return n.Err() != nil
	})
	w.wantExitForLostWrites(n.Err())

	// It also refuses to restart, but a recovery of its folder saves the writes.
	w.crash(intact)
	_, err := w.start(intact, nil)
	w.wantExitForLostWrites(err)
	w.wantWritesRecovered(intact)
	return true
}

// addressesAreApplied reports whether each running node has the current address of each member. Without that, two moved
// nodes may need the third to find each other after a crash.
func (w *world) addressesAreApplied() bool {
	for _, at := range w.running() {
		for _, id := range w.ids {
			m, _, _ := w.groupOf(at).replica.Member(id)
			if m.Raft != raftAddrOf(w.hostOf(id)) {
				return false
			}
		}
	}
	return true
}

// loseWrites stops all three nodes. The leader has applied writes that the second node has forgotten, and the third never had.
func (w *world) loseWrites(leader, forgets, behind string) {
	w.crash(behind)
	before := w.quietImage(forgets)
	w.mustWriteAt(leader, lostWrites)
	if err := w.groupOf(leader).replica.Flush(); err != nil {
		w.t.Fatal(err)
	}
	w.crash(leader)
	w.killAndRollBack(forgets, before) // zeros in entries that were not applied leave the same files
}

const lostList = "lost"

func (w *world) mustWriteAt(id string, times int) {
	for range times {
		add := addCommand(lostList, "a write")
		if _, err := w.node(id).Write(context.Background(), add, asOwner(noIdempotencyKey)); err != nil {
			w.t.Fatal(err)
		}
	}
}

// dialAllBut wraps dial, so that dials to one host fail.
func dialAllBut(
	dial func(context.Context, string) (net.Conn, error),
	host string,
) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, addr string) (net.Conn, error) {
		if strings.HasPrefix(addr, host+":") {
			return nil, errors.New("no route")
		}
		return dial(ctx, addr)
	}
}

// tellOfLeader gives a node the heartbeat that a leader cannot send.
func (w *world) tellOfLeader(n, leader *Node) {
	if leader == nil {
		return
	}
	from := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader.id), Addr: []byte(leader.id)}
	_, _ = n.group().transport().Deliver(&raft.AppendEntriesRequest{RPCHeader: from, Term: leader.group().raft().CurrentTerm()})
	time.Sleep(time.Millisecond)
}

func (w *world) wantExitForLostWrites(err error) {
	why, _ := errors.AsType[*nodeerr.Exit](err)
	if why == nil || why.Code != nodeerr.ExitFenced || !strings.Contains(why.Reason, "writes that the other nodes lack") {
		w.errorf("got %v, want an exit with 70 that names the lost writes", err)
	}
}

// wantWritesRecovered turns the folder of a stopped node into a cluster of its own, as 'todod recover' does. The node
// must then hold all writes that the other nodes lost, which are the entries of lostList.
func (w *world) wantWritesRecovered(id string) {
	w.isolate(id) // keeps it apart from its former cluster, which still runs
	if _, err := new(offline.Recovery).Do(w.dataDir(id), id, nil); err != nil {
		w.t.Fatal(err)
	}
	w.mustStart(id, nil)
	w.await("a read at the recovered node", func() bool {
		v, err := w.node(id).Read(context.Background(), ReadOptions{Level: Linearizable, Principal: fsm.HashSecret(owner)})
		if err != nil { // it is not ready yet
			return false
		}
		defer v.Close()
		if found, _ := v.Entries(lostList, fsm.Query{Limit: 100}); len(found) != lostWrites {
			w.errorf("the recovered folder has %d of the %d lost writes", len(found), lostWrites)
		}
		return true
	})
}

// lostHistoryWay returns the way in a story's line "lost WAY", or "".
func (s *scenario) lostHistoryWay() string {
	for _, way := range lostHistoryWays {
		if slices.Contains(s.lines, fmt.Sprint("lost ", way)) {
			return way
		}
	}
	return ""
}
