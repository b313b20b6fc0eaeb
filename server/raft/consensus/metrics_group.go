package consensus

import "github.com/prometheus/client_golang/prometheus"

// gauges are read from the running group; they are 0 without one.
var gauges = []struct {
	name, help string
	value      func(*Group) float64
}{
	{"raft_term", "Current term.", func(g *Group) float64 { return float64(g.raft.CurrentTerm()) }},
	{"raft_commit_index", "Commit index of the log.", func(g *Group) float64 { return float64(g.raft.CommitIndex()) }},
	{"raft_last_index", "Last index of the log.", func(g *Group) float64 { return float64(g.raft.LastIndex()) }},
	{"raft_leader", "1 while this node leads, else 0.",
		func(g *Group) float64 { return oneIf(g.leadership.Load() != nil) }},
	{"replica_applied_index", "Last log entry that the replica has applied.", func(g *Group) float64 {
		index, _ := g.replica.Applied()
		return float64(index)
	}},
	{"replica_rev", "Rev of the replica.", func(g *Group) float64 {
		_, rev := g.replica.Applied()
		return float64(rev)
	}},
	{"raft_log_bytes", "Size of the log's segment files in bytes.",
		func(g *Group) float64 { return float64(g.logs.Size().File) }},
	{"raft_log_free_bytes", "Bytes of the log's segment files that hold no entries.",
		func(g *Group) float64 { return float64(g.logs.Size().Free) }},
	{"group_version", "Version of the cluster. Commands of a higher version are refused.",
		func(g *Group) float64 { return float64(g.replica.ClusterVersion()) }},
	{"reads_version", "Highest cluster version that this node can read.",
		func(g *Group) float64 { return float64(g.cfg.MaxVersion) }},
	{"snapshot_loops", "Nodes that this one sent the whole replica three times or more within 5 minutes.",
		func(g *Group) float64 { return float64(g.snapshotsSent.loops()) }},
	{"disk_free_bytes", "Free bytes on the disk of the data folder.",
		func(g *Group) float64 { return float64(g.disk.Health().Free) }},
	{"disk_reserve_bytes", "Free bytes below which the disk counts as full.",
		func(g *Group) float64 { return float64(g.disk.Reserve()) }},
	{"disk_low", "1 while less than the reserve is free, else 0.",
		func(g *Group) float64 { return oneIf(g.disk.Low()) }},
	{"disk_slow", "1 while most writes to the disk take longer than 0.25 seconds, else 0.",
		func(g *Group) float64 { return oneIf(g.disk.Slow()) }},
	{"disk_stalled", "1 while a write to the disk has not finished for 3 seconds, else 0.",
		func(g *Group) float64 { return oneIf(g.disk.checkStalled() != nil) }},
	{"disk_write_age_seconds", "Age of the oldest unfinished write to the disk.",
		func(g *Group) float64 { return float64(g.disk.Health().Oldest) / 1000 }},
	{"diverged", "1 while the nodes' data differ and no majority agrees, else 0.",
		func(g *Group) float64 { return oneIf(g.divergence.undecided.Load() != nil) }},
	{"mark_agreed_index", "Last log entry at which this node's hashes were those of a majority.",
		func(g *Group) float64 { return float64(g.divergence.lastAgreedIndex.Load()) }},
	{"clock_offset_seconds", "This node's clock against the median of the voters.",
		func(g *Group) float64 { return g.clock().offset.Seconds() }},
}

// memberMetrics describes the members of the cluster, on the leader only.
type memberMetrics struct{ current func() *Group }

var (
	memberAlive = prometheus.NewDesc("todod_member_alive",
		"1 if the member answers the leader, else 0; on the leader only.", []string{"member"}, nil)
	memberLag = prometheus.NewDesc("todod_member_lag_entries",
		"Log entries that are committed and that the member has not reported as applied; on the leader only.", []string{"member"}, nil)
	memberTrip = prometheus.NewDesc("todod_member_round_trip_seconds",
		"Time that the member took to answer the last ping of the leader, 0 for the leader itself.", []string{"member"}, nil)
)

// Describe implements prometheus.Collector.
func (c *memberMetrics) Describe(to chan<- *prometheus.Desc) {
	to <- memberAlive
	to <- memberLag
	to <- memberTrip
}

// Collect implements prometheus.Collector.
func (c *memberMetrics) Collect(to chan<- prometheus.Metric) {
	g := c.current()
	if g == nil || g.leadership.Load() == nil {
		return
	}
	members, commit := g.Members(), g.raft.CommitIndex()
	for _, m := range members {
		for desc, value := range map[*prometheus.Desc]float64{
			memberAlive: oneIf(*m.Alive), memberLag: float64(commit - min(m.Applied, commit)), memberTrip: m.RoundTrip.Seconds(),
		} {
			to <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, m.ID)
		}
	}
}
