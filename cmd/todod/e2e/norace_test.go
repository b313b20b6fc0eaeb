//go:build !race

package main_test

import "testing"

const raceFlag = ""

func skipInShortRace(*testing.T) {}
