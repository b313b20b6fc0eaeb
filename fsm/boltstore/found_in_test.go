package boltstore

import (
	"errors"
	"strings"
	"testing"
)

// The panic for a damaged row names the function that found the damage.
func TestDamageNamesItsReader(t *testing.T) {
	defer func() {
		err := AsError(recover())
		found, isFoundIn := errors.AsType[foundIn](err)
		if !errors.Is(err, ErrCorrupt) || !isFoundIn ||
			!strings.HasPrefix(found.FoundIn(), "fsm/boltstore.mustUnseal < ") {
			t.Errorf("%v, found in %q", err, found.FoundIn())
		}
	}()
	mustUnseal("e", []byte("not a sealed row"))
}
