package consensus

import (
	"github.com/prometheus/client_golang/prometheus"

	"todod/server/raft/pipeline"
)

// Metrics are the metrics of a node's groups. They outlive a group.
type Metrics struct {
	pipeline  pipeline.Metrics
	forwards  prometheus.Counter
	retries   prometheus.Counter
	rounds    prometheus.Counter
	elections prometheus.Counter
	snapshots prometheus.Counter
	scrubs    prometheus.Counter
	syncs     prometheus.Histogram
	applies   prometheus.Histogram
}

// NewMetrics registers the metrics. current returns the running group, or nil.
func NewMetrics(reg prometheus.Registerer, current func() *Group) *Metrics {
	counter := func(name, help string) prometheus.Counter {
		c := prometheus.NewCounter(prometheus.CounterOpts{Namespace: "todod", Name: name, Help: help})
		reg.MustRegister(c)
		return c
	}
	histogram := func(name, help string) prometheus.Histogram {
		h := prometheus.NewHistogram(prometheus.HistogramOpts{
			Namespace: "todod",
			Name:      name,
			Help:      help,
			Buckets:   prometheus.ExponentialBuckets(.00025, 2, 15),
		})
		reg.MustRegister(h)
		return h
	}

	m := &Metrics{
		pipeline: pipeline.Metrics{
			Commands: counter("proposer_commands_total", "Commands this node proposed as leader."),
			Entries:  counter("proposer_entries_total", "Log entries this node proposed; commands per entry is the size of a batch."),
			Commits:  histogram("commit_seconds", "Time from proposing a log entry as leader until it is committed and applied."),
			Processes: prometheus.NewGauge(prometheus.GaugeOpts{
				Namespace: "todod",
				Name:      "registry_processes",
				Help:      "Live list processes; on the leader only.",
			}),
		},
		forwards:  counter("forwarded_commands_total", "Commands this node sent to the leader."),
		retries:   counter("write_retries_total", "Writes that were sent to a leader a second time, under the same number."),
		rounds:    counter("read_rounds_total", "Times a majority confirmed the leader for linearizable reads."),
		elections: counter("campaigns_total", "Elections this node started because the leader's process was dead or silent."),
		snapshots: counter("snapshots_sent_total", "Whole replicas this node sent to others as leader."),
		scrubs:    counter("replica_scrubs_total", "Times this node read its whole replica and found no damage."),
		syncs:     histogram("log_sync_seconds", "Time to write entries to the log and sync them to the disk."),
		applies:   histogram("apply_seconds", "Time to apply committed log entries to the replica, for each batch of them."),
	}
	reg.MustRegister(m.pipeline.Processes, &memberMetrics{current})

	for _, g := range gauges {
		opts := prometheus.GaugeOpts{Namespace: "todod", Name: g.name, Help: g.help}
		value := func() float64 {
			if group := current(); group != nil {
				return g.value(group)
			}
			return 0
		}
		reg.MustRegister(prometheus.NewGaugeFunc(opts, value))
	}
	return m
}

func oneIf(holds bool) float64 {
	if holds {
		return 1
	}
	return 0
}
