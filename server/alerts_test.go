package server

import (
	"context"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"
)

// A node that is down for longer than alert_after (8 s) causes one alert, and its return or removal causes another.
// wantAlertsWithin without a text expects no alert.
func TestAlertForANodeThatIsDown(t *testing.T) {
	withAlerts(t, 3, func(*Config) {}, func(s *alertSim) {
		// A short reboot is not reported.
		s.crash("n3")
		s.wantAlertsWithin(6 * time.Second)
		s.mustStart("n3", nil)
		s.wantAlertsWithin(4 * time.Second)

		// A longer outage is reported once, even if the leader restarts meanwhile.
		s.crash("n1")
		s.wantAlertsWithin(11*time.Second, "node n1 is down")
		old := s.resolve("leader")
		s.crash(old)
		s.mustStart(old, nil)
		s.wantAlertsWithin(13 * time.Second)
		s.mustStart("n1", nil)
		s.wantAlertsWithin(11*time.Second, "node n1 is back")

		// The removal of the node ends the problem too.
		s.crash("n1")
		s.wantAlertsWithin(11*time.Second, "node n1 is down")
		if err := s.node("n2").RemoveMember(context.Background(), "n1"); err != nil {
			s.t.Fatal(err)
		}
		s.wantAlertsWithin(3*time.Second, "node n1 is no longer a member")
	})
}

// When the majority is lost, one survivor sends one alert. Another alert follows when there is a leader again.
func TestAlertWithoutALeader(t *testing.T) {
	withAlerts(t, 5, func(*Config) {}, func(s *alertSim) {
		// Three of five nodes crash. The alert arrives only once its target can be reached.
		s.offline.Store(true)
		for _, id := range []string{"n4", "n5", "n1"} {
			s.crash(id)
		}
		s.wantAlertsWithin(14 * time.Second)
		s.offline.Store(false)
		s.wantAlertsWithin(10*time.Second, "n2: todod: the cluster has no leader. Node n2 finds 2 of 5 voters up.")

		// Neither a restart nor a node with a lower ID repeats the alert.
		s.crash("n3")
		s.crash("n2")
		s.mustStart("n2", nil)
		s.mustStart("n1", nil)
		s.wantAlertsWithin(13 * time.Second)

		for _, id := range []string{"n3", "n4", "n5"} {
			s.mustStart(id, nil)
		}
		s.wantAlertsWithin(10*time.Second, "the cluster has a leader again")
	})
}

func TestAlertWithoutALeaderWaitsForASlowTarget(t *testing.T) {
	withAlerts(t, 3, func(*Config) {}, func(s *alertSim) {
		s.delay.Store(int64(25 * time.Second))
		s.crash("n1")
		s.crash("n3")
		s.wantAlertsWithin(45*time.Second, "n2: todod: the cluster has no leader")
	})
}

// Alerts that could not be sent while the problem lasted must not arrive after its end.
func TestLateAlertIsDropped(t *testing.T) {
	withAlerts(t, 3, func(*Config) {}, func(s *alertSim) {
		s.offline.Store(true)
		s.isolate("n3")
		s.wantAlertsWithin(24 * time.Second) // the third attempt comes a minute after the second
		s.net.heal()
		s.wantAlertsWithin(5 * time.Second)
		s.offline.Store(false)
		s.wantAlertsWithin(60*time.Second, "node n3 is back")
	})
}

// A full disk, a problem with the certificates and failing backups each cause one alert, and another when they end.
func TestAlertsForUpkeep(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "backups")
	var refused atomic.Bool
	configure := func(c *Config) {
		c.Certificates = func() (problem string, expired bool) {
			if refused.Load() {
				return "the CA refuses", false
			}
			return "", false
		}
		if c.ID == "n2" {
			c.BackupDir, c.BackupEvery = dir, 4*time.Second
		}
	}
	withAlerts(t, 3, configure, func(s *alertSim) {
		s.mustAddEntries("n1", 1)
		s.disks["n3"].free.Store(0)
		s.wantAlertsWithin(12*time.Second, "the disk of node n3 is almost full")
		s.disks["n3"].free.Store(plentyOfSpace)
		s.wantAlertsWithin(12*time.Second, "the disk of node n3 has room again")

		refused.Store(true)
		s.wantAlertsWithin(12*time.Second, "the CA refuses")
		refused.Store(false)
		s.wantAlertsWithin(12*time.Second, "the certificates are in order again")

		// The backups fail while their folder is missing.
		if err := os.Rename(dir, dir+".away"); err != nil {
			s.t.Fatal(err)
		}
		s.wantAlertsWithin(16*time.Second, "backups fail on node n2. Error: the backup cannot be written")
		if err := os.Rename(dir+".away", dir); err != nil {
			s.t.Fatal(err)
		}
		s.wantAlertsWithin(8*time.Second, "backups no longer fail on node n2")
	})
}

// systemd starts a node with a full disk again a few seconds after each crash. Each outage is shorter than alert_after
// (8 s), but together they count as one problem, and are reported.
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
		s.disks[id].free.Store(plentyOfSpace)
		s.wantAlertsWithin(0, "node "+id+" is down")
		s.wantAlertsWithin(11*time.Second, "node "+id+" is back")

		// The old problem has ended, so one more short outage causes no alert.
		s.crash(id)
		s.wantAlertsWithin(4 * time.Second)
		s.mustStart(id, nil)
		s.wantAlertsWithin(12 * time.Second)
	})
}
