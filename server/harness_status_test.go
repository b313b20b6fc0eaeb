package server

import (
	"errors"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"todod/server/nodeerr"
)

// countEvents counts the events of a type.
func (n *Node) countEvents(typ string) (times int) {
	got, _ := n.events.Since(0)
	for _, e := range got {
		if e.Type == typ {
			times++
		}
	}
	return times
}

// countEventsAbout counts the events of a type that concern one node, summed over the running nodes.
func (s *sim) countEventsAbout(typ, about string) (n int) {
	for _, id := range s.running() {
		got, _ := s.node(id).events.Since(0)
		for _, ev := range got {
			if ev.Type == typ && ev.Node == about {
				n++
			}
		}
	}
	return n
}

// metricSum returns the sum of a counter or a gauge of a node.
func (s *sim) metricSum(id, name string) (sum float64) {
	s.t.Helper()
	families, err := s.node(id).cfg.Metrics.(prometheus.Gatherer).Gather()
	if err != nil {
		s.t.Fatal(err)
	}
	for _, f := range families {
		if f.GetName() == name {
			for _, m := range f.GetMetric() {
				sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
			}
		}
	}
	return sum
}

// electionCount returns how many elections the running nodes have started.
func (s *sim) electionCount() (sum float64) {
	for _, id := range s.running() {
		sum += s.metricSum(id, "todod_campaigns_total")
	}
	return sum
}

// wantDiagnosis checks that the status of a node has a problem.
func (s *sim) wantDiagnosis(id, text string) {
	s.t.Helper()
	if all := s.node(id).Diagnose().Problems; !slices.ContainsFunc(all, func(p Problem) bool { return p.Text == text }) {
		s.t.Errorf("%s reports %+v, want %q", id, all, text)
	}
}

// kindOf returns the kind of a node's error, or 0 for nil and for other errors.
func kindOf(err error) nodeerr.Kind {
	if e, ok := errors.AsType[*nodeerr.Error](err); ok {
		return e.Kind
	}
	return 0
}

// errorDetail returns the message of a node's error, or "" for nil.
func errorDetail(err error) string {
	if err == nil {
		return ""
	}
	return nodeerr.As(err).Detail
}
