package serve

import "testing"

func TestReserveFlag(t *testing.T) {
	for text, want := range map[string]int64{"0": -1, "64MiB": 64 << 20} {
		var to int64
		if err := (reserveFlag{&to}).Set(text); err != nil || to != want {
			t.Errorf("the reserve %s gave %d, %v; want %d", text, to, err, want)
		}
	}
	var to int64
	if (reserveFlag{&to}).Set("much") == nil {
		t.Error("an invalid size was accepted")
	}
}
