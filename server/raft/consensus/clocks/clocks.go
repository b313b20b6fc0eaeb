// Package clocks compares the clock of a node with those of others.
package clocks

import (
	"slices"
	"time"
)

// Comparison compares a node's clock with the median of all clocks.
type Comparison struct {
	Offset time.Duration // how far the node's clock is ahead of the median, 0 while that is unknown
	Known  bool          // a majority's clocks are known
	Wall   time.Time     // the node's clock at the comparison
	At     time.Time     // the monotonic time of the comparison
}

// Compare compares the node's clock with the median. ahead holds the offset of each known clock from the node's clock, including
// its own. all is the total number of clocks.
func Compare(wall time.Time, ahead []time.Duration, all int) *Comparison {
	c := &Comparison{Known: len(ahead) > all/2, Wall: wall.Round(0), At: time.Now()}
	if c.Known {
		c.Offset = -median(ahead)
	}
	return c
}

// Now returns the median time of all clocks. Jumps of the node's clock do not affect it.
func (c *Comparison) Now() time.Time { return c.Wall.Add(time.Since(c.At) - c.Offset) }

// Step returns how far the node's clock has jumped since the comparison. wall is its current reading.
func (c *Comparison) Step(wall time.Time) time.Duration {
	return wall.Round(0).Sub(c.Wall) - time.Since(c.At)
}

func median(d []time.Duration) time.Duration {
	slices.Sort(d)
	mid := len(d) / 2
	if len(d)%2 == 1 {
		return d[mid]
	}
	return d[mid-1] + (d[mid]-d[mid-1])/2
}
