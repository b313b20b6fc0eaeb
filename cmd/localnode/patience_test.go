package localnode

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestPatienceCountsFromTheLastProgress(t *testing.T) {
	for _, c := range []struct {
		name     string
		state    func(second int) int
		succeeds int // the second from which the condition holds
		want     int // the second in which the wait ends
	}{
		{"no progress", func(int) int { return 0 }, 100, 10},
		{"progress for 25 s", func(s int) int { return min(s, 25) }, 100, 35},
		{"two states in turn", func(s int) int { return s % 2 }, 100, 11},
		{"endless change", func(s int) int { return s }, 100, 50},
		{"a slow success", func(s int) int { return s / 9 }, 40, 40},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			seconds := func() int { return int(time.Since(began).Seconds()) }
			err := UntilStalled(10*time.Second, func() error {
				if seconds() >= c.succeeds {
					return nil
				}
				return fmt.Errorf("state %d", c.state(seconds()))
			})
			if seconds() != c.want || errors.Is(err, ErrStop) != (c.want < c.succeeds) {
				t.Errorf("%s: the wait ended after %d s with %v, want %d s", c.name, seconds(), err, c.want)
			}
		})
	}
}
