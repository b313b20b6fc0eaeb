package pipeline

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/nodeerr"
)

// fakeLog replaces Raft below a proposer. Entries block until the test releases them.
type fakeLog struct {
	mu       sync.Mutex
	entries  [][]machine.Command
	sizes    []int
	outcomes chan error // one for each entry: its outcome
}

type fakeFuture struct {
	raft.ApplyFuture
	log *fakeLog
	n   int
	err error
}

func (l *fakeLog) Apply(data []byte, _ time.Duration) raft.ApplyFuture {
	_, cmds, err := machine.DecodeLogEntry(data)
	if err != nil {
		panic(err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, cmds)
	l.sizes = append(l.sizes, len(data))
	return &fakeFuture{log: l, n: len(cmds)}
}

func (f *fakeFuture) Error() error {
	f.err = <-f.log.outcomes
	return f.err
}

func (f *fakeFuture) Response() any { return make([]fsm.Result, f.n) }

// testProposer is a proposer over a fakeLog. It records the result of each command by its ID.
type testProposer struct {
	*Proposer
	log      *fakeLog
	stampErr error
	mu       sync.Mutex
	results  map[string]error
	done     sync.WaitGroup
}

// withProposer runs a test in virtual time. Then it closes the proposer, and waits until each command is answered.
func withProposer(t *testing.T, f func(p *testProposer)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p := &testProposer{log: &fakeLog{outcomes: make(chan error, 1000)}, results: map[string]error{}}
		p.Proposer = NewProposer(p.log, 7, func() (int64, error) { return 1, p.stampErr }, testMetrics())
		f(p)
		p.Close()
		p.done.Wait()
	})
}

// submit hands the proposer a command with a payload of size bytes, and does not wait. The answer arrives later in
// p.results[id], and a second answer panics. If set is not nil, it adjusts the request first.
func (p *testProposer) submit(id string, size int, set func(*Request)) *Request {
	// The idempotency key carries the ID, so that a test can find the command in the log.
	req := &Request{Cmd: machine.Command{Type: fsm.TypeTodo, Version: 1, Key: id, Payload: make([]byte, size)}}
	p.done.Add(1) // the end of the test waits until each command is answered
	req.Done = func(_ fsm.Result, err error) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if _, twice := p.results[id]; twice {
			panic(id + " was answered twice")
		}
		p.results[id] = err
		p.done.Done()
	}

	if set != nil {
		set(req)
	}
	p.Submit(req)
	return req
}

// submitSmall submits a command whose size does not matter.
func (p *testProposer) submitSmall(id string) *Request { return p.submit(id, 10, nil) }

// fillProposalSlots puts maxProposals entries in flight, with the commands first0, first1... Later commands have to wait.
func (p *testProposer) fillProposalSlots() {
	for i := range maxProposals {
		p.submitSmall(fmt.Sprint("first", i))
		synctest.Wait()
	}
}

// commitEntries lets the next n entries succeed, and waits until the proposer is idle.
func (p *testProposer) commitEntries(n int) {
	for range n {
		p.log.outcomes <- nil
	}
	synctest.Wait()
}

// Commands that arrive while proposals are in flight are batched, in order, into one entry.
func TestProposerBatches(t *testing.T) {
	withProposer(t, func(p *testProposer) {
		p.fillProposalSlots()
		for i := range 100 {
			p.submitSmall(fmt.Sprint(i))
		}
		synctest.Wait()
		if len(p.log.entries) != maxProposals {
			t.Fatalf("%d entries are in flight, want %d", len(p.log.entries), maxProposals)
		}

		// One slot becomes free, and the next entry takes all waiting commands.
		p.commitEntries(1)
		last := p.log.entries[len(p.log.entries)-1]
		if len(p.log.entries) != maxProposals+1 || len(last) != 100 {
			t.Fatalf("%d entries, %d commands in the last", len(p.log.entries), len(last))
		}
		for i, c := range last {
			if c.Key != fmt.Sprint(i) {
				t.Fatalf("command %d is %s", i, c.Key)
			}
		}

		p.commitEntries(maxProposals)
		if len(p.results) != 100+maxProposals {
			t.Errorf("only %d commands were answered", len(p.results))
		}
	})
}

// Commands that are not on lists are batched into entries of at most maxEntryBytes, however fast commits are.
// A larger command does not join them.
func TestProposerByteCap(t *testing.T) {
	withProposer(t, func(p *testProposer) {
		p.fillProposalSlots()
		notOnAList := func(req *Request) { req.Cmd.Type = fsm.TypeSession }
		for i := range 12 { // four fit in an entry
			p.submit(fmt.Sprint(i), maxEntryBytes*2/9, notOnAList)
		}
		p.submit("large", 3*maxEntryBytes, nil) // gets its own entry, and has the next turn
		p.commitEntries(20)                     // more than there are

		var commands []int
		for i, e := range p.log.entries {
			commands = append(commands, len(e))
			if len(e) > 1 && p.log.sizes[i] > maxEntryBytes {
				t.Errorf("entry %d has %d bytes", i, p.log.sizes[i])
			}
		}
		if got := fmt.Sprint(commands[maxProposals:]); got != "[1 4 4 4]" {
			t.Errorf("commands per entry: got %s, want [1 4 4 4]", got)
		}
	})
}

// Commands share a long entry only while commits are fast.
func TestCommandsShareLongEntriesOnFastLinks(t *testing.T) {
	const value, text = 64 << 10, 16 << 10
	cases := []struct {
		name       string
		commitTime time.Duration
		sizes      []int
		want       int // commands in the next entry
	}{
		{"fast", time.Millisecond, slices.Repeat([]int{value + 100}, 10), 7},
		{"at 1 Mbit/s", 500 * time.Millisecond, slices.Repeat([]int{value + 100}, 10), 1},
		{"texts", time.Millisecond, slices.Repeat([]int{text + 100}, 40), 31},
		{"texts at 1 Mbit/s", 500 * time.Millisecond, slices.Repeat([]int{text + 100}, 40), 7},
	}
	for _, c := range cases {
		withProposer(t, func(p *testProposer) {
			for i := range maxProposals {
				p.submit(fmt.Sprint("first", i), c.sizes[0], nil)
				synctest.Wait()
			}
			for i, size := range c.sizes {
				p.submit(fmt.Sprint(i), size, nil)
			}

			time.Sleep(c.commitTime)
			p.commitEntries(1)
			if got := len(p.log.entries[maxProposals]); got != c.want {
				t.Errorf("%s: the entry has %d commands, want %d", c.name, got, c.want)
			}
			p.commitEntries(20) // more than there are
		})
	}
}

// Small and large commands take turns, so that neither kind waits for a crowd of the other.
func TestSmallAndLargeCommandsTakeTurns(t *testing.T) {
	withProposer(t, func(p *testProposer) {
		for i := range 10 {
			p.submit(fmt.Sprint("large", i), maxLargeEntryBytes, nil)
			synctest.Wait()
		}
		for i := range 4 {
			p.submitSmall(fmt.Sprint("small", i))
			p.commitEntries(1)
		}

		var got []string
		for _, entry := range p.log.entries {
			for _, cmd := range entry {
				got = append(got, cmd.Key)
			}
		}
		want := []string{"large0", "large1", "small0", "large2", "small1", "small2", "large3"}
		if !slices.Equal(got, want) {
			t.Errorf("the log has the commands %q, want %q", got, want)
		}
		p.commitEntries(20) // more than there are
	})
}

// Raft's errors map to outcomes. Only a few guarantee that the command was not logged.
func TestProposerOutcomes(t *testing.T) {
	cases := []struct {
		err     error
		kind    nodeerr.Kind
		outcome nodeerr.Outcome
	}{
		{raft.ErrNotLeader, nodeerr.NoLeader, nodeerr.NotApplied},
		{raft.ErrEnqueueTimeout, nodeerr.Overloaded, nodeerr.NotApplied},
		{raft.ErrLeadershipLost, nodeerr.Timeout, nodeerr.Unknown},
		{raft.ErrRaftShutdown, nodeerr.Timeout, nodeerr.Unknown},
		{raft.ErrAbortedByRestore, nodeerr.Timeout, nodeerr.Unknown},
		{errors.New("anything else"), nodeerr.Timeout, nodeerr.Unknown},
	}
	for _, c := range cases {
		t.Run(c.err.Error(), func(t *testing.T) {
			withProposer(t, func(p *testProposer) {
				p.submitSmall("x")
				p.log.outcomes <- c.err
				synctest.Wait()
				if e := nodeerr.As(p.results["x"]); e.Kind != c.kind || e.Outcome != c.outcome {
					t.Errorf("the result is %+v, want kind %v and outcome %v", e, c.kind, c.outcome)
				}
			})
		})
	}
}

// The proposer skips commands that have expired, were abandoned, or cannot be timestamped.
func TestProposerSkipsCommands(t *testing.T) {
	withProposer(t, func(p *testProposer) {
		p.fillProposalSlots()

		// Of three waiting commands, one expires and one is abandoned by its caller.
		p.submit("expired", 10, func(c *Request) { c.Expires = time.Now().Add(time.Second) })
		p.submit("in time", 10, func(c *Request) { c.Expires = time.Now().Add(time.Minute) })
		abandoned := p.submitSmall("given up")
		claimed := abandoned.Claim() // takes the request away from the proposer
		if !claimed {
			t.Fatal("claimed twice")
		}
		abandoned.Fail(errors.New("by its caller"))
		time.Sleep(2 * time.Second)
		p.commitEntries(1)
		if last := p.log.entries[len(p.log.entries)-1]; len(last) != 1 || last[0].Key != "in time" {
			t.Errorf("proposed %+v, want only the command that is in time", last)
		}
		if e := nodeerr.As(p.results["expired"]); e.Kind != nodeerr.Timeout || e.Outcome != nodeerr.NotApplied {
			t.Errorf("the expired command gave %+v, want a timeout that was not applied", e)
		}
		p.commitEntries(maxProposals)

		// Without a trusted clock, a user's command is refused. The node's own command passes.
		p.stampErr = nodeerr.Refuse(nodeerr.Clock, "off")
		p.submitSmall("not stamped")
		p.submit("of the node itself", 10, func(c *Request) { c.Cmd.Type = fsm.TypeSession })
		p.commitEntries(1)
		if nodeerr.As(p.results["not stamped"]).Kind != nodeerr.Clock || p.results["of the node itself"] != nil {
			t.Errorf("the results are %v and %v, want a clock error for the unstamped command and none for the node's own",
				p.results["not stamped"], p.results["of the node itself"])
		}
	})
}

// At the end of a term, queued commands are refused. Commands in flight get their real outcome.
func TestProposerClose(t *testing.T) {
	withProposer(t, func(p *testProposer) {
		p.fillProposalSlots()
		p.submitSmall("waits")
		go p.Close() // blocks until the entries in flight have ended
		synctest.Wait()
		p.submitSmall("late")
		p.commitEntries(maxProposals)

		for _, id := range []string{"waits", "late"} {
			e := nodeerr.As(p.results[id])
			if p.results[id] == nil || e.Kind != nodeerr.NoLeader || e.Outcome != nodeerr.NotApplied {
				t.Errorf("the result of %q is %v, want NoLeader and not applied", id, p.results[id])
			}
		}
		if len(p.log.entries) != maxProposals || p.results["first0"] != nil {
			t.Errorf("got %d entries and the result %v, want only the entries in flight, and their success",
				len(p.log.entries), p.results["first0"])
		}
	})
}
