package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
)

// The page's health.test.ts reads the same cases. Each is the view of n1 at commit index 10,000, and lists how the cluster and
// its members differ from healthy voters. The line has the verdict for both programs. Only the page reads the faults.
// A case with an alert shows what that kind of alert does to the verdict; TestEveryAlertHasAVerdict in package server reads those.
func TestClusterHealth(t *testing.T) {
	decode := func(text []byte, into any) {
		if err := json.Unmarshal(text, into); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile("testdata/verdicts.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []struct {
		Name, Line string
		Cluster    json.RawMessage
		Members    []json.RawMessage
	}
	decode(text, &cases)
	now := time.Date(2018, 12, 19, 14, 20, 0, 0, time.Local)
	for _, c := range cases {
		cluster := api.Cluster{ID: "n1", Commit: 10_000}
		decode(c.Cluster, &cluster)
		for i, changes := range c.Members {
			m := api.Member{ID: fmt.Sprint("n", i+1), Voter: true, Alive: new(true), Applied: 10_000, Disk: "ok"}
			decode(changes, &m)
			cluster.Members = append(cluster.Members, m)
		}
		verdict, _, _ := strings.Cut(c.Line, ":")
		want := map[string]int{"healthy": 0, "degraded": 1, "no leader": 5}[verdict]
		if health, line := clusterHealth(cluster, now); health != want || line != c.Line {
			t.Errorf("%s: %d, %q; want %d, %q", c.Name, health, line, want, c.Line)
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
