package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
)

// alertSim is a cluster with one target, and an alert_after of 8 s.
type alertSim struct {
	*sim
	offline atomic.Bool  // the target cannot be reached
	delay   atomic.Int64 // how long it takes to answer an alert
	mu      sync.Mutex
	got     []string // "SENDER: TITLE. TEXT"
}

// withAlerts runs a test in virtual time on a cluster that sends an alert when a problem has lasted 8 s. The alerts are
// recorded in s.got instead of sent. set changes the Config of each node.
func withAlerts(t *testing.T, size int, set func(*Config), test func(*alertSim)) {
	synctest.Test(t, func(t *testing.T) {
		s := &alertSim{sim: newSim(t)}
		s.set = func(c *Config) {
			set(c)
			// send stands for the alerts' target. A test makes it slow with s.delay, and unreachable with s.offline.
			c.send = func(ctx context.Context, _ *fsm.Target, m *fsm.Message) error {
				if m.Alert == nil { // other messages are not recorded
					return nil
				}
				if delay := time.Duration(s.delay.Load()); delay > 0 {
					select {
					case <-time.After(delay):
					case <-ctx.Done():
						return ctx.Err()
					}
				}

				s.mu.Lock()
				defer s.mu.Unlock()
				if s.offline.Load() {
					return errors.New("no route")
				}
				s.got = append(s.got, fmt.Sprintf("%s: %s. %s", c.ID, m.Alert.Title, m.Alert.Text))
				return nil
			}
		}

		s.startCluster(size)
		// Alerts need a target to go to. Its kind does not matter, because send replaces the delivery.
		for _, cmd := range []fsm.AccountCommand{
			fsm.Target{ID: "t", Kind: "ntfy"},
			fsm.SetSetting{Name: fsm.SettingAlertAfter, Value: "8s"},
		} {
			if err := adminError(s.node("n1").ChangeAccounts(t.Context(), cmd, fsm.Root)); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(2 * time.Second)
		test(s)
	})
}

// wantAlertsWithin waits, and expects exactly one new alert for each text.
func (s *alertSim) wantAlertsWithin(wait time.Duration, want ...string) {
	s.t.Helper()
	synctest.Sleep(wait) // a tick may fall on this instant
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.EqualFunc(s.got, want, strings.Contains) {
		s.t.Errorf("got the alerts %q, want %q", s.got, want)
	}
	s.got = nil
}
