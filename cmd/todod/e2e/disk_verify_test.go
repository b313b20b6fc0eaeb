package e2e_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"todod/deploy/testseed"
)

// flipBits flips random bits in a bolt file, after its meta pages. Half of them are at the start of a page.
func flipBits(t *testing.T, r *rand.Rand, path string, bits int) {
	t.Helper()
	b, err := os.ReadFile(path)
	must(t, err)
	size := len(bytes.TrimRight(b, "\x00")) // the rest is preallocated by bolt
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	defer f.Close()
	for i := range bits {
		at := int64(2*4096 + r.IntN(size-2*4096))
		if i%2 == 0 {
			at = at/4096*4096 + int64(r.IntN(64))
		}
		var b [1]byte
		_, err := f.ReadAt(b[:], at)
		must(t, err)
		b[0] ^= 1 << r.IntN(8)
		_, err = f.WriteAt(b[:], at)
		must(t, err)
	}
}

// verify checks all files of a stopped node and changes none.
func TestE2EVerifyFolder(t *testing.T) {
	skipInShortRace(t)
	n := newNode(t, "n1")
	n.start()
	waitFor(t, "n1 to be ready", func() error { return wantStatus(200)(n.get("/readyz")) })
	for i := range 20 {
		n.add("bob", fmt.Sprint("entry ", i))
	}
	verify := func(code int, says string) {
		t.Helper()
		stdout, stderr, got := command(t, "verify", "--data", n.Data)
		if got != code || !strings.Contains(stdout+stderr, says) {
			t.Errorf("got exit code %d, want %d and %q: %s%s", got, code, says, stdout, stderr)
		}
	}
	verify(1, "node n1 is running")
	n.terminate()
	whole := filepath.Join(t.TempDir(), "whole")
	folder := filepath.Join(n.Data, "n1")
	copyFolder(t, folder, whole)
	verify(0, "rev 20: sound")
	for _, name := range []string{"node.json", "raft.db", "replica.db"} {
		before, err1 := os.ReadFile(filepath.Join(whole, name))
		after, err2 := os.ReadFile(filepath.Join(folder, name))
		if err1 != nil || err2 != nil || !bytes.Equal(before, after) {
			t.Errorf("%s was changed", name)
		}
	}
	r := testseed.Rand(t, 2)
	flipBits(t, r, filepath.Join(folder, "replica.db"), 200)
	verify(74, "replica is damaged")
	copyFolder(t, whole, folder)
	flipBits(t, r, filepath.Join(folder, "raft.db"), 500)
	verify(78, "log is damaged")
	copyFolder(t, whole, folder)
	must(t, os.WriteFile(filepath.Join(folder, "divergence.json"), []byte("{}"), 0o600))
	verify(70, "differs from that of a majority")
	copyFolder(t, whole, folder)
	must(t, os.Remove(filepath.Join(folder, "raft.db")))
	verify(73, "is missing or empty")
	must(t, os.RemoveAll(folder))
	verify(1, "has no folder here")
}
