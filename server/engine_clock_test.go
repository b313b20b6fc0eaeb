package server

import (
	"context"
	"fmt"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/fsm"
	"todod/fsm/todo"
)

// A leader whose clock jumps two years ahead never stamps a command with that time, even between two checks of the other clocks.
func TestNoTimestampAfterClockJump_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	const twoYears = 2 * 365 * 24 * time.Hour
	// The clocks are compared at each ping. phase moves the jump through the time between two pings.
	for phase := time.Duration(0); phase < pingEvery; phase += 30 * time.Millisecond {
		t.Run(fmt.Sprint(phase), func(t *testing.T) {
			withCluster(t, 3, func(t *testing.T, s *sim) {
				ahead := s.resolve("leader")
				s.mustAddEntries(ahead, 1)
				time.Sleep(time.Second + phase)
				s.skew[ahead].Store(int64(twoYears))
				for began := time.Now(); time.Since(began) < time.Second; time.Sleep(25 * time.Millisecond) {
					res, err := s.add(ahead, "bob", WriteOptions{})
					if err == nil && res.Time > time.Now().Add(maxClockOffset).UnixMilli() {
						t.Fatalf("got a future timestamp %s after the clock jump", time.Since(began))
					}
				}

				// By now another node leads, and the cluster's time is still right.
				if took := s.awaitWrite(ahead); took > time.Second {
					t.Errorf("a write took %s, want at most 1s", took)
				}
				if l := s.resolve("leader"); l == ahead {
					t.Error("the node with the wrong clock still leads")
				}
				for _, id := range s.running() {
					if d := time.Until(time.UnixMilli(s.node(id).group().replica.Time())); d > maxClockOffset {
						t.Errorf("the cluster time at %s is %s ahead", id, d)
					}
				}
			})
		})
	}
}

// Nobody is signed out at a node whose clock jumps two years ahead, also between two checks of the other clocks.
func TestClockJumpKeepsSessions(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		ctx, sessionHash := context.Background(), fsm.HashSecret("eve")
		person := s.signIn("n1", "ann")
		// The session would expire after 30 idle days.
		session := fsm.Credential{Hash: sessionHash, Person: person, Idle: 30 * 24 * time.Hour.Milliseconds()}
		res, err := s.node("n1").ChangeAccounts(ctx, fsm.SignIn{Credential: session}, fsm.HashSecret("ann"))
		if err != nil || res.Code != todo.OK {
			t.Fatalf("signing in gave code %d, %v, want OK", res.Code, err)
		}

		s.skew["n2"].Store(int64(2 * 365 * 24 * time.Hour))
		for began := time.Now(); time.Since(began) < time.Second; time.Sleep(10 * time.Millisecond) {
			v, err := s.node("n2").Read(ctx, ReadOptions{Level: Linearizable, Principal: sessionHash})
			if err != nil {
				t.Fatalf("%s after the clock was set: %v", time.Since(began), err)
			}
			v.Close()
		}
	})
}

// The leader's clock is two years ahead for a while. Neither the answer that is kept under an idempotency key nor the
// list's process on the leader expires because of that.
func TestClockJumpExpiresNothing(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		ctx := context.Background()
		ahead := s.resolve("leader")
		const key = "a key of the year before"
		writeWithKey := func(id string) (code todo.Code, replayed bool, err error) {
			res, err := s.node(id).Write(ctx, addCommand("bob", "kept"), WriteOptions{Key: key})
			return res.Code, res.Replayed, err
		}
		if code, replayed, err := writeWithKey(ahead); err != nil || code != todo.OK || replayed {
			t.Fatalf("the first keyed write gave code %d, replayed %v, %v, want OK and no replay", code, replayed, err)
		}
		s.acked = append(s.acked, "kept") // no other goroutine is running

		// The clock jumps, and another node takes over. Each repetition of the write gets the stored answer.
		s.skew[ahead].Store(int64(2 * 365 * 24 * time.Hour))
		s.await("another leads", func() bool { return s.resolve("leader") != ahead })
		for range 5 { // at the skewed node and at the others
			for _, id := range s.running() {
				if code, replayed, err := writeWithKey(id); err != nil || code != todo.OK || !replayed {
					t.Errorf("sent again at %s: %v, replayed %v, %v", id, code, replayed, err)
				}
			}
			time.Sleep(time.Second)
		}
		other := s.resolve("leader")
		hasProcess := func(id string) bool { return s.node(id).group().Leadership().HasProcess("bob") }
		if !hasProcess(other) {
			t.Error("the list has no process at the new leader")
		}

		// The clock is corrected, and its node leads again.
		s.skew[ahead].Store(0)
		s.await("the clock is right again", func() bool {
			return s.node(other).Transfer(ctx, ahead) == nil && s.resolve("leader") == ahead
		})
		if code, replayed, err := writeWithKey(ahead); err != nil || code != todo.OK || !replayed {
			t.Errorf("sent again at the old leader: %v, replayed %v, %v", code, replayed, err)
		}
		time.Sleep(10 * time.Second) // less than the idle timeout of a list process
		if !hasProcess(ahead) {
			t.Error("the list has no process any more")
		}

		// Every node has the write once, and no time in the future.
		for _, id := range s.running() {
			v, err := s.node(id).Read(ctx, ReadOptions{Level: Linearizable})
			if err != nil {
				t.Fatal(err)
			}
			if l, ok := v.List("bob"); !ok || l.Entries != 1 {
				t.Errorf("%s has the list %+v, want 1 entry", id, l)
			}
			v.Close()
			if d := time.Until(time.UnixMilli(s.node(id).group().replica.Time())); d > maxClockOffset {
				t.Errorf("the cluster time at %s is %s ahead", id, d)
			}
		}
	})
}
