package diskmeter

import "testing"

// The disk is low when its free space falls below the reserve, and stays low until an eighth more is free. So free
// space that moves around the limit does not make the state flap.
func TestReserve(t *testing.T) {
	d := &Meter{cfg: Config{Reserve: 80}}
	for _, c := range []struct {
		free int64
		low  bool
	}{{80, false}, {79, true}, {80, true}, {89, true}, {90, false}, {80, false}, {0, true}} {
		d.setFree(c.free)
		if d.low.Load() != c.low {
			t.Errorf("at %d: low is %v", c.free, !c.low)
		}
	}

	none := &Meter{cfg: Config{Reserve: -1}}
	none.setFree(0)
	if none.low.Load() {
		t.Error("without a reserve the disk is never low")
	}
}
