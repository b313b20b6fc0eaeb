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
				c.startCluster(3 + 2*(i%2)) // three and five nodes in turn
				c.run(st.change)
			})
		})
	}
}

// crashSim is a sim that kills one node when it reaches a step.
type crashSim struct {
	*sim
	at     string      // the step
	joiner bool        // kill the joining node n9, and not a member
	armed  atomic.Bool // the next node to reach the step is killed
	hit    atomic.Bool // the kill has happened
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

// startNode starts a node that reports each of its steps to reached. Unless it joins, it creates a cluster of one.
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

// reached is called at each step of each node. The first time that the chosen kind of node reaches the chosen step, it
// crashes that node and restarts it later. The goroutine that reached the step does not continue.
func (c *crashSim) reached(id, at string) {
	isJoiner := id == "n9"
	if at != c.at || isJoiner != c.joiner {
		return
	}
	wasArmed := c.armed.Swap(false)
	if !wasArmed {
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
			if id == "n9" || n == nil || n.Err() != nil { // ask only old members that still run
				continue
			}

			// The request needs its own goroutine, because a kill ends the goroutine that reaches the step.
			done := make(chan error, 1)
			go func() {
				defer close(done) // without an answer after a kill
				done <- do(n)
			}()
			err, answered := <-done
			if answered && err == nil {
				return true
			}
		}
		return false
	})
}

// run makes a membership change under load, and checks the members and the writes afterwards. The node that is killed
// on the way is started again. A joining node is always n9.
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

	// Arm the kill, make the change, and note which members it should leave.
	wantVoters := c.voters()
	oldLeader := c.resolve("leader")
	c.armed.Store(true)
	removed := map[string]bool{}
	switch change {
	case "join":
		c.startNode("n9", true)
		wantVoters++
	case "command", "refusal": // n9 already runs when it is told to join
		c.joinByCommand(change == "refusal")
		if change == "command" {
			wantVoters++
		}
	case "remove":
		follower := c.followers()[0]
		c.retryChange(func(n *Node) error { return n.RemoveMember(context.Background(), follower) })
		removed[follower] = true
		wantVoters--
	case "remove leader":
		c.retryChange(func(n *Node) error { return n.RemoveMember(context.Background(), oldLeader) })
		removed[oldLeader] = true
		wantVoters--
	case "transfer":
		c.retryChange(func(n *Node) error { return n.Transfer(context.Background(), "") })
	case "replace":
		follower := c.followers()[0]
		c.crash(follower)
		c.startNode("n9", true)
		c.retryChange(func(n *Node) error { return n.RemoveMember(context.Background(), follower) })
		removed[follower] = true
	}

	c.await("the kill at "+c.at, c.hit.Load)
	c.killed.Wait()
	c.checkMembers(wantVoters, removed)
	stop()
	c.load.Wait()
	c.checkAckedWrites()
}

// joinByCommand makes n9, a cluster of one, join by command. To be refused it uses an address of another node.
// The result is only logged, because n9 may be killed before it has an answer.
func (c *crashSim) joinByCommand(refused bool) {
	c.startNode("n9", false)
	c.await("a cluster of one", func() bool { return c.node("n9").Ready() == nil })
	if refused {
		c.node("n9").cfg.AdvertiseHTTP = "n2:80"
	}

	// Each attempt needs its own goroutine, because a kill ends the goroutine that reaches the step.
	var err error
	for range 20 {
		asked := make(chan struct{})
		go func(n *Node) {
			defer close(asked)
			err = errors.New("killed") // stays if JoinGroup never returns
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

// checkMembers restarts all nodes that are down or have exited. It checks that the cluster then has size members, which
// all vote and take writes, and that the removed nodes exit.
func (c *crashSim) checkMembers(size int, removed map[string]bool) {
	c.t.Helper()
	for _, id := range c.ids {
		if n := c.node(id); n != nil && n.Err() != nil {
			c.crash(id) // clears the exited node away
		}
		if c.node(id) != nil {
			continue
		}
		if _, err := c.start(id, nil); err != nil && !removed[id] {
			c.t.Errorf("start %s: %v", id, err)
		}
	}

	c.await(fmt.Sprint(size, " voters"), func() bool {
		l := c.leader()
		return l != nil && c.voters() == size && len(l.group().configuration().Servers) == size
	})
	conf := c.leader().group().configuration()
	for id := range removed {
		if _, in := findServer(conf, id); in {
			c.t.Errorf("%s was removed and is in the cluster", id)
		}
		if n := c.node(id); n != nil { // it learns of the removal now or after its restart
			<-n.Done()
			if code := n.Err().Code; code != 0 && code != nodeerr.ExitFolderRefused {
				c.t.Errorf("%s exited with %+v, want code 0 or ExitFolderRefused", id, n.Err())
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
