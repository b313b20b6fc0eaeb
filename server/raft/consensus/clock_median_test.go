package consensus

import (
	"testing"
	"testing/synctest"
	"time"
)

// compareWithMedian takes the median of the clocks as the time, if a majority of them is known, and otherwise the
// node's own clock. That time keeps running, and step measures a later jump of the node's clock.
func TestCompareWithMedian(t *testing.T) {
	const year = 365 * 24 * time.Hour
	for name, c := range map[string]struct {
		ownError  time.Duration   // of the node's clock, against the true time
		ahead     []time.Duration // each known clock against the node's, which comes first
		clocks    int             // known or not
		wantError time.Duration   // of the resulting time
	}{
		"all agree":                 {0, []time.Duration{0, 0, 0}, 3, 0},
		"the node's is ahead":       {year, []time.Duration{0, -year, -year}, 3, 0},
		"another one is ahead":      {0, []time.Duration{0, year, 0}, 3, 0},
		"two clocks differ":         {time.Hour, []time.Duration{0, -time.Hour}, 2, time.Hour / 2},
		"no majority is known":      {time.Hour, []time.Duration{0}, 3, time.Hour},
		"the node's is one of four": {time.Hour, []time.Duration{0, -time.Hour, -time.Hour}, 4, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := compareWithMedian(time.Now().Add(c.ownError), c.ahead, c.clocks)
			time.Sleep(time.Minute)
			if off := time.Until(got.now()); off != c.wantError {
				t.Errorf("%s: the median is off by %s, want %s", name, off, c.wantError)
			}
			if step := got.step(time.Now().Add(c.ownError + time.Second)); step != time.Second {
				t.Errorf("%s: the clock was set by %s, want a second", name, step)
			}
		})
	}
}
