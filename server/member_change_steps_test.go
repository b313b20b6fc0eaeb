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
	at          string
	change      string // see crashSim.changeMembers
	killsJoiner bool   // kill the joining node, and not a member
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
				c := &crashSim{sim: newSim(t), killStep: st.at, killsJoiner: st.killsJoiner}
				c.startCluster(3 + 2*(i%2)) // three and five nodes in turn
				c.run(st.change)
			})
		})
	}
}

// crashSim is a sim that kills one node when it reaches a step.
type crashSim struct {
	*sim
	killStep    string
	killsJoiner bool        // kill the joining node n9, and not a member
	killPending atomic.Bool // the next such node to reach killStep is killed
	hasKilled   atomic.Bool
	restarting  sync.WaitGroup // the goroutine that crashes the node and starts it again
	writers     sync.WaitGroup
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

// reached is the hook that each node calls at each of its steps. While a kill is pending, the first node of the chosen
// kind (the joiner n9, or a member) that reaches killStep is crashed, and restarted 700 ms later. The goroutine that
// reached the step ends there, as it would in a killed process.
func (c *crashSim) reached(id, at string) {
	isJoiner := id == "n9"
	if at != c.killStep || isJoiner != c.killsJoiner {
		return
	}
	wasPending := c.killPending.Swap(false)
	if !wasPending { // the cluster is still being set up, or the one kill has happened
		return
	}

	// A crash waits for the node's goroutines, so it needs a goroutine of its own.
	c.restarting.Go(func() {
		for c.node(id) == nil { // Open has not returned yet
			time.Sleep(time.Millisecond)
		}
		c.crash(id)
		c.hasKilled.Store(true)
		time.Sleep(700 * time.Millisecond) // long enough for the others to elect a leader
		_, _ = c.start(id, nil)            // the change may need its vote; checkMembers checks that it runs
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

// retryChange asks one running member after another for a membership change, as an operator would, until one reports
// success. The member that is asked may be killed during the request. The joining node n9 is never asked.
func (c *crashSim) retryChange(do func(n *Node) error) {
	c.t.Helper()
	c.await("the change", func() bool {
		for _, id := range c.running() {
			n := c.node(id)
			isJoiner := id == "n9"
			stopped := n == nil || n.Err() != nil // it has crashed or exited
			if isJoiner || stopped {
				continue
			}

			// The request needs its own goroutine, because a kill ends the goroutine that reaches the step.
			done := make(chan error, 1)
			go func() {
				defer close(done) // after a kill, this closes the channel without an answer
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

// run makes one membership change while six writers add to-dos. During the change, the hook c.reached kills the first
// node that reaches c.killStep, and starts it again. Afterwards the cluster must have the members that the change asks
// for, and every acknowledged write.
func (c *crashSim) run(change string) {
	ctx, stop := context.WithCancel(context.Background())
	defer c.writers.Wait()
	defer stop()
	ids := slices.Clone(c.ids)
	for i := range 6 {
		c.writers.Go(func() {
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

	votersBefore := c.voters()
	oldLeader := c.resolve("leader")
	c.killPending.Store(true) // only now, so that no step of the setup causes the kill
	wantVoters, removed := c.changeMembers(change, votersBefore, oldLeader)
	c.await("the kill at "+c.killStep, c.hasKilled.Load)
	c.restarting.Wait()

	c.checkMembers(wantVoters, removed)
	stop()
	c.writers.Wait()
	c.checkAckedWrites()
}

// changeMembers begins the named change in a cluster of size voters. A joining node is always n9. It returns how many
// voters the cluster must have once the change is complete, and which nodes must be gone by then.
func (c *crashSim) changeMembers(change string, size int, oldLeader string) (wantVoters int, removed map[string]bool) {
	const joinsAtStart = true
	const ownAddress, addressOfAMember = false, true
	wantVoters = size
	removed = map[string]bool{}

	switch change {
	case "join":
		c.startNode("n9", joinsAtStart)
		wantVoters++
	case "command": // n9 already runs when it is told to join
		c.joinByCommand(ownAddress)
		wantVoters++
	case "refusal": // the cluster refuses n9 for its address, so the members stay the same
		c.joinByCommand(addressOfAMember)
	case "remove":
		follower := c.followers()[0]
		c.retryChange(func(n *Node) error { return n.RemoveMember(context.Background(), follower) })
		removed[follower] = true
		wantVoters--
	case "remove leader":
		c.retryChange(func(n *Node) error { return n.RemoveMember(context.Background(), oldLeader) })
		removed[oldLeader] = true
		wantVoters--
	case "transfer": // to a voter of the leader's choice
		c.retryChange(func(n *Node) error { return n.Transfer(context.Background(), "") })
	case "replace": // n9 takes the place of a dead follower, so the number of voters stays
		follower := c.followers()[0]
		c.crash(follower)
		c.startNode("n9", joinsAtStart)
		c.retryChange(func(n *Node) error { return n.RemoveMember(context.Background(), follower) })
		removed[follower] = true
	}
	return wantVoters, removed
}

// joinByCommand starts n9 as a cluster of one, and then tells it to join the cluster of n1. If takesAddress is set, n9
// claims the HTTP address of the member n2, so the cluster refuses it. The result is only logged, because n9 may be
// killed before it has an answer.
func (c *crashSim) joinByCommand(takesAddress bool) {
	const joinsAtStart = false
	c.startNode("n9", joinsAtStart)
	c.await("a cluster of one", func() bool { return c.node("n9").Ready() == nil })
	if takesAddress {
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
		if _, err := c.start(id, nil); err != nil && !removed[id] { // a removed node may refuse to start
			c.t.Errorf("start %s: %v", id, err)
		}
	}

	c.await(fmt.Sprint(size, " voters"), func() bool {
		l := c.leader()
		return l != nil && c.voters() == size && len(l.group().configuration().Servers) == size
	})
	conf := c.leader().group().configuration()

	// A removed node that still runs must exit: cleanly, or because the members refuse its folder.
	for id := range removed {
		if _, in := findServer(conf, id); in {
			c.t.Errorf("%s was removed and is in the cluster", id)
		}
		if n := c.node(id); n != nil {
			<-n.Done()
			if code := n.Err().Code; code != 0 && code != nodeerr.ExitFolderRefused {
				c.t.Errorf("%s exited with %+v, want code 0 or ExitFolderRefused", id, n.Err())
			}
			c.crash(id)
		}
	}

	// Each remaining member runs, votes and takes a write.
	for _, s := range conf.Servers {
		if s.Suffrage != raft.Voter || c.node(string(s.ID)) == nil {
			c.t.Errorf("%s has no vote, or does not run", s.ID)
		}
		if _, err := c.add(string(s.ID), "last", WriteOptions{}); err != nil {
			c.t.Errorf("a write at %s: %v", s.ID, err)
		}
	}
}
