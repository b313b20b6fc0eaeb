// Package reminders fires and delivers the reminders of to-dos. It runs on the leader only.
//
// An alarm rings when the command that fires it is applied, which happens once. Only then is anything sent. The outbox is part
// of the replicated state, so the next leader continues where this one stopped. A message that both of them send has the same
// ID each time.
package reminders

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"todod/fsm"
	"todod/fsm/machine"
)

// Leader holds this package's dependencies on the leader.
type Leader struct {
	Replica *fsm.Replica
	Now     func() (time.Time, error) // the current time; fails if the clock is unreliable
	// Propose sends a command through the process of a list, or straight to the log for "". It calls done once, from any
	// goroutine.
	Propose func(typ machine.Type, list string, payload []byte, done func(fsm.Result, error))
	Send    Sender
	Log     *slog.Logger
	Metrics *Metrics

	// EncodeChange returns the body of a webhook for changes, and Post sends it. Without EncodeChange no changes are sent.
	EncodeChange func(*fsm.HookMessage) []byte
	Post         func(ctx context.Context, t *fsm.Target, id string, body []byte) error
}

// Metrics counts fired reminders and deliveries.
type Metrics struct {
	Rang       prometheus.Counter
	Late       prometheus.Observer    // seconds from the time of an alarm until it rang
	Deliveries *prometheus.CounterVec // attempts, by kind of target and result
}

// NewMetrics registers the metrics.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	late := prometheus.NewHistogram(prometheus.HistogramOpts{
		Namespace: "todod",
		Name:      "reminder_late_seconds",
		Help:      "Time from when a reminder was due until it rang; on the leader only.",
		Buckets:   prometheus.ExponentialBuckets(.001, 4, 10),
	})
	m := &Metrics{
		Rang: prometheus.NewCounter(prometheus.CounterOpts{
			Namespace: "todod",
			Name:      "reminders_total",
			Help:      "Reminders that rang while this node led.",
		}),
		Late: late,
		Deliveries: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "todod",
			Name:      "reminder_deliveries_total",
			Help:      "Attempts to deliver messages with reminders, by kind of target and result: delivered, postponed, given_up or target_off.",
		}, []string{"kind", "result"}),
	}
	reg.MustRegister(m.Rang, late, m.Deliveries)
	return m
}

// Run fires alarms and snoozes, computes daily summaries and delivers messages and changes until the context ends.
func Run(ctx context.Context, l Leader) {
	var done sync.WaitGroup
	done.Go(func() { newScheduler(l).run(ctx) })
	done.Go(func() { newDispatcher(l).run(ctx) })
	done.Go(func() { l.endSnoozes(ctx) })
	done.Go(func() { l.sendSummaries(ctx) })
	done.Go(func() { l.sendChanges(ctx) })
	done.Wait()
}

// pollPause is the minimum interval between reads of the replica, which may change thousands of times a second.
const pollPause = 50 * time.Millisecond

// wait blocks until d has passed, ctx ends, or wake or newer is signaled. newer signals a change of the replica, which
// may happen thousands of times a second, so newer is ignored during the first pollPause.
func wait(ctx context.Context, d time.Duration, newer, wake <-chan struct{}) {
	pause := time.NewTimer(min(d, pollPause))
	defer pause.Stop()
	select {
	case <-pause.C:
	case <-wake:
		return
	case <-ctx.Done():
		return
	}
	if d <= pollPause {
		return
	}
	rest := time.NewTimer(d - pollPause)
	defer rest.Stop()
	select {
	case <-rest.C:
	case <-newer:
	case <-wake:
	case <-ctx.Done():
	}
}
