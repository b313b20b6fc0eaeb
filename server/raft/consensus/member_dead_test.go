package consensus

import (
	"testing"
	"time"
)

// With --remove-dead-after, the leader removes the member that has been silent longest, and at least for that limit.
// The leader must have led for that long, and a majority of the voters must be alive.
func TestDeadMember(t *testing.T) {
	const old, young, alive = 2 * time.Hour, 59 * time.Minute, 0    // how long a member has been silent
	voters := func(silent ...time.Duration) (all []memberSilence) { // n1, n2...; n1 leads
		for i, s := range silent {
			all = append(all, memberSilence{id: "n" + string(rune('1'+i)), voter: true, silent: s})
		}
		return all
	}
	plusNonvoters := func(all []memberSilence, silent ...time.Duration) []memberSilence { // g1, g2...
		for i, s := range silent {
			all = append(all, memberSilence{id: "g" + string(rune('1'+i)), silent: s})
		}
		return all
	}
	for _, c := range []struct {
		name          string
		all           []memberSilence
		ledFor, limit time.Duration
		want          string // the member to remove, if any
	}{
		{"off by default", voters(alive, alive, old), old, 0, ""},
		{"one of three is dead", voters(alive, alive, old), old, time.Hour, "n3"},
		{"not yet", voters(alive, alive, young), old, time.Hour, ""},
		{"exactly at the limit", voters(alive, alive, time.Hour), old, time.Hour, "n3"},
		{"the leader is new", voters(alive, alive, old), young, time.Hour, ""},
		{"all are alive", voters(alive, alive, alive), old, time.Hour, ""},
		{"a cluster of one", voters(alive), old, time.Hour, ""},
		{"one of two", voters(alive, old), old, time.Hour, ""},
		{"two of three", voters(alive, old, old), old, time.Hour, ""},
		{"two of four", voters(alive, alive, old, old), old, time.Hour, ""},
		{"one of four, another silent for a moment", voters(alive, alive, old, time.Second), old, time.Hour, ""},
		{"two of five: the longest silent first", voters(alive, alive, alive, old, old+time.Second), old, time.Hour, "n5"},
		{"two of five: one of them not yet", voters(alive, alive, alive, old, young), old, time.Hour, "n4"},
		{"three of five", voters(alive, alive, old, old, old), old, time.Hour, ""},
		{"three of seven", voters(alive, alive, alive, alive, old, old, old), old, time.Hour, "n5"},
		{"a non-voter of a cluster of one", plusNonvoters(voters(alive), old), old, time.Hour, "g1"},
		{"a non-voter of two, one of them dead", plusNonvoters(voters(alive, old), old), old, time.Hour, ""},
		{"non-voters are not counted", plusNonvoters(voters(alive, alive, old), alive, alive), old, time.Hour, "n3"},
		{"non-voters do not make a majority", plusNonvoters(voters(alive, old), alive, alive, alive), old, time.Hour, ""},
		{"a non-voter that is alive", plusNonvoters(voters(alive, alive), alive), old, time.Hour, ""},
	} {
		if got := deadMember(c.all, c.ledFor, c.limit); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
