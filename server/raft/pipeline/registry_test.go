package pipeline

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/nodeerr"
)

// testRegistry is a registry whose commands end in a slice instead of a proposer.
type testRegistry struct {
	*Registry
	mu     sync.Mutex
	passed []string      // ids, in order
	failed []error       // the errors of refused commands
	hold   chan struct{} // if not nil, a process waits for a token before it passes a command on
	panics map[string]int
}

func newTestRegistry(expiry time.Duration) *testRegistry {
	r := &testRegistry{panics: map[string]int{}}
	quiet := slog.New(slog.NewTextHandler(io.Discard, nil))
	r.Registry = NewRegistry(r.take, expiry, quiet, testMetrics())
	return r
}

// take stands for the proposer. It panics for a command as often as r.panics says.
func (r *testRegistry) take(c *Request) {
	if r.hold != nil {
		<-r.hold
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.panics[c.Cmd.Key] > 0 {
		r.panics[c.Cmd.Key]--
		panic("forced by the test")
	}
	r.passed = append(r.passed, c.Cmd.Key)
}

// put sends a command with an ID to the process of a list.
func (r *testRegistry) put(list, id string) error {
	return r.Send(&Request{List: list, Cmd: machine.Command{Key: id}, Done: func(_ fsm.Result, err error) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.failed = append(r.failed, err)
	}})
}

func (r *testRegistry) lists() (names []string) {
	for _, p := range r.Processes() {
		names = append(names, p.List)
	}
	return names
}

func kindOf(err error) nodeerr.Kind {
	if e, ok := errors.AsType[*nodeerr.Error](err); ok {
		return e.Kind
	}
	return 0
}

// withRegistry runs a test in virtual time with a registry whose processes end after being idle for expiry.
func withRegistry(t *testing.T, expiry time.Duration, f func(r *testRegistry)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := newTestRegistry(expiry)
		f(r)
		r.Close()
		if n := len(r.Processes()); n != 0 {
			t.Errorf("%d processes after close", n)
		}
	})
}

// The process of a list, a goroutine that passes on its commands in order, starts with the first write. It ends after a
// minute without a write, and the next write starts another.
func TestProcessLifetime(t *testing.T) {
	withRegistry(t, time.Minute, func(r *testRegistry) {
		if r.Alive("bob") {
			t.Error("a process before the first write")
		}

		for i := range 3 {
			if err := r.put("bob", fmt.Sprint(i)); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		p := r.Processes()
		if len(p) != 1 || p[0].Handled != 3 || p[0].Waiting != 0 || !slices.Equal(r.passed, []string{"0", "1", "2"}) {
			t.Fatalf("got the processes %+v and the commands %v, want one process that has passed on 0, 1 and 2", p, r.passed)
		}

		time.Sleep(50 * time.Second)
		_ = r.put("bob", "4") // resets the idle timeout of one minute
		synctest.Sleep(59 * time.Second)
		if !r.Alive("bob") {
			t.Error("the process expired early")
		}

		synctest.Sleep(2 * time.Second)
		if r.Alive("bob") {
			t.Error("the process did not expire")
		}

		err := r.put("bob", "5")
		if err != nil || !r.Alive("bob") {
			t.Errorf("restarting the process: %v", err)
		}
	})
}

// At the limit, the longest-idle process is evicted. If none is idle, the command is refused.
func TestProcessCap(t *testing.T) {
	withRegistry(t, time.Hour, func(r *testRegistry) {
		r.maxProcesses = 3
		for _, list := range []string{"a", "b", "c", "a"} { // b is idle longest
			_ = r.put(list, list)
			synctest.Wait()
			time.Sleep(time.Second)
		}
		err := r.put("d", "d")
		if err != nil || !slices.Equal(r.lists(), []string{"a", "c", "d"}) {
			t.Errorf("a fourth list gave %v and the processes %v, want a, c and d", err, r.lists())
		}

		// Block each process in the middle of a command.
		synctest.Wait()
		r.hold = make(chan struct{})
		for _, list := range r.lists() {
			_ = r.put(list, "busy")
		}
		synctest.Wait()
		err = r.put("e", "e")
		if kindOf(err) != nodeerr.Overloaded || nodeerr.As(err).Outcome != nodeerr.NotApplied {
			t.Errorf("with all processes busy: got %v, want Overloaded and not applied", err)
		}
		close(r.hold)
	})
}

// A list whose process is blocked queues MaxMailbox commands and refuses the next. Other lists still take commands.
func TestMailboxFull(t *testing.T) {
	withRegistry(t, time.Hour, func(r *testRegistry) {
		r.hold = make(chan struct{}) // blocks the processes until it is closed
		_ = r.put("bob", "first")    // is being passed on
		synctest.Wait()
		for i := range MaxMailbox {
			if err := r.put("bob", fmt.Sprint(i)); err != nil {
				t.Fatalf("request %d was refused, though the mailbox has room: %v", i, err)
			}
		}

		if err := r.put("bob", "x"); kindOf(err) != nodeerr.MailboxFull {
			t.Errorf("a full mailbox: %v", err)
		}
		if err := r.put("ann", "y"); err != nil {
			t.Errorf("another list: %v", err)
		}

		close(r.hold)
		synctest.Wait()
		if len(r.passed) != MaxMailbox+2 { // with "first" and "y"
			t.Errorf("%d commands were passed on", len(r.passed))
		}
	})
}

// A panic kills only its process, and a new process continues in order. A command that kills two processes is refused.
func TestProcessPanics(t *testing.T) {
	for panics, want := range map[int][]string{1: {"0", "1", "2", "3", "4"}, 2: {"0", "1", "3", "4"}} {
		t.Run(fmt.Sprint(panics), func(t *testing.T) {
			withRegistry(t, time.Hour, func(r *testRegistry) {
				r.panics["2"] = panics // how often the command "2" panics
				for i := range 5 {
					_ = r.put("bob", fmt.Sprint(i))
				}
				_ = r.put("ann", "a") // another list, which must not be affected
				synctest.Wait()

				got := slices.DeleteFunc(slices.Clone(r.passed), func(id string) bool { return id == "a" })
				wantRefused := panics - 1
				if !slices.Equal(got, want) || len(r.passed) != len(want)+1 || len(r.failed) != wantRefused {
					t.Errorf("passed %v and refused %v, want %v and a, and %d refused", r.passed, r.failed, want, wantRefused)
				}
				for _, err := range r.failed {
					if kindOf(err) != nodeerr.Internal || nodeerr.As(err).Outcome != nodeerr.NotApplied {
						t.Errorf("refused with %v, want Internal and not applied", err)
					}
				}
				if !r.Alive("bob") {
					t.Error("no process took over")
				}
			})
		})
	}
}

// Close refuses queued and later commands. No command is both passed on and refused.
func TestRegistryClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newTestRegistry(time.Hour)

		// The process blocks in one command, and ten more are queued.
		r.hold = make(chan struct{})
		_ = r.put("bob", "under way")
		synctest.Wait()
		for i := range 10 {
			_ = r.put("bob", fmt.Sprint(i))
		}

		// Close waits for that process, but refuses new commands at once.
		closed := make(chan struct{})
		go func() { r.Close(); close(closed) }()
		synctest.Wait()
		if err := r.put("ann", "late"); kindOf(err) != nodeerr.NoLeader {
			t.Errorf("after the end: %v", err)
		}

		close(r.hold)
		<-closed
		if len(r.passed)+len(r.failed) != 11 {
			t.Errorf("passed %v and refused %v, want 11 commands in all", r.passed, r.failed)
		}
		for _, err := range r.failed {
			if kindOf(err) != nodeerr.NoLeader || nodeerr.As(err).Outcome != nodeerr.NotApplied {
				t.Errorf("refused with %v", err)
			}
		}
	})
}
