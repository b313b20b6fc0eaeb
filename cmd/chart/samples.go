// Package chart draws how a run under load went, second by second, as one page of HTML that needs nothing else. todod bench and
// deploy/chaos use it.
package chart

import (
	"slices"
	"sync"
	"time"
)

// Tape collects the operations of a run in intervals of Step. It may be used from several goroutines.
type Tape struct {
	Step time.Duration

	mu     sync.Mutex
	now    int // the interval that times and failed are of
	times  []time.Duration
	failed int
	past   []Point
}

// Point is one interval of a run.
type Point struct {
	At     float64 `json:"at_s"` // when it began
	Good   float64 `json:"ops_per_s"`
	Failed float64 `json:"failed_per_s"`
	P50    float64 `json:"p50_ms"`
	P99    float64 `json:"p99_ms"`
	Max    float64 `json:"max_ms"`
}

// Note adds an operation that ended at a time since the beginning of the run.
func (t *Tape) Note(at, took time.Duration, good bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now := int(at / t.Step); now > t.now {
		t.turn(now)
	}
	if good {
		t.times = append(t.times, took)
	} else {
		t.failed++
	}
}

// turn ends an interval, and those up to now, in which nothing happened. Called with mu held.
func (t *Tape) turn(now int) {
	each := t.Step.Seconds()
	p := Point{At: float64(t.now) * each, Good: float64(len(t.times)) / each, Failed: float64(t.failed) / each}
	if n := len(t.times); n > 0 {
		slices.Sort(t.times)
		p.P50, p.P99, p.Max = Millis(t.times[n/2]), Millis(t.times[n*99/100]), Millis(t.times[n-1])
	}
	t.past = append(t.past, p)
	for t.now++; t.now < now; t.now++ {
		t.past = append(t.past, Point{At: float64(t.now) * each})
	}
	t.times, t.failed = t.times[:0], 0
}

// Points returns all intervals so far.
func (t *Tape) Points() []Point {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.turn(t.now + 1)
	return slices.Clone(t.past)
}

// Millis returns a duration in milliseconds.
func Millis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
