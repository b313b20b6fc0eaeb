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

	"github.com/prometheus/client_golang/prometheus"

	"todod/fsm"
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
	d := &testRegistry{panics: map[string]int{}}
	quiet := slog.New(slog.NewTextHandler(io.Discard, nil))
	d.Registry = NewRegistry(d.take, expiry, quiet, testMetrics())
	return d
}

func (d *testRegistry) take(c *Request) {
	if d.hold != nil {
		<-d.hold
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.panics[c.Cmd.Key] > 0 {
		d.panics[c.Cmd.Key]--
		panic("forced by the test")
	}
	d.passed = append(d.passed, c.Cmd.Key)
}

func (d *testRegistry) put(list, id string) error {
	return d.Send(&Request{List: list, Cmd: fsm.Command{Key: id}, Done: func(_ fsm.Result, err error) {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.failed = append(d.failed, err)
	}})
}

func (d *testRegistry) lists() (names []string) {
	for _, p := range d.Processes() {
		names = append(names, p.List)
	}
	return names
}

func kindOf(err error) nodeerr.Kind {
	var e *nodeerr.Error
	if errors.As(err, &e) {
		return e.Kind
	}
	return 0
}

func withRegistry(t *testing.T, expiry time.Duration, f func(d *testRegistry)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		d := newTestRegistry(expiry)
		f(d)
		d.Close()
		if n := len(d.Processes()); n != 0 {
			t.Errorf("%d processes after close", n)
		}
	})
}

func TestProcessLifetime(t *testing.T) {
	withRegistry(t, time.Minute, func(d *testRegistry) {
		if d.Alive("bob") {
			t.Error("a process before the first write")
		}
		for i := range 3 {
			if err := d.put("bob", fmt.Sprint(i)); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		if p := d.Processes(); len(p) != 1 || p[0].Handled != 3 || p[0].Waiting != 0 || !slices.Equal(d.passed, []string{"0", "1", "2"}) {
			t.Fatalf("%+v, passed %v", p, d.passed)
		}
		time.Sleep(50 * time.Second)
		_ = d.put("bob", "4") // resets the idle timeout of one minute
		time.Sleep(59 * time.Second)
		synctest.Wait()
		if !d.Alive("bob") {
			t.Error("the process expired early")
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if d.Alive("bob") {
			t.Error("the process did not expire")
		}
		if err := d.put("bob", "5"); err != nil || !d.Alive("bob") {
			t.Errorf("restarting the process: %v", err)
		}
	})
}

// At the limit, the longest-idle process is evicted. If none is idle, the command is refused.
func TestProcessCap(t *testing.T) {
	withRegistry(t, time.Hour, func(d *testRegistry) {
		d.maxProcesses = 3
		for _, list := range []string{"a", "b", "c", "a"} {
			_ = d.put(list, list)
			synctest.Wait()
			time.Sleep(time.Second)
		}
		if err := d.put("d", "d"); err != nil || !slices.Equal(d.lists(), []string{"a", "c", "d"}) {
			t.Errorf("a fourth list gave %v and the processes %v, want a, c and d", err, d.lists())
		}
		synctest.Wait()
		d.hold = make(chan struct{})
		for _, list := range d.lists() {
			_ = d.put(list, "busy")
		}
		synctest.Wait()
		if err := d.put("e", "e"); kindOf(err) != nodeerr.Overloaded || nodeerr.As(err).Outcome != nodeerr.NotApplied {
			t.Errorf("all are busy: %v", err)
		}
		close(d.hold)
	})
}

func TestMailboxFull(t *testing.T) {
	withRegistry(t, time.Hour, func(d *testRegistry) {
		d.hold = make(chan struct{})
		_ = d.put("bob", "first") // is being passed on
		synctest.Wait()
		for i := range MaxMailbox {
			if err := d.put("bob", fmt.Sprint(i)); err != nil {
				t.Fatalf("request %d was refused, though the mailbox has room: %v", i, err)
			}
		}
		if err := d.put("bob", "x"); kindOf(err) != nodeerr.MailboxFull {
			t.Errorf("a full mailbox: %v", err)
		}
		if err := d.put("ann", "y"); err != nil {
			t.Errorf("another list: %v", err)
		}
		close(d.hold)
		synctest.Wait()
		if len(d.passed) != MaxMailbox+2 {
			t.Errorf("%d commands were passed on", len(d.passed))
		}
	})
}

// A panic kills only its process, and a new process continues in order. A command that kills two processes is refused.
func TestProcessPanics(t *testing.T) {
	for times, want := range map[int][]string{1: {"0", "1", "2", "3", "4"}, 2: {"0", "1", "3", "4"}} {
		t.Run(fmt.Sprint(times), func(t *testing.T) {
			withRegistry(t, time.Hour, func(d *testRegistry) {
				d.panics["2"] = times
				for i := range 5 {
					_ = d.put("bob", fmt.Sprint(i))
				}
				_ = d.put("ann", "a")
				synctest.Wait()
				got := slices.DeleteFunc(slices.Clone(d.passed), func(id string) bool { return id == "a" })
				if !slices.Equal(got, want) || len(d.passed) != len(want)+1 || len(d.failed) != times-1 {
					t.Errorf("passed %v, failed %v", d.passed, d.failed)
				}
				if times == 2 && (kindOf(d.failed[0]) != nodeerr.Internal || nodeerr.As(d.failed[0]).Outcome != nodeerr.NotApplied) {
					t.Errorf("refused with %v", d.failed[0])
				}
				if !d.Alive("bob") {
					t.Error("no process took over")
				}
			})
		})
	}
}

// Close refuses queued and later commands. No command is both passed on and refused.
func TestRegistryClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newTestRegistry(time.Hour)
		d.hold = make(chan struct{})
		_ = d.put("bob", "under way")
		synctest.Wait()
		for i := range 10 {
			_ = d.put("bob", fmt.Sprint(i))
		}
		closed := make(chan struct{})
		go func() { d.Close(); close(closed) }()
		synctest.Wait()
		if err := d.put("ann", "late"); kindOf(err) != nodeerr.NoLeader {
			t.Errorf("after the end: %v", err)
		}
		close(d.hold)
		<-closed
		if len(d.passed)+len(d.failed) != 11 {
			t.Errorf("passed %v, failed %v", d.passed, d.failed)
		}
		for _, err := range d.failed {
			if kindOf(err) != nodeerr.NoLeader || nodeerr.As(err).Outcome != nodeerr.NotApplied {
				t.Errorf("refused with %v", err)
			}
		}
	})
}

func testMetrics() Metrics {
	return Metrics{Processes: prometheus.NewGauge(prometheus.GaugeOpts{}), Commands: prometheus.NewCounter(prometheus.CounterOpts{}),
		Entries: prometheus.NewCounter(prometheus.CounterOpts{}), Commits: prometheus.NewHistogram(prometheus.HistogramOpts{})}
}
