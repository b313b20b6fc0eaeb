package kv_test

import (
	"fmt"
	"strings"
	"testing"

	"todod/httpapi/api/kv"
)

// JSON needs six bytes for a zero byte and for <, and base64 needs a third more than the value.
func TestUpdateTakesEveryValueThatPutTakes(t *testing.T) {
	store := newStore()
	for _, filler := range []string{"<", "\x00", "\xff", `"`, "x"} {
		value := strings.Repeat(filler, 512<<10)
		check(store.Put(t.Context(), "key", value))
		want := "!" + value[1:]

		err := store.Update(t.Context(), "key", func(string) (string, error) { return want, nil })
		if got, _, _ := store.Get(t.Context(), "key"); err != nil || got != want {
			t.Errorf("the update of 512 KiB of %q gave %v, and the value begins with %.3q", filler, err, got)
		}
	}
}

func TestCommitTakesWhatItPromises(t *testing.T) {
	store := newStore()
	for _, c := range []struct {
		filler      string
		steps, size int
	}{{"<", 1000, 690}, {"\x00", 2, 350 << 10}, {"x", 2, 500 << 10}} {
		var puts []kv.Op
		for i := range c.steps {
			puts = append(puts, kv.Put(fmt.Sprint(c.size, "/", i), strings.Repeat(c.filler, c.size)))
		}
		if err := store.Commit(t.Context(), puts...); err != nil {
			t.Errorf("a commit of %d times %d of %q gave %v", c.steps, c.size, c.filler, err)
		}
	}
}
