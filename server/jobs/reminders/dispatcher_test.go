package reminders

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/fsm"
	"todod/fsm/machine"
)

// A message that cannot be delivered is retried for a day, always with the same ID, and then abandoned.
func TestFailedDeliveryIsRetried(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.addWebhook("t1", "https://example.org/a")
		c.startLeader()
		time.Sleep(time.Second) // the new target gets its greeting

		c.answerWith(func(*fsm.Message) error { return errors.New("it answered 500") })
		c.do(addWithAlarm("bob", "a", "2000-01-01", "08:00"))
		time.Sleep(48 * time.Hour)

		all := c.attempts()
		times, ids := []string{}, map[string]bool{}
		for _, line := range all {
			fields := strings.Fields(line) // the day and time, the target, the message's ID
			times = append(times, fields[0])
			ids[fields[2]] = true
		}
		expect(t, "attempts", strings.Join(times, " "),
			"01T08:00:00 01T08:00:10 01T08:01:10 01T08:06:10 01T08:36:10 01T10:36:10 01T16:36:10 02T04:36:10")
		if len(ids) != 1 {
			t.Errorf("the attempts have %d IDs, want 1", len(ids))
		}
		if state, _ := c.replica.Reminders(); state.Outbox != 0 || state.Failed != 1 {
			t.Errorf("the state is %+v, want an empty outbox and one failed message", state)
		}
	})
}

// A target's error decides how often a reminder is tried in the two hours after its alarm, and whether the target is
// turned off. The usual pauses allow five attempts, and a target can only lengthen them.
func TestTargetErrorControlsRetries(t *testing.T) {
	for what, test := range map[string]struct {
		err      error
		attempts int
		off      string // why the target is turned off, if it is
	}{
		"refused":         {&Failed{Reason: "it answered 400", Final: true}, 1, ""},
		"gone":            {&Failed{Reason: "it answered 410", Gone: true}, 1, "it answered 410"},
		"asks to wait":    {&Failed{Reason: "it answered 429", After: 90 * time.Minute}, 2, ""},
		"asks too much":   {&Failed{Reason: "it answered 429", After: 1000 * time.Hour}, 1, ""},
		"asks too little": {&Failed{Reason: "it answered 429", After: time.Second}, 5, ""},
	} {
		t.Run(what, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.addWebhook("t1", "https://example.org/a")
				c.startLeader()
				time.Sleep(time.Second) // the new target gets its greeting

				c.answerWith(func(*fsm.Message) error { return test.err })
				c.do(addWithAlarm("bob", "a", "2000-01-01", "08:00"))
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

// A target that hangs does not delay the others, and gets one message at a time.
func TestHungTargetDoesNotDelayOthers(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.addWebhook("good", "https://good.example")
		c.addWebhook("hangs", "https://hangs.example")
		c.startLeader()
		time.Sleep(time.Second) // the new targets get their greetings

		c.answerWith(func(m *fsm.Message) error {
			if m.Target != "hangs" {
				return nil
			}
			c.delayAnswer(10 * time.Second)
			return errors.New("no answer")
		})
		c.do(addWithAlarm("bob", "a", "2000-01-01", "08:00"), addWithAlarm("bob", "b", "2000-01-01", "08:00"),
			addWithAlarm("bob", "c", "2000-01-01", "08:00"))
		time.Sleep(8*time.Hour + time.Second) // until just after the alarms

		counts := map[string]int{}
		for _, line := range c.attempts() {
			target := strings.Fields(line)[1]
			counts[target]++
		}
		if counts["good"] != 3 || counts["hangs"] != 1 {
			t.Errorf("the attempts by target are %v, want 3 for good and 1 for hangs", counts)
		}
	})
}

// If a leader stops while sending or before the outcome is recorded, the next leader resends the message with the same ID.
func TestNextLeaderSendsAgain(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.addWebhook("t1", "https://example.org/a")
		c.startLeader()
		time.Sleep(time.Second) // the new target gets its greeting
		c.do(addWithAlarm("bob", "a", "2000-01-01", "08:00"))

		// The target takes the message, but the cluster refuses the command that records this.
		c.answerWith(func(*fsm.Message) error { c.refuse.Store(true); return nil })
		time.Sleep(8*time.Hour + time.Second)

		c.stopLeader()
		c.refuse.Store(false)
		c.answerWith(nil)
		c.startLeader()
		time.Sleep(time.Minute)
		all := c.attempts()
		messageID := func(attempt string) string { return strings.Fields(attempt)[2] }
		if len(all) != 2 || messageID(all[0]) != messageID(all[1]) {
			t.Errorf("the attempts are %v, want two with the same ID", all)
		}
		expect(t, "it rang", c.rang(), "01T08:00 a")
	})
}

// Messages wait while maxSends are being sent, however often new ones arrive.
func TestDeliveriesAreLimited(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for i := range maxSends {
			c.addWebhook(fmt.Sprint("t", i), fmt.Sprintf("https://%d.example", i))
		}
		c.startLeader()
		time.Sleep(time.Second) // the new targets get their greetings

		// The deliveries of 08:00 take three minutes, so they still run when the test counts at 08:02.
		c.answerWith(func(*fsm.Message) error {
			c.delayAnswer(3 * time.Minute)
			return nil
		})
		c.do(addWithAlarm("bob", "a", "2000-01-01", "08:00"), addWithAlarm("bob", "b", "2000-01-01", "08:00"),
			addWithAlarm("bob", "c", "2000-01-01", "08:01"))
		time.Sleep(8*time.Hour + 2*time.Minute)
		if n := len(c.attempts()); n != maxSends {
			t.Errorf("%d messages are being sent, want %d", n, maxSends)
		}
	})
}

// A delivery that finishes while the outbox is being read is not started again.
func TestDeliveredMessageIsNotResent_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	const messages = 500
	inCluster(t, func(c *cluster) {
		var sent atomic.Int64
		p := newDispatcher(Leader{Replica: c.replica,
			Now:  func() (time.Time, error) { return c.now(), nil },
			Send: func(context.Context, *fsm.Target, *fsm.Message) error { sent.Add(1); return nil },
			Propose: func(typ machine.Type, _ string, payload []byte, reply func(fsm.Result, error)) {
				reply(c.apply(machine.Command{Type: typ, Version: 1, Payload: payload}), nil)
			},
		})

		// Read the outbox in a tight loop, to race with the end of each delivery.
		for i := range messages {
			c.addWebhook("t1", fmt.Sprint("https://example.org/", i)) // a new address queues a greeting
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

// Everybody's targets are at one service. Three people have the most targets allowed, and all of those hang from 08:00
// on. Bob's reminder of 08:01 is still sent on time.
func TestHungTargetsDelayNoOtherPerson(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.addPeople("ann", "eve", "tom", "bob")
		for _, name := range []string{"ann", "eve", "tom"} {
			for i := range fsm.MaxTargets {
				hung := fsm.Target{ID: fmt.Sprint(name, i), Kind: "webhook", Address: "https://example.org/hangs"}
				c.apply(hung.Command(fsm.HashSecret(name)))
			}
			for range 4 {
				c.doAs(name, addWithAlarm("l", name, "2000-01-01", "08:00"))
			}
		}
		c.apply(fsm.Target{ID: "good", Kind: "webhook", Address: "https://example.org/good"}.Command(fsm.HashSecret("bob")))
		c.doAs("bob", addWithAlarm("l", "bob", "2000-01-01", "08:01"))
		c.startLeader()
		time.Sleep(time.Minute) // the new targets get their greetings

		c.answerWith(func(m *fsm.Message) error {
			if m.Target == "good" {
				return nil
			}
			c.delayAnswer(postTimeout - time.Second)
			return errors.New("no answer")
		})
		time.Sleep(8*time.Hour + time.Second)
		if all := strings.Join(c.attempts(), "\n"); !strings.Contains(all, "01T08:01:00 good") {
			t.Errorf("Bob's reminder was not sent at 08:01:\n%s", all)
		}
	})
}
