package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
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

func withAlerts(t *testing.T, size int, set func(*Config), test func(*alertSim)) {
	synctest.Test(t, func(t *testing.T) {
		s := &alertSim{sim: newSim(t)}
		s.set = func(c *Config) {
			set(c)
			c.send = func(ctx context.Context, _ *fsm.Target, m *fsm.Message) error {
				if delay := time.Duration(s.delay.Load()); delay > 0 && m.Alert != nil {
					select {
					case <-time.After(delay):
					case <-ctx.Done():
						return ctx.Err()
					}
				}

				s.mu.Lock()
				defer s.mu.Unlock()
				if m.Alert != nil && s.offline.Load() {
					return errors.New("no route")
				} else if m.Alert != nil {
					s.got = append(s.got, fmt.Sprintf("%s: %s. %s", c.ID, m.Alert.Title, m.Alert.Text))
				}
				return nil
			}
		}
		s.startCluster(size)
		for _, cmd := range []fsm.AccountCommand{fsm.Target{ID: "t", Kind: "ntfy"}, fsm.SetSetting{Name: fsm.SettingAlertAfter, Value: "8s"}} {
			if err := adminError(s.node("n1").ChangeAccounts(t.Context(), cmd, fsm.Root)); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(2 * time.Second)
		test(s)
	})
}

// within waits, and expects exactly one new alert for each text.
func (s *alertSim) within(wait time.Duration, want ...string) {
	s.t.Helper()
	time.Sleep(wait)
	synctest.Wait() // a tick may fall on this instant
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.EqualFunc(s.got, want, strings.Contains) {
		s.t.Errorf("got the alerts %q, want %q", s.got, want)
	}
	s.got = nil
}

func TestAlertForANodeThatIsDown(t *testing.T) {
	withAlerts(t, 3, func(*Config) {}, func(s *alertSim) {
		s.crash("n3")
		s.within(6 * time.Second)
		s.mustStart("n3", nil) // a reboot
		s.within(4 * time.Second)
		s.crash("n1")
		s.within(11*time.Second, "node n1 is down")
		old := s.resolve("leader")
		s.crash(old)
		s.mustStart(old, nil)
		s.within(13 * time.Second)
		s.mustStart("n1", nil)
		s.within(11*time.Second, "node n1 is back")
		s.crash("n1")
		s.within(11*time.Second, "node n1 is down")
		if err := s.node("n2").RemoveMember(context.Background(), "n1"); err != nil {
			s.t.Fatal(err)
		}
		s.within(3*time.Second, "node n1 is no longer a member")
	})
}

func TestAlertWithoutALeader(t *testing.T) {
	withAlerts(t, 5, func(*Config) {}, func(s *alertSim) {
		s.offline.Store(true)
		for _, id := range []string{"n4", "n5", "n1"} {
			s.crash(id)
		}
		s.within(14 * time.Second)
		s.offline.Store(false)
		s.within(10*time.Second, "n2: todod: the cluster has no leader. Node n2 finds 2 of 5 voters up.")
		s.crash("n3")
		s.crash("n2") // neither a restart nor a node with a lower ID repeats it
		s.mustStart("n2", nil)
		s.mustStart("n1", nil)
		s.within(13 * time.Second)
		for _, id := range []string{"n3", "n4", "n5"} {
			s.mustStart(id, nil)
		}
		s.within(10*time.Second, "the cluster has a leader again")
	})
}

func TestAlertWithoutALeaderWaitsForASlowTarget(t *testing.T) {
	withAlerts(t, 3, func(*Config) {}, func(s *alertSim) {
		s.delay.Store(int64(25 * time.Second))
		s.crash("n1")
		s.crash("n3")
		s.within(45*time.Second, "n2: todod: the cluster has no leader")
	})
}

// Alerts that could not be sent while the problem lasted must not arrive after its end.
func TestLateAlertIsDropped(t *testing.T) {
	withAlerts(t, 3, func(*Config) {}, func(s *alertSim) {
		s.offline.Store(true)
		s.isolate("n3")
		s.within(24 * time.Second) // the third attempt comes a minute after the second
		s.net.heal()
		s.within(5 * time.Second)
		s.offline.Store(false)
		s.within(60*time.Second, "node n3 is back")
	})
}

func TestAlertsForUpkeep(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "backups")
	var refused atomic.Bool
	withAlerts(t, 3, func(c *Config) {
		c.Certificates = func() (string, bool) {
			if refused.Load() {
				return "the CA refuses", false
			}
			return "", false
		}
		if c.ID == "n2" {
			c.BackupDir, c.BackupEvery = dir, 4*time.Second
		}
	}, func(s *alertSim) {
		s.mustAdd("n1", 1)
		s.disks["n3"].free.Store(0)
		s.within(12*time.Second, "the disk of node n3 is almost full")
		s.disks["n3"].free.Store(plenty)
		s.within(12*time.Second, "the disk of node n3 has room again")
		refused.Store(true)
		s.within(12*time.Second, "the CA refuses")
		refused.Store(false)
		s.within(12*time.Second, "the certificates are in order again")
		if err := os.Rename(dir, dir+".away"); err != nil {
			s.t.Fatal(err)
		}
		s.within(16*time.Second, "backups fail on node n2. Error: the backup cannot be written")
		if err := os.Rename(dir+".away", dir); err != nil {
			s.t.Fatal(err)
		}
		s.within(8*time.Second, "backups no longer fail on node n2")
	})
}

// systemd starts a node again a few seconds after each crash.
func TestAlertForANodeThatKeepsCrashing(t *testing.T) {
	withAlerts(t, 3, func(*Config) {}, func(s *alertSim) {
		id := s.followers()[0]
		s.disks[id].free.Store(0)
		for range 10 {
			s.crash(id)
			time.Sleep(2 * time.Second)
			s.mustStart(id, nil)
			time.Sleep(2 * time.Second)
		}
		s.disks[id].free.Store(plenty)
		s.within(0, "node "+id+" is down")
		s.within(11*time.Second, "node "+id+" is back")

		s.crash(id) // the old problem has ended, so this one begins at zero
		s.within(4 * time.Second)
		s.mustStart(id, nil)
		s.within(12 * time.Second)
	})
}
