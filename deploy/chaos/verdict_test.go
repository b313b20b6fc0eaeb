package main

import (
	"strings"
	"testing"
)

func TestFalseVerdicts(t *testing.T) {
	const healthy, down = "healthy: 3 of 3 nodes, can lose 1", "degraded: n3 down, can lose 0"
	for _, c := range []struct {
		verdict string // of n1 and n2
		code    int
		n3      nodeView
		full    int
		want    string
	}{
		{healthy, 0, nodeView{serves: true, verdict: healthy}, 0, ""},
		{down, 1, nodeView{}, 0, ""},
		{down, 1, nodeView{verdict: "no leader: 1 of 3 nodes alive", code: 5}, 0, ""},
		{"degraded: n1 disk slow, can lose 1", 1, nodeView{serves: true, verdict: healthy}, 0, ""},
		{healthy, 0, nodeView{verdict: "no leader", code: 5}, 0, "a false healthy"},
		{down, 1, nodeView{verdict: healthy}, 0, "a false healthy"},
		{healthy, 0, nodeView{serves: true, verdict: healthy}, 1, "a false healthy"},
		{down, 1, nodeView{serves: true, verdict: healthy}, 0, "a false alarm"},
		{"no leader", 5, nodeView{}, 0, "a false alarm"},
		{"degraded: writes are refused, n3 down, can lose 0", 1, nodeView{}, 0, "a false alarm"},
		{"degraded: n3 disk low, can lose 1", 1, nodeView{serves: true}, 1, "can lose 0"},
		{down, 0, nodeView{}, 0, "exits with 0"},
	} {
		other := nodeView{serves: true, verdict: c.verdict, code: c.code}
		err := falseVerdict([]nodeView{other, other, c.n3}, c.full)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
