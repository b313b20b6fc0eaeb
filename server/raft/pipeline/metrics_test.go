package pipeline

import (
	"github.com/prometheus/client_golang/prometheus"
)

// testMetrics returns metrics that are registered nowhere.
func testMetrics() Metrics {
	return Metrics{
		Processes: prometheus.NewGauge(prometheus.GaugeOpts{}),
		Commands:  prometheus.NewCounter(prometheus.CounterOpts{}),
		Entries:   prometheus.NewCounter(prometheus.CounterOpts{}),
		Commits:   prometheus.NewHistogram(prometheus.HistogramOpts{}),
	}
}
