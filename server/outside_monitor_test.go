package server

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"todod/fsm"
)

// beatSim is a cluster with a monitor.
type beatSim struct {
	*sim
	hangs atomic.Bool
	mu    sync.Mutex
	got   []string // "SENDER URL" for each beat, and the first words of each log line about beats
}

func (s *beatSim) record(what string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.got = append(s.got, what)
}

// Write receives the log.
func (s *beatSim) Write(line []byte) (int, error) {
	for _, text := range []string{"heartbeat failed, check", "heartbeat works again"} {
		if strings.Contains(string(line), text) {
			s.record(text)
		}
	}
	return len(line), nil
}

// withBeats runs a test in virtual time on a cluster whose beats, the leader's regular calls to an outside monitor, are
// recorded as "SENDER URL" instead of sent. While the test sets s.hangs, the monitor does not answer, so each beat times
// out.
func withBeats(t *testing.T, size int, test func(*beatSim)) {
	synctest.Test(t, func(t *testing.T) {
		s := &beatSim{sim: newSim(t)}
		s.set = func(c *Config) {
			c.Logger = slog.New(slog.NewTextHandler(s, nil)) // s records the log lines about beats too
			c.beat = func(ctx context.Context, to string) error {
				s.record(c.ID + " " + to)
				if !s.hangs.Load() {
					return nil
				}
				<-ctx.Done()
				return errors.New("no answer in time")
			}
		}
		s.startCluster(size)
		s.wantRecordsWithin(3 * time.Second) // expects no beat in these 3 s, because no monitor's URL is set yet
		test(s)
	})
}

func (s *beatSim) setURL(url string) {
	s.t.Helper()
	setting := fsm.SetSetting{Name: fsm.SettingHeartbeatURL, Value: url}
	if err := adminError(s.leader().ChangeAccounts(s.t.Context(), setting, fsm.Root)); err != nil {
		s.t.Fatal(err)
	}
}

// wantRecordsWithin waits, and expects exactly these new records.
func (s *beatSim) wantRecordsWithin(wait time.Duration, want ...string) {
	s.t.Helper()
	synctest.Sleep(wait) // a tick may fall on this instant
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(s.got, want) {
		s.t.Errorf("got %q, want %q", s.got, want)
	}
	s.got = nil
}

// The leader calls an outside monitor every minute, but only while it has a majority. A call is recorded as "SENDER URL".
func TestBeatsComeFromALeaderWithAMajority(t *testing.T) {
	withBeats(t, 3, func(s *beatSim) {
		old := s.leader().id
		s.setURL("a")
		s.wantRecordsWithin(3*time.Second, old+" a")

		s.isolate(old)
		s.await("a new leader", func() bool { l := s.leader(); return l != nil && l.id != old })
		heir := s.leader().id
		s.wantRecordsWithin(3*time.Second, heir+" a")
		s.wantRecordsWithin(60*time.Second, heir+" a") // a degraded cluster still beats

		// No majority is left, so nobody calls.
		s.isolate(heir)
		s.wantRecordsWithin(62 * time.Second)
	})
}

// The leader calls an outside monitor every minute, while a URL is set and the disks take writes. The records are
// "SENDER URL" for a call, and the log lines about calls.
func TestBeatsFollowTheSettingAndTheDisks(t *testing.T) {
	withBeats(t, 1, func(s *beatSim) {
		s.setURL("a")
		s.wantRecordsWithin(3*time.Second, "n1 a")

		// A new URL is called at once. A monitor that hangs blocks no write, and its failure is logged only once.
		s.hangs.Store(true)
		s.setURL("b")
		s.wantRecordsWithin(3*time.Second, "n1 b")
		s.mustAddEntries("n1", 1)
		s.wantRecordsWithin(10*time.Second, "heartbeat failed, check")
		s.wantRecordsWithin(43 * time.Second) // no retry before the minute is over
		s.wantRecordsWithin(20*time.Second, "n1 b")
		s.hangs.Store(false)
		s.wantRecordsWithin(50*time.Second, "n1 b", "heartbeat works again")

		// The calls pause while the disk is nearly full.
		s.fillDisks(1 << 20)
		s.wantRecordsWithin(70 * time.Second)
		s.fillDisks(plentyOfSpace)
		s.wantRecordsWithin(15*time.Second, "n1 b")

		// Without a URL, the calls end.
		s.setURL("")
		s.wantRecordsWithin(70 * time.Second)
	})
}
