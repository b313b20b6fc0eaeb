package server

import (
	"context"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"todod/server/internal/calls"
)

// The leader's call to a new node fails for a reason that is not that node's. The node asks again, and joins.
func TestJoinSurvivesFailedCallBack(t *testing.T) {
	lasting := func(d time.Duration, errno syscall.Errno) func(*sim, time.Duration) error {
		return func(_ *sim, since time.Duration) error {
			if since >= d {
				return nil
			}
			return &net.OpError{Op: "dial", Net: "sim", Err: os.NewSyscallError("socket", errno)}
		}
	}
	cutOff := func(from ...string) func(*sim, time.Duration) error {
		return func(s *sim, since time.Duration) error {
			if since == 0 {
				s.net.cutOff("n1:70", peerAddrs(from))
				time.AfterFunc(downAfter+calls.Timeout+time.Millisecond, s.net.heal) // the answer still arrives in time
			}
			return nil
		}
	}
	for name, c := range map[string]struct {
		fault   func(s *sim, since time.Duration) error // called when n1 dials n4
		replace string
	}{
		"the leader is cut off":                         {fault: cutOff("n2", "n3", "n4")},
		"the leader is cut off before a replacement":    {fault: cutOff("n2", "n3"), replace: "n3"},
		"a connection is reset":                         {fault: lasting(time.Millisecond, syscall.ECONNRESET)},
		"the leader has no file descriptor for a while": {fault: lasting(2*downAfter, syscall.EMFILE)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t)
				var began atomic.Pointer[time.Time]
				s.set = func(cfg *Config) {
					id, dial := cfg.ID, cfg.Dial
					cfg.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
						if now := time.Now(); id == "n1" && addr == "n4:70" {
							began.CompareAndSwap(nil, &now)
							if err := c.fault(s, now.Sub(*began.Load())); err != nil {
								return nil, err
							}
						}
						return dial(ctx, addr)
					}
				}
				s.startCluster(3)
				token := s.createToken("n1", 1, c.replace)
				s.mustStart("n4", func(cfg *Config) { cfg.Join = []string{token} })
				n := s.node("n4")
				s.await("the answer", func() bool { return n.Err() != nil || n.group() != nil })
				if why := n.Err(); why != nil || began.Load() == nil {
					t.Fatalf("n4 ended with %v, called back: %v", why, began.Load() != nil)
				}
				s.awaitWrite("n4")
			})
		})
	}
}
