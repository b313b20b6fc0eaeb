package reminders

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// hookVersion is the cluster version that brought webhooks for changes.
const hookVersion = 3

// slowTarget takes each message at once, and confirms it after a delay.
type slowTarget struct {
	delay             time.Duration
	messages, changes atomic.Int64
}

func (s *slowTarget) confirm(ctx context.Context) error {
	select {
	case <-time.After(s.delay):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// leadFor runs the leader's jobs for an hour of virtual time, and applies their commands directly. The slow target s
// gets every message (Send) and every change for a webhook (Post). It counts each attempt, and confirms it after its
// delay.
func (c *cluster) leadFor(s *slowTarget) {
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Hour)
	defer cancel()
	Run(ctx, Leader{
		Replica: c.replica,
		Log:     slog.New(slog.DiscardHandler),
		Now:     func() (time.Time, error) { return c.now(), nil },
		Propose: func(typ machine.Type, _ string, payload []byte, reply func(fsm.Result, error)) {
			go func() { reply(c.apply(fsm.NewCommand(typ, payload)), nil) }()
		},
		Send: func(ctx context.Context, _ *fsm.Target, _ *fsm.Message) error {
			s.messages.Add(1)
			return s.confirm(ctx)
		},
		EncodeChange: func(*fsm.HookMessage) []byte { return nil }, // without it no change is posted; the body is unused
		Post: func(ctx context.Context, _ *fsm.Target, _ string, _ []byte) error {
			s.changes.Add(1)
			return s.confirm(ctx)
		},
	})
}

// An attempt may take a minute by mail, and 30 s by webhook. A target that confirms in that time gets the message once.
// A slower target gets it again.
func TestSlowTargetGetsAMessageOnce(t *testing.T) {
	for _, try := range []struct {
		kind  string
		delay time.Duration
		once  bool
	}{
		{"mail", 59 * time.Second, true},
		{"mail", 61 * time.Second, false},
		{"webhook", 29 * time.Second, true},
		{"webhook", 31 * time.Second, false},
	} {
		inCluster(t, func(c *cluster) {
			c.apply(fsm.Target{ID: "t1", Kind: try.kind, Address: "slow"}.Command("")) // queues a greeting
			target := &slowTarget{delay: try.delay}
			c.leadFor(target)

			if n := target.messages.Load(); n == 0 || (n == 1) != try.once {
				t.Errorf("a %s that confirms after %s got %d messages, want exactly one: %v", try.kind, try.delay, n, try.once)
			}
		})
	}
}

// A webhook that subscribes to changes, and confirms just within the limit of 30 s, gets a change only once.
func TestSlowHookGetsAChangeOnce(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.upgradeToVersion2()
		c.apply(fsm.NewCommand(fsm.TypeVersion, fsm.Version{ClusterVersion: hookVersion}.Encode()))
		c.addWebhook("t1", "https://example.org/a")
		if res := c.apply(fsm.ChooseChanges{Target: "t1", On: true}.Command("")); res.Code != todo.OK {
			t.Fatalf("turning changes on gave the code %d", res.Code)
		}
		c.do(addWithAlarm("bob", "a", "2000-01-02", "08:00"))

		target := &slowTarget{delay: 29 * time.Second}
		c.leadFor(target)

		if n := target.changes.Load(); n != 1 {
			t.Errorf("a hook that confirms after 29 s got one change %d times, want once", n)
		}
	})
}
