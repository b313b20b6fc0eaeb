package due

import (
	"testing"
	"unsafe"
)

// During a scan, the name of a zone shares the bytes of a database row. The cached zone must outlive them.
func TestZoneKeepsItsName(t *testing.T) {
	const name = "Indian/Mahe" // no other test loads it
	row := []byte(name)
	zone(t, unsafe.String(&row[0], len(row)))
	clear(row)
	if got := zone(t, name).String(); got != name {
		t.Errorf("the zone is called %q, want %q", got, name)
	}
}
