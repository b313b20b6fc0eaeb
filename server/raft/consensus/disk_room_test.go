package consensus

import "testing"

// admitAll admits commands of one size until one is refused, and returns their number.
func admitAll(r *clusterRoom, size int) (admitted int) {
	for admitted < 10_000 && r.admit(size) {
		admitted++
	}
	return admitted
}

// The spare room holds 200 small commands three times. A command passes until those before it exceed the room.
func TestSmallCommandsKeepTheirShare(t *testing.T) {
	const small, large, spare = 1000, 500_000, 600_000
	var room clusterRoom
	room.spare.Store(spare)
	want := func(what string, size, want int) {
		t.Helper()
		if got := admitAll(&room, size); got != want {
			t.Errorf("%s: %d were admitted, want %d", what, got, want)
		}
	}

	want("large commands", large, 1)
	want("small commands after a large one", small, 100+1)

	for range reportTicks + 1 {
		room.tick()
	}
	want("small commands alone", small, 200+1)
	want("large commands after those", large, 0)
}
