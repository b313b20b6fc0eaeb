package main

import (
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
)

func TestClusterHealth(t *testing.T) {
	yes, no := true, false
	now := time.Date(2018, 12, 19, 14, 20, 0, 0, time.Local)
	at := func(id string, alive bool, change func(*api.Member)) api.Member {
		m := api.Member{ID: id, Voter: true, Alive: &yes, Applied: 10_000, Disk: "ok"}
		if !alive {
			m.Alive, m.Disk = &no, ""
		}
		if change != nil {
			change(&m)
		}
		return m
	}
	n1, n2, n3 := at("n1", true, nil), at("n2", true, nil), at("n3", true, nil)
	down := at("n3", false, func(m *api.Member) { m.LastContactMS = 125_000 })
	stuck := at("n3", true, func(m *api.Member) { m.StuckMS = 6000 })
	disk := func(id, state string) api.Member { return at(id, true, func(m *api.Member) { m.Disk = state }) }
	for _, c := range []struct {
		leader  string
		members []api.Member
		health  int
		why     string
	}{
		{"n1", []api.Member{n1}, 0, "healthy: 1 of 1 node, can lose 0"},
		{"n1", []api.Member{n1, n2}, 0, "healthy: 2 of 2 nodes, can lose 0"},
		{"n2", []api.Member{n1, n2, n3}, 0, "healthy: 3 of 3 nodes, can lose 1"},
		{"n2", []api.Member{n1, n2, down}, 1, "degraded: n3 down since 14:17, can lose 0"},
		{"n2", []api.Member{n1, n2, at("n3", false, func(m *api.Member) { m.LastContactMS = 25 * 3_600_000 })}, 1, "degraded: n3 down since 2018-12-18 13:20, can lose 0"},
		{"n2", []api.Member{n1, n2, n3, at("n4", true, nil), at("n5", false, func(m *api.Member) { m.LastContactMS = -1 })}, 1, "degraded: n5 down, can lose 1"},
		{"n2", []api.Member{n1, n2, at("n3", true, func(m *api.Member) { m.Disk = "low" })}, 1, "degraded: n3 disk low, can lose 0"},
		{"n2", []api.Member{n1, n2, at("n3", true, func(m *api.Member) { m.Applied = 1 })}, 1, "degraded: n3 9999 entries behind, can lose 0"},
		{"n2", []api.Member{n1, n2, disk("n3", "slow")}, 1, "degraded: n3 disk slow, can lose 1"},
		{"n2", []api.Member{n1, n2, disk("n3", "stalled")}, 1, "degraded: n3 disk stalled, can lose 0"},
		{"n2", []api.Member{n1, n2, at("n3", true, func(m *api.Member) { m.Voter, m.Disk = false, "low" })}, 1, "degraded: n3 disk low, can lose 0"},
		{"n1", []api.Member{disk("n1", "low")}, 1, "degraded: writes are refused, n1 disk low, can lose 0"},
		{"n2", []api.Member{disk("n1", "low"), n2, down}, 1, "degraded: writes are refused, n1 disk low, n3 down since 14:17, can lose 0"},
		{"n2", []api.Member{disk("n1", "low"), disk("n2", "low"), disk("n3", "low")}, 1, "degraded: writes are refused, n1 disk low, n2 disk low, n3 disk low, can lose 0"},
		{"n2", []api.Member{n1, n2, stuck}, 1, "degraded: n3 stuck applying the log for 6s, can lose 0"},
		{"n3", []api.Member{n1, n2, stuck}, 1, "degraded: writes are refused, n3 stuck applying the log for 6s, can lose 0"},
		{"n2", []api.Member{n1, n2, disk("n3", "")}, 0, "healthy: 3 of 3 nodes, can lose 1"}, // not reported
		{"", []api.Member{n1, down, down}, 5, "no leader: 1 of 3 nodes alive"},
		{"", nil, 5, "no leader"},
	} {
		health, why := clusterHealth(api.Cluster{ID: "n1", Leader: c.leader, Commit: 10_000, Members: c.members}, now)
		if health != c.health || why != c.why {
			t.Errorf("%d, %q; want %d, %q", health, why, c.health, c.why)
		}
	}
}

// The verdict counts the problems that the leader or the answering follower found, whatever their kind.
func TestProblemsInTheVerdict(t *testing.T) {
	type problems = []api.ClusterProblem
	unready := api.ClusterProblem{Kind: "node_not_ready", Node: "n3", Text: "n3 not ready", Unfit: true}
	for _, c := range []struct {
		leader, follower problems
		want             string
	}{
		{nil, nil, "healthy: 3 of 3 nodes, can lose 1"},
		{problems{unready}, problems{unready}, "degraded: n3 not ready, can lose 0"},
		{nil, problems{unready}, "degraded: n3 not ready, can lose 0"},
		{problems{{Kind: "later", Node: "n3", Text: "n3 is dusty"}}, nil, "degraded: n3 is dusty, can lose 1"},
		{problems{{Kind: "later", Text: "frozen", StopsWrites: true}}, problems{unready}, "degraded: writes are refused, frozen, n3 not ready, can lose 0"},
	} {
		cluster := api.Cluster{ID: "n1", Leader: "n2", Problems: mergeProblems(c.leader, c.follower), Alerts: &api.AlertTargets{}}
		for _, id := range []string{"n1", "n2", "n3"} {
			cluster.Members = append(cluster.Members, api.Member{ID: id, Voter: true, Alive: new(true)})
		}
		if _, why := clusterHealth(cluster, time.Now()); why != c.want {
			t.Errorf("%q, want %q", why, c.want)
		}
	}
}

func TestAlertsLine(t *testing.T) {
	for want, targets := range map[string]*api.AlertTargets{
		"not known":           nil,
		"nobody would get":    {},
		"nobody may get":      {Targets: 2, Failing: 2},
		"message to 1 failed": {Targets: 2, Failing: 1},
		"go to 1 target":      {Targets: 1},
	} {
		if got := alertsLine(targets); !strings.Contains(got, want) {
			t.Errorf("%+v: %q, want %q", targets, got, want)
		}
	}
}
