package reminders

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
)

func (c *cluster) target(id, address string) {
	c.t.Helper()
	c.apply(fsm.Target{ID: id, Kind: "webhook", Address: address}.Command(""))
}

// attempts returns the sent messages, without the first message of each target.
func (c *cluster) attempts() (all []string) {
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, line := range c.sent {
		if !strings.HasSuffix(line, " ") {
			all = append(all, line)
		}
	}
	return all
}

// A message that cannot be delivered is retried for a day, always with the same ID, and then abandoned.
func TestFailedDeliveryIsRetried(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.target("t1", "https://example.org/a")
		c.lead()
		time.Sleep(time.Second)
		c.answers(func(*fsm.Message) error { return errors.New("it answered 500") })
		c.do(add("bob", "a", "2000-01-01", "08:00"))
		time.Sleep(48 * time.Hour)
		all := c.attempts()
		times, ids := []string{}, map[string]bool{}
		for _, line := range all {
			f := strings.Fields(line)
			times, ids[f[2]] = append(times, f[0]), true
		}
		expect(t, "attempts", strings.Join(times, " "), "01T08:00:00 01T08:00:10 01T08:01:10 01T08:06:10 01T08:36:10 01T10:36:10 01T16:36:10 02T04:36:10")
		if len(ids) != 1 {
			t.Errorf("%d IDs", len(ids))
		}
		if state, _ := c.replica.Reminders(); state.Outbox != 0 || state.Failed != 1 {
			t.Errorf("the state is %+v, want an empty outbox and one failed message", state)
		}
	})
}

func TestTargetErrorControlsRetries(t *testing.T) {
	for what, test := range map[string]struct {
		err      error
		attempts int
		off      string
	}{
		"refused":         {&Failed{Reason: "it answered 400", Final: true}, 1, ""},
		"gone":            {&Failed{Reason: "it answered 410", Gone: true}, 1, "it answered 410"},
		"asks to wait":    {&Failed{Reason: "it answered 429", After: 90 * time.Minute}, 2, ""},
		"asks too much":   {&Failed{Reason: "it answered 429", After: 1000 * time.Hour}, 1, ""},
		"asks too little": {&Failed{Reason: "it answered 429", After: time.Second}, 5, ""},
	} {
		t.Run(what, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.target("t1", "https://example.org/a")
				c.lead()
				time.Sleep(time.Second)
				c.answers(func(*fsm.Message) error { return test.err })
				c.do(add("bob", "a", "2000-01-01", "08:00"))
				time.Sleep(10 * time.Hour)
				if all := c.attempts(); len(all) != test.attempts {
					t.Errorf("%d attempts: %v", len(all), all)
				}
				if err := c.replica.Read(func(v *fsm.View) { expect(t, "off", v.Targets()[0].Off, test.off) }); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// A target that hangs does not delay the others, and gets two messages at a time.
func TestHungTargetDoesNotDelayOthers(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.target("good", "https://good.example")
		c.target("hangs", "https://hangs.example")
		c.lead()
		time.Sleep(time.Second)
		c.answers(func(m *fsm.Message) error {
			if m.Target != "hangs" {
				return nil
			}
			c.mu.Unlock()
			time.Sleep(10 * time.Second)
			c.mu.Lock()
			return errors.New("no answer")
		})
		c.do(add("bob", "a", "2000-01-01", "08:00"), add("bob", "b", "2000-01-01", "08:00"), add("bob", "c", "2000-01-01", "08:00"))
		time.Sleep(8*time.Hour + time.Second)
		counts := map[string]int{}
		for _, line := range c.attempts() {
			counts[strings.Fields(line)[1]]++
		}
		if counts["good"] != 3 || counts["hangs"] != 1 {
			t.Errorf("the attempts by target are %v, want 3 for good and 1 for hangs", counts)
		}
	})
}

// If a leader stops while sending or before the outcome is recorded, the next leader resends the message with the same ID.
func TestNextLeaderSendsAgain(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.target("t1", "https://example.org/a")
		c.lead()
		time.Sleep(time.Second)
		c.do(add("bob", "a", "2000-01-01", "08:00"))
		c.answers(func(*fsm.Message) error { c.refuse.Store(true); return nil })
		time.Sleep(8*time.Hour + time.Second)
		c.end()
		c.refuse.Store(false)
		c.answers(nil)
		c.lead()
		time.Sleep(time.Minute)
		all := c.attempts()
		if len(all) != 2 || strings.Fields(all[0])[2] != strings.Fields(all[1])[2] {
			t.Errorf("the attempts are %v, want two with the same ID", all)
		}
		expect(t, "it rang", c.rang(), "01T08:00 a")
	})
}

// Messages wait while maxSends are being sent, however often new ones arrive.
func TestDeliveriesAreLimited(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for i := range maxSends {
			c.target(fmt.Sprint("t", i), fmt.Sprintf("https://%d.example", i))
		}
		c.lead()
		time.Sleep(time.Second)
		c.answers(func(*fsm.Message) error {
			c.mu.Unlock()
			time.Sleep(3 * time.Minute)
			c.mu.Lock()
			return nil
		})
		c.do(add("bob", "a", "2000-01-01", "08:00"), add("bob", "b", "2000-01-01", "08:00"), add("bob", "c", "2000-01-01", "08:01"))
		time.Sleep(8*time.Hour + 2*time.Minute)
		if n := len(c.attempts()); n != maxSends {
			t.Errorf("%d messages are being sent, want %d", n, maxSends)
		}
	})
}

// A delivery that finishes while the outbox is being read is not started again.
func TestDeliveredMessageIsNotResent(t *testing.T) {
	const messages = 500
	inCluster(t, func(c *cluster) {
		var sent atomic.Int64
		p := newDispatcher(Leader{Replica: c.replica,
			Now:  func() (time.Time, error) { return c.now(), nil },
			Send: func(context.Context, *fsm.Target, *fsm.Message) error { sent.Add(1); return nil },
			Propose: func(typ fsm.Type, _ string, payload []byte, reply func(fsm.Result, error)) {
				reply(c.apply(fsm.Command{Type: typ, Version: 1, Payload: payload}), nil)
			},
		})
		for i := range messages {
			c.target("t1", fmt.Sprint("https://example.org/", i)) // queues a first message
			for state, _ := c.replica.Reminders(); state.Outbox > 0; state, _ = c.replica.Reminders() {
				p.deliver(context.Background())
			}
			p.done.Wait()
		}
		if got := sent.Load(); got != messages {
			t.Errorf("got %d deliveries, want %d", got, messages)
		}
	})
}

// Everybody's targets are at one service. Three people have 16 that hang.
func TestHungTargetsDelayNoOtherPerson(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.addPeople("ann", "eve", "tom", "bob")
		for _, name := range []string{"ann", "eve", "tom"} {
			for i := range fsm.MaxTargets {
				c.apply(fsm.Target{ID: fmt.Sprint(name, i), Kind: "webhook", Address: "https://example.org/hangs"}.Command(fsm.HashSecret(name)))
			}
			for range 4 {
				c.doAs(name, add("l", name, "2000-01-01", "08:00"))
			}
		}
		c.apply(fsm.Target{ID: "good", Kind: "webhook", Address: "https://example.org/good"}.Command(fsm.HashSecret("bob")))
		c.doAs("bob", add("l", "bob", "2000-01-01", "08:01"))
		c.lead()
		time.Sleep(time.Minute)
		c.answers(func(m *fsm.Message) error {
			if m.Target == "good" {
				return nil
			}
			c.mu.Unlock()
			time.Sleep(postTimeout - time.Second)
			c.mu.Lock()
			return errors.New("no answer")
		})
		time.Sleep(8*time.Hour + time.Second)
		if all := strings.Join(c.attempts(), "\n"); !strings.Contains(all, "01T08:01:00 good") {
			t.Errorf("Bob's reminder was not sent at 08:01:\n%s", all)
		}
	})
}
