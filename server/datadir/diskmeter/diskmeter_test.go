package diskmeter

import (
	"testing"

	"todod/fsm/boltstore"
)

func meterWith(reserve, freePages int64) *Meter {
	space := func() boltstore.Space { return boltstore.Space{Size: freePages, Free: freePages} }
	return &Meter{cfg: Config{Reserve: reserve}, replicaSpace: space}
}

// The disk is low when its free space falls below the reserve, and stays low until an eighth more is free. So free
// space that moves around the limit does not make the state flap.
func TestReserve(t *testing.T) {
	d := meterWith(80, 0)
	for _, c := range []struct {
		free int64
		low  bool
	}{{80, false}, {79, true}, {80, true}, {89, true}, {90, false}, {80, false}, {0, true}} {
		d.setFree(c.free)
		if d.Low() != c.low {
			t.Errorf("at %d: low is %v", c.free, !c.low)
		}
	}

	none := meterWith(-1, 0)
	none.setFree(0)
	if none.Low() {
		t.Error("without a reserve the disk is never low")
	}
}

// Free pages count as room, but only while half the reserve is really free.
func TestFill(t *testing.T) {
	for _, c := range []struct {
		free, freePages int64
		want            Fill
	}{
		{320, 0, Roomy}, {319, 0, NearlyFull}, {80, 0, NearlyFull}, {79, 0, Full}, {40, 0, Full}, {39, 0, Exhausted},
		{40, 39, Full}, {40, 40, NearlyFull}, {40, 280, Roomy}, {39, 1000, Exhausted},
	} {
		m := meterWith(80, c.freePages)
		m.setFree(c.free)
		if got := m.Fill(); got != c.want {
			t.Errorf("%d free bytes and %d in pages gave the fill %d, want %d", c.free, c.freePages, got, c.want)
		}
	}
}

// Permanent deletions resume as soon as half the reserve is free again, and other writes an eighth later.
func TestFillAboveTheFloor(t *testing.T) {
	m := meterWith(80, 1000)
	for _, c := range []struct {
		free int64
		want Fill
	}{{39, Exhausted}, {40, Full}, {49, Full}, {50, Roomy}} {
		m.setFree(c.free)
		if got := m.Fill(); got != c.want {
			t.Errorf("%d free bytes gave the fill %d, want %d", c.free, got, c.want)
		}
	}
}

func TestDefaultReserve(t *testing.T) {
	for sizeMiB, wantMiB := range map[int64]int64{400: 32, 2000: 40, 100_000: 64} {
		if got := defaultReserve(sizeMiB << 20); got != wantMiB<<20 {
			t.Errorf("a disk of %d MiB has a reserve of %d bytes, want %d MiB", sizeMiB, got, wantMiB)
		}
	}
}
