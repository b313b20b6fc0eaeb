package main

import (
	"bytes"
	"strings"
	"testing"

	"todod/cmd/internal/clitest"
	"todod/deploy/need"
	"todod/httpapi/api"
)

func TestShortSessions_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	clitest.Run(t, "testdata")
}

// These sessions start several nodes, or write as fast as they can.
func TestLongerSessions_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	clitest.Run(t, "testdata/slow")
}

func TestBenchUsage(t *testing.T) {
	for _, args := range [][]string{
		{"--mix", "101"}, {"--conns", "0"}, {"--rate", "-1"}, {"--rate", "NaN"}, {"--size", "10"}, {"--duration", "1ms"}, {"--faults", "fire"},
		{"--server", "h:1", "--faults", "kill"}, {"--server", "h:1", "--program", "x"}, {"--consistency", "strong"}, {"--server", "h"}, {"--output", "xml"},
	} {
		var out bytes.Buffer
		if code := run(t.Context(), append([]string{"bench"}, args...), strings.NewReader(""), &out, &out, func(string) string { return "" }); code != 2 {
			t.Errorf("%v: exit code %d, %s", args, code, &out)
		}
	}
}

// versionOf shows the cluster version and the members that an upgrade is waiting for.
func TestVersionOf(t *testing.T) {
	member := func(id string, reads uint64) api.Member { return api.Member{ID: id, Reads: reads} }
	for _, c := range []struct {
		cluster api.Cluster
		want    string
	}{
		{api.Cluster{}, "0"},
		{api.Cluster{GroupVersion: 1, Reads: 1, Members: []api.Member{member("n1", 1), member("n2", 0)}}, "1"},
		{api.Cluster{GroupVersion: 2, Reads: 2, Members: []api.Member{member("n1", 2), member("n2", 2)}}, "2"},
		{api.Cluster{GroupVersion: 1, Reads: 2, Members: []api.Member{member("n1", 2), member("n2", 1), member("n3", 0)}},
			"1, rises once all members are upgraded: waiting for n2, n3"},
		{api.Cluster{GroupVersion: 1, Reads: 1, Members: []api.Member{member("n1", 1), member("n2", 3)}},
			"1, rises once all members are upgraded: waiting for n1"},
	} {
		if got := versionOf(c.cluster); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

// At a narrow terminal, the status names the members only if their programs differ.
func TestProgramLines(t *testing.T) {
	members := []api.Member{{ID: "n1", Version: "0.12.0", Reads: 8}, {ID: "n2", Version: "0.12.0", Reads: 8}}
	if got, want := programLines(members), "program 0.12.0, reads version 8\n"; got != want {
		t.Errorf("members that agree give %q, want %q", got, want)
	}
	members = append(members, api.Member{ID: "n3", Version: "0.11.0", Reads: 7}, api.Member{ID: "n4"})
	want := "program n1, n2: 0.12.0, reads version 8\nprogram n3: 0.11.0, reads version 7\nprogram n4: not known\n"
	if got := programLines(members); got != want {
		t.Errorf("members that differ give %q, want %q", got, want)
	}
}
