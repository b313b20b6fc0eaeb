package consensus

import (
	"slices"
	"time"
)

// clockComparison compares a node's clock with the median of all clocks.
type clockComparison struct {
	offset time.Duration // how far the node's clock is ahead of the median, 0 while that is unknown
	known  bool          // a majority's clocks are known
	wall   time.Time     // the node's clock at the comparison
	at     time.Time     // the monotonic time of the comparison
}

// compareWithMedian compares the node's clock with the median. ahead holds the offset of each known clock from the
// node's clock, including its own. all is the total number of clocks.
func compareWithMedian(wall time.Time, ahead []time.Duration, all int) *clockComparison {
	c := &clockComparison{known: len(ahead) > all/2, wall: wall.Round(0), at: time.Now()}
	if c.known {
		c.offset = -median(ahead)
	}
	return c
}

// now returns the median time of all clocks. Jumps of the node's clock do not affect it.
func (c *clockComparison) now() time.Time { return c.wall.Add(time.Since(c.at) - c.offset) }

// step returns how far the node's clock has jumped since the comparison. wall is its current reading.
func (c *clockComparison) step(wall time.Time) time.Duration {
	return wall.Round(0).Sub(c.wall) - time.Since(c.at)
}

func median(d []time.Duration) time.Duration {
	slices.Sort(d)
	mid := len(d) / 2
	if len(d)%2 == 1 {
		return d[mid]
	}
	return d[mid-1] + (d[mid]-d[mid-1])/2
}
