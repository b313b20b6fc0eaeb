package datadir

import "testing"

// Ages are counted in ticks, so that the writes of a suspended process do not age. Each Tick returns the age of the
// oldest pending write, and how long ago the newest finished write began (fresh), or else the count of all ticks.
func TestAgeOfWrites(t *testing.T) {
	u := NewPendingWrites()
	tick := func(wantOldest, wantFresh uint64) {
		t.Helper()
		if oldest, fresh := u.Tick(); oldest != wantOldest || fresh != wantFresh {
			t.Errorf("oldest %d, fresh %d, want %d and %d", oldest, fresh, wantOldest, wantFresh)
		}
	}

	tick(0, 1)
	a := u.Begin()
	tick(1, 2)
	b := u.Begin()
	tick(2, 3)

	u.End(b) // began at tick 2
	tick(3, 2)
	u.End(a) // began before b, so fresh still counts from b
	tick(0, 3)

	c := u.Begin()
	u.Drop(c) // does not count as finished
	tick(0, 4)
}
