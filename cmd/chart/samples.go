// Package chart plots the throughput and latency of a load test as a self-contained HTML page. todod bench and deploy/chaos use
// it.
package chart

import (
	"slices"
	"sync"
	"time"
)

// Recorder collects the operations of a run in intervals of Step. It may be used from several goroutines.
type Recorder struct {
	Step time.Duration

	mu     sync.Mutex
	now    int // the current interval, to which times and failed belong
	times  []time.Duration
	failed int
	past   []Point
}

// Point is one interval of a run.
type Point struct {
	At     float64 `json:"at_s"` // start of the interval
	Good   float64 `json:"ops_per_s"`
	Failed float64 `json:"failed_per_s"`
	P50    float64 `json:"p50_ms"`
	P99    float64 `json:"p99_ms"`
	Max    float64 `json:"max_ms"`
}

// Note records an operation. at is its end time, measured from the start of the run.
func (t *Recorder) Note(at, took time.Duration, good bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now := int(at / t.Step); now > t.now {
		t.advance(now)
	}
	if good {
		t.times = append(t.times, took)
	} else {
		t.failed++
	}
}

// advance closes the current interval and adds empty intervals up to now. The caller holds mu.
func (t *Recorder) advance(now int) {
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
func (t *Recorder) Points() []Point {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.advance(t.now + 1)
	return slices.Clone(t.past)
}

// Millis returns a duration in milliseconds.
func Millis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
