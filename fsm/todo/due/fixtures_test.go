package due

import (
	"testing"
	"time"
)

func zone(t testing.TB, name string) *time.Location {
	t.Helper()
	z, err := Zone(name)
	if err != nil {
		t.Fatalf("the zone %s cannot be loaded: %v", name, err)
	}
	return z
}
