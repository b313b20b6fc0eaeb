package server

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/deploy/need"
)

// Nodes that cannot create a cluster log each reason once.
func TestBootstrapLogsEachObstacleOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		var log bytes.Buffer
		s.log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
		// The two nodes expect clusters of different sizes, 3 and 2, and n3 never starts.
		for i, id := range []string{"n1", "n2"} {
			s.mustStart(id, func(c *Config) { c.Join, c.BootstrapExpect = []string{"n1:80", "n2:80", "n3:80"}, 3-i })
		}
		synctest.Sleep(2 * time.Minute)

		for _, reason := range []string{
			"it has --bootstrap-expect 3, and this node 2",
			"it has --bootstrap-expect 2, and this node 3",
		} {
			if strings.Count(log.String(), reason) != 1 {
				t.Errorf("%q is not logged once:\n%s", reason, &log)
			}
		}
		if strings.Count(log.String(), "addr=n3:80") != 2 {
			t.Errorf("want one warning about n3 from each node:\n%s", &log)
		}
	})
}

// An unreachable member is reported as down. The log shows the address that was tried and the error.
func TestUnreachableMemberIsLogged_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		var log bytes.Buffer
		s.log = slog.New(slog.NewTextHandler(&log, nil))
		s.mustStart("n1", nil)
		s.mustStart("n2", func(c *Config) { c.Join, c.AdvertiseRaft = []string{"n1:80"}, "nat:70" })
		synctest.Sleep(2 * time.Minute)
		if strings.Count(log.String(), "nat:70") != 1 || !strings.Contains(log.String(), "connection refused") {
			t.Errorf("the log does not name nat:70 once, with its refused connection:\n%s", &log)
		}
	})
}
