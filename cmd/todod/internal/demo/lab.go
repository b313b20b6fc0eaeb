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
	"todod/cmd/todod/internal/logtable"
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

	turn      chan struct{}    // held by the running command, and guards the next three fields
	killed    []*labNode       // in the order in which they were killed
	undecided []entryID        // the entries of puts that got 504, until they are committed or replaced
	lost      map[entryID]bool // those of them at whose index another entry was committed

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
		program: program, dir: dir, turn: make(chan struct{}, 1),
		lost: map[entryID]bool{}, labels: map[entryID]string{},
	}, nil
}

// start creates a cluster of three.
func (l *lab) start(ctx context.Context) (cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*stepTimeout)
	defer cancel()
	var now cluster
	var member *labNode
	for range firstNodes {
		_, err := l.addNode(ctx, member)
		if err != nil {
			return nil, err
		}
		if now, err = l.settle(ctx); err != nil {
			return nil, err
		}
		member = l.allNodes()[0]
	}
	return now, nil
}

// close waits for the running command, kills the nodes and deletes their files.
func (l *lab) close() error {
	l.turn <- struct{}{}
	for _, n := range l.allNodes() {
		n.kill()
	}
	return os.RemoveAll(l.dir)
}

// addNode starts the next node, which joins through a member unless that is nil. It waits until the node is a voter.
func (l *lab) addNode(ctx context.Context, member *labNode) (*labNode, error) {
	n, err := newLabNode(l.program, l.dir, fmt.Sprintf("n%d", len(l.allNodes())+1), member)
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

// look asks all nodes for their logs. It may be called during a command.
func (l *lab) look(ctx context.Context) cluster {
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

// noteVoters records which nodes vote, in c and in the nodes. A student can remove a node without the lab, by todod remove.
func (l *lab) noteVoters(ctx context.Context, c cluster) {
	source, found := c.bestInformed()
	if !found {
		return
	}
	members := l.node(source.id).readMembers(ctx)
	if len(members) == 0 {
		return
	}

	for i, s := range c {
		n := l.node(s.id)
		at := slices.IndexFunc(members, func(m api.Member) bool { return m.ID == s.id })
		n.update(func(now *nodeStatus) {
			now.removed = now.removed || s.voter && at < 0
			promoted := at >= 0 && members[at].Voter
			now.voter = (now.voter || promoted) && !now.removed
			c[i].voter, c[i].removed = now.voter, now.removed
		})
	}
}

// settle waits until Raft has nothing left to do, and opens the sessions of nodes that have started. A node's first put would
// otherwise take two entries, and could not be stored without a majority.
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
		l.labelNewEntry(before, l.look(ctx), "other", "session "+nodes[i].ID)
	}
}

// awaitRest waits until the nodes with a majority have applied their leader's log, and the others know that they have no leader.
func (l *lab) awaitRest(ctx context.Context) (cluster, error) {
	var goal entryID // it stays fixed within a term, so that writes by curl cannot make the lab wait forever
	for {
		c := l.look(ctx)
		if end, ok := c.leadersEnd(); ok && end.term != goal.term {
			goal = end
		}
		why := c.unrest(goal)
		if why == nil {
			return c, nil
		}
		select {
		case <-time.After(settlePause):
		case <-ctx.Done():
			return c, errors.New("the nodes have not settled in time: " + why.Error())
		}
	}
}

// labelNewEntry names the entry that has one operation, and that only the later logs have. It names nothing if there are
// several, because another client has then written too.
func (l *lab) labelNewEntry(before, after cluster, operation, label string) (id entryID, found bool) {
	candidates := map[entryID]bool{}
	for _, s := range after {
		for _, e := range s.log.Entries {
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
func (l *lab) kind(e api.RaftEntry) string { return cmp.Or(l.label(idOf(e)), logtable.Kind(e)) }
