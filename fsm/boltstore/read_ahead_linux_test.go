package boltstore

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// The kernel may read ahead in the file's map, from the start and after a flush.
func TestFileIsReadAhead(t *testing.T) {
	s, m := newStore(t)
	for _, when := range []string{"at the start", "after a flush"} {
		maps, err := os.ReadFile("/proc/self/smaps")
		if err != nil {
			t.Fatal(err)
		}
		_, mapping, _ := strings.Cut(string(maps), fmt.Sprintf("%08x-", s.DB().Info().Data))
		_, flags, found := strings.Cut(mapping, "VmFlags:")
		flags, _, _ = strings.Cut(flags, "\n")
		const randomReads = "rr" // see proc_pid_smaps(5)
		if !found || slices.Contains(strings.Fields(flags), randomReads) {
			t.Errorf("%s the map has the flags %q, want none for random reads", when, flags)
		}

		change(t, s, m, func() { s.Put("k", append(NewRow(1), 'v')) })
		if err := s.Flush(nil); err != nil {
			t.Fatal(err)
		}
	}
}
