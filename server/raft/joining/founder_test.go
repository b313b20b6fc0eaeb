package joining

import (
	"errors"
	"strings"
	"testing"

	"todod/server/raft/peer"
)

// n1 wants to create a cluster of three, and has heard from n3 at the address a. Each case changes the good answer of
// n2, and Obstacle must name what now prevents the cluster.
func TestObstacle(t *testing.T) {
	ids := []string{"n1", "n2", "n3"}
	const expect = 3 // --bootstrap-expect
	const minVersion = 8
	n2 := peer.Identity{Node: "n2", Folder: "f2"}
	good := Answer{State: "empty", MaxVersion: minVersion, Expect: expect, Sees: ids}
	for want, change := range map[string]func(*Founder){
		"":                   func(*Founder) {},
		"--secret-file":      func(f *Founder) { f.Err = errOtherSecret },
		"does not answer":    func(f *Founder) { *f = Founder{Addr: f.Addr, Err: errors.New("refused")} },
		"same --id as this":  func(f *Founder) { f.Node = "n1" },
		"the node at a":      func(f *Founder) { f.Node = "n3" },
		"--bootstrap-expect": func(f *Founder) { f.Expect = 2 },
		"upgrade it first":   func(f *Founder) { f.MaxVersion = 0 },
		"the same --join":    func(f *Founder) { f.Sees = ids[:2] },
	} {
		other := Founder{Addr: "b", Identity: n2, Answer: good}
		change(&other)
		before := []Founder{{Addr: "a", Identity: peer.Identity{Node: "n3", Folder: "f3"}}}
		got := other.Obstacle("n1", expect, minVersion, ids, before)
		if (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("the obstacle is %q, want %q", got, want)
		}
	}

	got := Founder{Identity: n2, Answer: good}.Obstacle("n1", expect, minVersion, append(ids, "n4"), nil)
	if !strings.Contains(got, "more nodes") {
		t.Errorf("the obstacle for a fourth node is %q, want it to say \"more nodes\"", got)
	}
}
