package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

const (
	firstNodes   = 3
	maxNodes     = 5
	shownEntries = 20                    // of each node's log
	settlePause  = 25 * time.Millisecond // between two looks at the nodes
)

// lab is a cluster of real nodes that a student can kill, freeze and cut off. It runs one command at a time.
type lab struct {
	program, dir string

	commandLock chan struct{}    // held by the running command, and guards the next three fields
	killed      []*labNode       // in the order in which they were killed
	undecided   []entryID        // the entries of puts that got 504, until they are committed or replaced
	lost        map[entryID]bool // those of them at whose index another entry was committed

	mu     sync.Mutex
	nodes  []*labNode
	labels map[entryID]string // names of the entries that the lab has caused; nodes do not reveal keys
}

// entryID identifies a log entry. Raft's log matching property makes entries with the same index and term equal.
type entryID struct{ index, term uint64 }

func idOf(e api.RaftEntry) entryID { return entryID{e.Index, e.Term} }

// newLab makes the lab's folder. close must follow.
func newLab() (*lab, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find this program: %w", err)
	}
	dir, err := os.MkdirTemp("", "todod-lab-")
	if err != nil {
		return nil, fmt.Errorf("make a temporary folder: %w", err)
	}
	return &lab{
		program: program, dir: dir, commandLock: make(chan struct{}, 1),
		lost: map[entryID]bool{}, labels: map[entryID]string{},
	}, nil
}

// start creates a cluster of three, one node after the other, and returns its status once Raft is idle. The first node
// creates the cluster, and the others join through it.
func (l *lab) start(ctx context.Context) (cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*stepTimeout)
	defer cancel()
	var status cluster
	var joinVia *labNode
	for range firstNodes {
		_, err := l.addNode(ctx, joinVia)
		if err != nil {
			return nil, err
		}
		if status, err = l.settle(ctx); err != nil {
			return nil, err
		}
		joinVia = l.allNodes()[0]
	}
	return status, nil
}

// close waits for the running command, kills the nodes and deletes their files.
func (l *lab) close() error {
	l.commandLock <- struct{}{}
	for _, n := range l.allNodes() {
		n.kill()
	}
	return os.RemoveAll(l.dir)
}

// addNode starts the next node, and waits until it is a voter. The node creates a cluster if joinVia is nil.
func (l *lab) addNode(ctx context.Context, joinVia *labNode) (*labNode, error) {
	n, err := newLabNode(l.program, l.dir, fmt.Sprintf("n%d", len(l.allNodes())+1), joinVia)
	if err != nil {
		return nil, err
	}
	if err := n.start(); err != nil {
		return nil, err
	}
	l.mu.Lock()
	l.nodes = append(l.nodes, n)
	l.mu.Unlock()

	return n, localnode.Until(ctx, func() error {
		if !n.status().running {
			return fmt.Errorf("%w: %s has ended: %s", localnode.ErrStop, n.ID, n.LastLines(1))
		}
		c, _ := n.admin.Cluster(ctx) // without an answer there are no members
		if !slices.ContainsFunc(c.Members, func(m api.Member) bool { return m.ID == n.ID && m.Voter }) {
			return fmt.Errorf("%s has not become a voter", n.ID)
		}
		n.update(func(s *nodeStatus) { s.voter = true })
		return nil
	})
}

func (l *lab) allNodes() []*labNode {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.nodes)
}

// node returns the node with a name, or nil.
func (l *lab) node(id string) *labNode {
	for _, n := range l.allNodes() {
		if n.ID == id {
			return n
		}
	}
	return nil
}

// readLogs asks all nodes for their logs. It may be called during a command.
func (l *lab) readLogs(ctx context.Context) cluster {
	nodes := l.allNodes()
	c := make(cluster, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() { c[i] = n.readLog(ctx) })
	}
	all.Wait()
	l.noteVoters(ctx, c)
	return c
}

// noteVoters asks the most up-to-date node for the members, and updates the flags voter and removed, both in c and in
// each node's stored status. A student can remove a node without the lab, by todod remove.
func (l *lab) noteVoters(ctx context.Context, c cluster) {
	source, found := c.bestInformed()
	if !found {
		return
	}
	members := l.node(source.id).readMembers(ctx)
	if len(members) == 0 {
		return
	}

	for i, seen := range c {
		n := l.node(seen.id)
		memberIndex := slices.IndexFunc(members, func(m api.Member) bool { return m.ID == seen.id })
		n.update(func(stored *nodeStatus) {
			if seen.voter && memberIndex < 0 { // an unlisted node that never voted is still joining
				stored.removed = true
			}
			promoted := memberIndex >= 0 && members[memberIndex].Voter
			stored.voter = (stored.voter || promoted) && !stored.removed
			c[i].voter, c[i].removed = stored.voter, stored.removed
		})
	}
}

// settle waits until Raft is idle, and returns the nodes' status. While there is a majority, it also makes each newly
// started node open its client session, which takes a log entry. A node's first put would otherwise take two entries,
// and could not be stored without a majority.
func (l *lab) settle(ctx context.Context) (cluster, error) {
	for {
		before, err := l.awaitRest(ctx)
		if err != nil || !before.hasMajority() {
			return before, err
		}
		nodes := l.allNodes()
		i := slices.IndexFunc(nodes, func(n *labNode) bool { return n.status().connected() && !n.hasSession })
		if i < 0 {
			return before, nil
		}

		if _, err := nodes[i].send(orderOpenSession); err != nil {
			continue // the leader has changed, or the node has died
		}
		nodes[i].hasSession = true
		l.labelNewEntry(before, l.readLogs(ctx), "other", "session "+nodes[i].ID)
	}
}

// awaitRest waits until the nodes with a majority have applied their leader's log, and the others know that they have no leader.
func (l *lab) awaitRest(ctx context.Context) (cluster, error) {
	var goal entryID // it stays fixed within a term, so that writes by curl cannot make the lab wait forever
	for {
		c := l.readLogs(ctx)
		if last, ok := c.leaderLastEntry(); ok && last.term != goal.term {
			goal = last
		}
		pending := c.pendingWork(goal)
		if pending == nil {
			return c, nil
		}
		select {
		case <-time.After(settlePause):
		case <-ctx.Done():
			return c, errors.New("the nodes have not settled in time: " + pending.Error())
		}
	}
}

// labelNewEntry finds the log entry that was added between two readings of the logs and contains operation exactly
// once. It stores label as the entry's name for display. If several entries fit, another client has written too, and
// found is false.
func (l *lab) labelNewEntry(before, after cluster, operation, label string) (id entryID, found bool) {
	candidates := map[entryID]bool{}
	for _, s := range after {
		for _, e := range s.log.Entries {
			// An entry is new if no log showed it before. The readings have only the logs' ends, so rule out committed
			// ones too.
			if e.Operations[operation] == 1 && before.holders(idOf(e)) == nil && e.Index > before.commit() {
				id = idOf(e)
				candidates[id] = true
			}
		}
	}
	if len(candidates) != 1 {
		return entryID{}, false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.labels[id] = label
	return id, true
}

// label returns the lab's name for an entry, or "".
func (l *lab) label(id entryID) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.labels[id]
}

// kind describes an entry.
func (l *lab) kind(e api.RaftEntry) string { return cmp.Or(l.label(idOf(e)), entryName(e)) }
