package server

import (
	"testing"
	"testing/synctest"
	"time"

	"todod/server/events"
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

// --remove-dead-after is off by default, and rejects a duration that is too short for a restart.
func TestRemoveDeadAfterIsOffByDefault(t *testing.T) {
	withCluster(t, 3, func(t *testing.T, s *sim) {
		id := s.followers()[0]
		s.crash(id)
		time.Sleep(5 * time.Minute)
		if n := len(s.leader().group().configuration().Servers); n != 3 {
			t.Errorf("%d members are left", n)
		}
	})
	for d, ok := range map[time.Duration]bool{0: true, -1: false, time.Second: false, minRemoveDeadAfter - 1: false, minRemoveDeadAfter: true, 240 * time.Hour: true} {
		if err := CheckRemoveDeadAfter(d); (err == nil) != ok {
			t.Errorf("%s: %v", d, err)
		}
	}
}

// The leader logs each removal and reports it as an event.
func TestDeadMemberRemovalEmitsEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t)
		s.set = func(c *Config) { c.RemoveDeadAfter = time.Minute }
		s.startCluster(3)
		id := s.followers()[0]
		s.crash(id)
		time.Sleep(65 * time.Second)
		var got []string
		all, _ := s.leader().events.Since(0)
		for _, e := range all {
			if e.Node == id && (e.Type == events.NodeDown || e.Type == events.NodeDead || e.Type == events.MemberRemoved) {
				got = append(got, e.Type)
			}
		}
		if len(got) != 3 || got[0] != events.NodeDown || got[1] != events.NodeDead || got[2] != events.MemberRemoved {
			t.Errorf("got events %v, want down, dead, removed", got)
		}
		s.check()
	})
}
