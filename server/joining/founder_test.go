package joining

import (
	"errors"
	"strings"
	"testing"

	"todod/server/peer"
)

func TestObstacle(t *testing.T) {
	ids := []string{"n1", "n2", "n3"}
	n2, good := peer.Identity{Node: "n2", Folder: "f2"}, Answer{State: "empty", Expect: 3, Sees: ids}
	for want, f := range map[string]func(*Founder){
		"":                   func(*Founder) {},
		"--secret-file":      func(f *Founder) { f.Err = ErrOtherSecret },
		"does not answer":    func(f *Founder) { *f = Founder{Addr: f.Addr, Err: errors.New("refused")} },
		"same --id as this":  func(f *Founder) { f.Node = "n1" },
		"the node at a":      func(f *Founder) { f.Node = "n3" },
		"--bootstrap-expect": func(f *Founder) { f.Expect = 2 },
		"the same --join":    func(f *Founder) { f.Sees = ids[:2] },
	} {
		other := Founder{Addr: "b", Identity: n2, Answer: good}
		f(&other)
		before := []Founder{{Addr: "a", Identity: peer.Identity{Node: "n3", Folder: "f3"}}}
		if got := other.Obstacle("n1", 3, ids, before); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
	if got := (Founder{Identity: n2, Answer: good}).Obstacle("n1", 3, append(ids, "n4"), nil); !strings.Contains(got, "more nodes") {
		t.Errorf("the obstacle for a fourth node is %q, want it to say \"more nodes\"", got)
	}
}
