//go:build !race

package e2e_test

import "testing"

const raceFlag = ""

func skipInShortRace(*testing.T) {}
