// Package testseed gives every generated test its seed, which the variable TESTSEED sets.
//
// The seed is 1 unless TESTSEED names another. TESTSEED=0 draws a fresh one for each process. Each function writes the seed to
// the test's log, so a failure says how to repeat it. All functions may be called concurrently.
//
// The tests of every top-level folder use this package, so it is not internal. The programs do not link it.
package testseed

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"

	"pgregory.net/rapid"
)

var fresh = 1 + rand.Uint64N(1e9)

// Get returns the seed, which is never 0. It ends the test if TESTSEED is not a number.
func Get(t testing.TB) uint64 {
	t.Helper()
	text := cmp.Or(os.Getenv("TESTSEED"), "1") // read during the test, so that Go's test cache notices a change
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("TESTSEED is %q: set it to a whole number, or to 0 for a fresh seed", text)
	}

	seed = cmp.Or(seed, fresh)
	t.Logf("repeat with TESTSEED=%d", seed)
	return seed
}

// Rand returns a generator for one goroutine. Generators with different streams give different numbers.
func Rand(t testing.TB, stream uint64) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(Get(t), stream))
}

// Cases returns the seeds of n cases: 0 to n-1 for seed 1, the next n numbers for seed 2, and so on.
func Cases(t testing.TB, n int) []uint64 {
	t.Helper()
	first := (Get(t) - 1) * uint64(n)
	seeds := make([]uint64, n)
	for i := range seeds {
		seeds[i] = first + uint64(i)
	}
	return seeds
}

var seedRapid sync.Once

// Check is rapid.Check with the seed. The flag -rapid.seed, which rapid prints for a failed case, takes precedence.
func Check(t *testing.T, property func(*rapid.T)) {
	t.Helper()
	seed := Get(t)
	seedRapid.Do(func() {
		if value := flag.Lookup("rapid.seed").Value; value.String() == "0" {
			_ = value.Set(fmt.Sprint(seed)) // the flag accepts every uint64
		}
	})
	rapid.Check(t, property)
}
