package server

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"todod/deploy/need"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
)

// steps are the places at which a node is killed while the members change. A new step must be added here.
var steps = []struct {
	at     string
	change string
	joiner bool // kill the joining node
}{
	{"add: recorded", "join", false},
	{"add: configured", "join", false},
	{"promote: started", "join", false},
	{"promote: done", "join", false},
	{"join: started", "join", true},
	{"join: accepted", "join", true},
	{"join: member", "join", true},
	{"join: leaving its cluster", "command", true},
	{"join: started", "command", true},
	{"join: accepted", "command", true},
	{"join: member", "command", true},
	{"join: refused", "refusal", true},
	{"remove: recorded", "remove", false},
	{"remove: configured", "remove", false},
	{"remove: notified", "remove", false},
	{"transfer: started", "remove leader", false},
	{"transfer: done", "remove leader", false},
	{"remove: recorded", "remove leader", false},
	{"remove: configured", "remove leader", false},
	{"transfer: started", "transfer", false},
	{"transfer: done", "transfer", false},
	{"add: started", "replace", false},
	{"add: recorded", "replace", false},
	{"promote: started", "replace", false},
	{"remove: recorded", "replace", false},
	{"remove: configured", "replace", false},
}

// A node is killed at each step of a membership change under load. The change completes, repeated or not, and no
// acknowledged entry is lost.
func TestCrashDuringMembershipChange_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShort(t)
	for i, st := range steps {
		t.Run(st.change+"/"+st.at, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &crashSim{sim: newSim(t), at: st.at, joiner: st.joiner}
				c.startCluster(3 + 2*(i%2))
				c.run(st.change)
			})
		})
	}
}

// crashSim is a sim that kills one node when it reaches a step.
type crashSim struct {
	*sim
	at     string
	joiner bool
	armed  atomic.Bool
	hit    atomic.Bool
	killed sync.WaitGroup
	load   sync.WaitGroup
}

// startCluster is sim.startCluster with nodes that can be killed at a step.
func (c *crashSim) startCluster(size int) {
	for i := 1; i <= size; i++ {
		c.startNode(fmt.Sprintf("n%d", i), i > 1)
	}
	c.await("all vote", func() bool { return c.voters() == size && c.leader().group().configCommitted() })
}

func (c *crashSim) startNode(id string, joins bool) {
	c.t.Helper()
	_, err := c.start(id, func(cfg *Config) {
		if joins {
			cfg.Join = []string{"n1:80", "n2:80", "n3:80"}
		}
		cfg.step = func(_ context.Context, at string) { c.reached(id, at) }
	})
	if err != nil {
		c.t.Fatal(err)
	}
}

// reached kills a node. The goroutine that reached the step does not continue.
func (c *crashSim) reached(id, at string) {
	if at != c.at || c.joiner != (id == "n9") || !c.armed.CompareAndSwap(true, false) {
		return
	}
	c.killed.Go(func() {
		for c.node(id) == nil { // Open has not returned yet
			time.Sleep(time.Millisecond)
		}
		c.crash(id)
		c.hit.Store(true)
		time.Sleep(700 * time.Millisecond) // another node leads by now
		_, _ = c.start(id, nil)            // two of three must be alive; checkMembers checks that it runs
	})
	runtime.Goexit()
}

func (c *crashSim) voters() int {
	l := c.leader()
	if l == nil {
		return 0
	}
	return len(voters(l.group().configuration()))
}

// retryChange requests a change until it succeeds, at any running node, as an operator would.
func (c *crashSim) retryChange(do func(n *Node) error) {
	c.t.Helper()
	c.await("the change", func() bool {
		for _, id := range c.running() {
			n := c.node(id)
			if id == "n9" || n == nil || n.Err() != nil {
				continue
			}
			done := make(chan error, 1)
			go func() {
				defer close(done) // also when the goroutine is ended at a step
				done <- do(n)
			}()
			if err, answered := <-done; answered && err == nil {
				return true
			}
		}
		return false
	})
}

// run makes a change under load. The node that is killed on the way is started again.
func (c *crashSim) run(change string) {
	ctx, stop := context.WithCancel(context.Background())
	defer c.load.Wait()
	defer stop()
	ids := slices.Clone(c.ids)
	for i := range 6 {
		c.load.Go(func() {
			for n := 0; tick.Wait(ctx, 10*time.Millisecond); n++ {
				_, _ = c.add(ids[(i+n)%3], fmt.Sprintf("l%d", i), WriteOptions{}) // sim.add records the outcome
			}
		})
	}
	c.await("some load", func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return len(c.acked) > 30
	})
	size := c.voters()
	old := c.resolve("leader")
	c.armed.Store(true)
	gone := map[string]bool{}
	switch change {
	case "join":
		c.startNode("n9", true)
		size++
	case "command", "refusal":
		c.joinByCommand(change == "refusal")
		if change == "command" {
			size++
		}
	case "remove":
		out := c.followers()[0]
		c.retryChange(func(n *Node) error { return n.RemoveMember(context.Background(), out) })
		gone[out] = true
		size--
	case "remove leader":
		c.retryChange(func(n *Node) error { return n.RemoveMember(context.Background(), old) })
		gone[old] = true
		size--
	case "transfer":
		c.retryChange(func(n *Node) error { return n.Transfer(context.Background(), "") })
	case "replace":
		out := c.followers()[0]
		c.crash(out)
		c.startNode("n9", true)
		c.retryChange(func(n *Node) error { return n.RemoveMember(context.Background(), out) })
		gone[out] = true
	}
	c.await("the kill at "+c.at, c.hit.Load)
	c.killed.Wait()
	c.checkMembers(size, gone)
	stop()
	c.load.Wait()
	c.checkAckedWrites()
}

// joinByCommand makes n9, a cluster of one, join by command. To be refused it uses an address of another node.
func (c *crashSim) joinByCommand(refused bool) {
	c.startNode("n9", false)
	c.await("a cluster of one", func() bool { return c.node("n9").Ready() == nil })
	if refused {
		c.node("n9").cfg.AdvertiseHTTP = "n2:80"
	}
	var err error
	for range 20 {
		asked := make(chan struct{})
		go func(n *Node) {
			defer close(asked) // also when the goroutine is ended at a step
			err = errors.New("killed")
			err = n.JoinGroup(context.Background(), "n1:80")
		}(c.node("n9"))
		<-asked
		if err == nil || !nodeerr.As(err).Retryable() { // retry while its cluster of one is not ready
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	c.t.Log("the join by command:", err)
}

// checkMembers restarts the killed node and checks the members.
func (c *crashSim) checkMembers(size int, gone map[string]bool) {
	c.t.Helper()
	for _, id := range c.ids {
		if n := c.node(id); n != nil && n.Err() != nil {
			c.crash(id)
		}
		if c.node(id) != nil {
			continue
		}
		if _, err := c.start(id, nil); err != nil && !gone[id] {
			c.t.Errorf("start %s: %v", id, err)
		}
	}
	c.await(fmt.Sprint(size, " voters"), func() bool {
		l := c.leader()
		return l != nil && c.voters() == size && len(l.group().configuration().Servers) == size
	})
	conf := c.leader().group().configuration()
	for id := range gone {
		if _, in := findServer(conf, id); in {
			c.t.Errorf("%s was removed and is in the cluster", id)
		}
		if n := c.node(id); n != nil { // it learns of the removal now or after its restart
			<-n.Done()
			if code := n.Err().Code; code != 0 && code != nodeerr.ExitFolderRefused {
				c.t.Errorf("%s exited with %+v", id, n.Err())
			}
			c.crash(id)
		}
	}
	for _, s := range conf.Servers {
		if s.Suffrage != raft.Voter || c.node(string(s.ID)) == nil {
			c.t.Errorf("%s has no vote, or does not run", s.ID)
		}
		if _, err := c.add(string(s.ID), "last", WriteOptions{}); err != nil {
			c.t.Errorf("a write at %s: %v", s.ID, err)
		}
	}
}
