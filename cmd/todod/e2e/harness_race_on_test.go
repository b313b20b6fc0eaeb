//go:build race

package e2e_test

import "testing"

// With -race, the programs under test are also built with the race detector.
const raceFlag = "-race"

// skipInShortRace skips a test in the short race run. Use it for tests with little concurrency, not for tests under load.
// `make race SHORT=` runs all tests.
func skipInShortRace(t *testing.T) {
	if testing.Short() {
		t.Skip("left out of the short run under the race detector")
	}
}
