package due

import (
	"testing"
	"time"
)

// zone loads a time zone, or ends the test.
func zone(t testing.TB, name string) *time.Location {
	t.Helper()
	z, err := Zone(name)
	if err != nil {
		t.Fatalf("the zone %s cannot be loaded: %v", name, err)
	}
	return z
}
