package todo

import "testing"

// A parent must exist, and subtasks form a tree of at most five levels. addUnder(parent) adds the entries 1, 2, 3 and
// so on, and moveUnder(id, parent) moves one of them. The parent 0 is the top level.
func TestParents(t *testing.T) {
	for name, c := range map[string]struct {
		ops  []Op
		want Code
		at   int // the index of the refused operation
	}{
		"below an existing entry": {[]Op{addUnder(0), addUnder(1)}, OK, 0},
		"below a missing entry":   {[]Op{addUnder(7)}, NoParent, 0},
		"below itself":            {[]Op{addUnder(0), moveUnder(1, 1)}, Cycle, 1},
		"below its child":         {[]Op{addUnder(0), addUnder(1), moveUnder(1, 2)}, Cycle, 2},
		"below a child's child":   {[]Op{addUnder(0), addUnder(1), addUnder(2), moveUnder(1, 3)}, Cycle, 3},
		"five levels":             {[]Op{addUnder(0), addUnder(1), addUnder(2), addUnder(3), addUnder(4)}, OK, 0},
		"six levels": {[]Op{addUnder(0), addUnder(1), addUnder(2), addUnder(3), addUnder(4),
			addUnder(5)}, TooDeep, 5},
		"a tree that becomes too deep": {[]Op{addUnder(0), addUnder(1), addUnder(2), addUnder(0), addUnder(4),
			addUnder(5), moveUnder(4, 3)}, TooDeep, 6},
		"a tree that fits": {[]Op{addUnder(0), addUnder(1), addUnder(2), addUnder(0), addUnder(4),
			moveUnder(4, 3)}, OK, 0},
		"a tree whose depth was cut first": {[]Op{addUnder(0), addUnder(1), addUnder(2), addUnder(0), addUnder(4),
			addUnder(5), moveUnder(6, 0), moveUnder(4, 3)}, OK, 0},
		"below a deleted entry": {[]Op{addUnder(0), {Kind: Delete, List: "bob", ID: 1}, addUnder(1)}, NoParent, 2},
		"to the top":            {[]Op{addUnder(0), addUnder(1), moveUnder(2, 0), moveUnder(1, 2)}, OK, 0},
	} {
		t.Run(name, func(t *testing.T) {
			if out := newMemory().do(command(c.ops...)); out.Code != c.want || out.At != c.at { // all in one command
				t.Errorf("in one command: code %d at %d, want %d at %d", out.Code, out.At, c.want, c.at)
			}
			m := newMemory() // one command each
			for i, op := range c.ops {
				want := OK
				if i == c.at {
					want = c.want
				}
				if got := m.do(command(op)).Code; got != want {
					t.Fatalf("operation %d: got code %d, want %d", i, got, want)
				}
			}
		})
	}
}
