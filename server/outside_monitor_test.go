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

func withBeats(t *testing.T, size int, test func(*beatSim)) {
	synctest.Test(t, func(t *testing.T) {
		s := &beatSim{sim: newSim(t)}
		s.set = func(c *Config) {
			c.Logger = slog.New(slog.NewTextHandler(s, nil))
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
		s.within(3 * time.Second)
		test(s)
	})
}

func (s *beatSim) setURL(url string) {
	s.t.Helper()
	if err := adminError(s.leader().ChangeAccounts(s.t.Context(), fsm.SetSetting{Name: fsm.SettingHeartbeatURL, Value: url}, fsm.Root)); err != nil {
		s.t.Fatal(err)
	}
}

// within waits, and expects exactly these new records.
func (s *beatSim) within(wait time.Duration, want ...string) {
	s.t.Helper()
	time.Sleep(wait)
	synctest.Wait() // a tick may fall on this instant
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(s.got, want) {
		s.t.Errorf("got %q, want %q", s.got, want)
	}
	s.got = nil
}

func TestBeatsComeFromALeaderWithAMajority(t *testing.T) {
	withBeats(t, 3, func(s *beatSim) {
		old := s.leader().id
		s.setURL("a")
		s.within(3*time.Second, old+" a")
		s.isolate(old)
		s.await("a new leader", func() bool { l := s.leader(); return l != nil && l.id != old })
		heir := s.leader().id
		s.within(3*time.Second, heir+" a")
		s.within(60*time.Second, heir+" a") // a degraded cluster still beats
		s.isolate(heir)
		s.within(62 * time.Second)
	})
}

func TestBeatsFollowTheSettingAndTheDisks(t *testing.T) {
	withBeats(t, 1, func(s *beatSim) {
		s.setURL("a")
		s.within(3*time.Second, "n1 a")
		s.hangs.Store(true)
		s.setURL("b")
		s.within(3*time.Second, "n1 b")
		s.mustAddEntries("n1", 1)
		s.within(10*time.Second, "heartbeat failed, check")
		s.within(43 * time.Second) // no retry
		s.within(20*time.Second, "n1 b")
		s.hangs.Store(false)
		s.within(50*time.Second, "n1 b", "heartbeat works again")

		s.fillDisks(1 << 20)
		s.within(70 * time.Second)
		s.fillDisks(plentyOfSpace)
		s.within(15*time.Second, "n1 b")
		s.setURL("")
		s.within(70 * time.Second)
	})
}
