package consensus

import (
	"testing"
	"time"
)

// The rule of --remove-dead-after, with one hour.
func TestDeadMember(t *testing.T) {
	const old, young, alive = 2 * time.Hour, 59 * time.Minute, 0
	group := func(silent ...time.Duration) (all []memberSilence) { // n1 leads
		for i, s := range silent {
			all = append(all, memberSilence{id: "n" + string(rune('1'+i)), voter: true, silent: s})
		}
		return all
	}
	nonvoters := func(all []memberSilence, silent ...time.Duration) []memberSilence {
		for i, s := range silent {
			all = append(all, memberSilence{id: "g" + string(rune('1'+i)), silent: s})
		}
		return all
	}
	for _, c := range []struct {
		name         string
		all          []memberSilence
		leads, after time.Duration
		want         string
	}{
		{"off by default", group(alive, alive, old), old, 0, ""},
		{"one of three is dead", group(alive, alive, old), old, time.Hour, "n3"},
		{"not yet", group(alive, alive, young), old, time.Hour, ""},
		{"exactly at the limit", group(alive, alive, time.Hour), old, time.Hour, "n3"},
		{"the leader is new", group(alive, alive, old), young, time.Hour, ""},
		{"all are alive", group(alive, alive, alive), old, time.Hour, ""},
		{"a cluster of one", group(alive), old, time.Hour, ""},
		{"one of two", group(alive, old), old, time.Hour, ""},
		{"two of three", group(alive, old, old), old, time.Hour, ""},
		{"two of four", group(alive, alive, old, old), old, time.Hour, ""},
		{"one of four, another silent for a moment", group(alive, alive, old, time.Second), old, time.Hour, ""},
		{"two of five: the longest silent first", group(alive, alive, alive, old, old+time.Second), old, time.Hour, "n5"},
		{"two of five: one of them not yet", group(alive, alive, alive, old, young), old, time.Hour, "n4"},
		{"three of five", group(alive, alive, old, old, old), old, time.Hour, ""},
		{"three of seven", group(alive, alive, alive, alive, old, old, old), old, time.Hour, "n5"},
		{"a non-voter of a cluster of one", nonvoters(group(alive), old), old, time.Hour, "g1"},
		{"a non-voter of two, one of them dead", nonvoters(group(alive, old), old), old, time.Hour, ""},
		{"non-voters are not counted", nonvoters(group(alive, alive, old), alive, alive), old, time.Hour, "n3"},
		{"non-voters do not make a majority", nonvoters(group(alive, old), alive, alive, alive), old, time.Hour, ""},
		{"a non-voter that is alive", nonvoters(group(alive, alive), alive), old, time.Hour, ""},
	} {
		if got := deadMember(c.all, c.leads, c.after); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
