package consensus

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// The election timeout follows the speed of the disks. A running timer is restarted only when the timeout has fallen
// far below its peak, and has stayed there for twice its new value.
func TestOnlyALastingFallRestartsTheTimer(t *testing.T) {
	const fast, slow = 500 * time.Millisecond, 10 * time.Second
	for _, c := range []struct {
		name     string
		timeouts []time.Duration // one every 400 ms
		want     []int           // the indexes of those that restart the timer
	}{
		{"recovered disks", []time.Duration{slow, fast, fast, fast, fast, fast, fast, fast}, []int{3}},
		{"a gradual recovery", []time.Duration{slow, slow / 2, slow / 4, slow / 8, fast, fast}, []int{5}},
		{"short dips", []time.Duration{slow, fast, fast, slow, fast, fast, slow}, nil},
		{"doublings on fast disks", []time.Duration{fast, 2 * fast, 4 * fast, fast, fast, fast, fast}, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			var peak timeoutPeak
			var got []int
			for i, timeout := range c.timeouts {
				restarts := peak.record(timeout)
				if restarts {
					got = append(got, i)
				}
				time.Sleep(400 * time.Millisecond)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s: the timer restarts at %v, want %v", c.name, got, c.want)
			}
		})
	}
}
