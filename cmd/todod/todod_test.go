package main

import (
	"bytes"
	"math"
	"strings"
	"testing"
	"testing/fstest"

	"todod/cmd/internal/clitest"
	"todod/deploy/need"
	"todod/httpapi/api"
)

func TestSessions(t *testing.T) { clitest.Run(t, "testdata") }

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

func TestSizes(t *testing.T) {
	for text, want := range map[string]int64{"0": 0, "512": 512, "512B": 512, "64MiB": 64 << 20, "1.5KiB": 1536, "2GiB": 2 << 30} {
		if got, err := parseBytes(text); err != nil || got != want {
			t.Errorf("parseBytes(%q) = %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "-1", "MiB", "64MB", "64 MiB", "NaN", "Inf", "9e30", "9000000TiB"} {
		if got, err := parseBytes(text); err == nil {
			t.Errorf("parseBytes(%q) = %d, want an error", text, got)
		}
	}
	for n, want := range map[int64]string{0: "0B", 1023: "1023B", 1536: "1.5KiB", 64 << 20: "64MiB", 5 << 40: "5TiB"} {
		if got := bytesText(n); got != want {
			t.Errorf("%d is written as %q, want %q", n, got, want)
		}
	}
}

func TestReserveFlag(t *testing.T) {
	for text, want := range map[string]int64{"0": -1, "64MiB": 64 << 20} {
		var to int64
		if err := (reserveFlag{&to}).Set(text); err != nil || to != want {
			t.Errorf("the reserve %s gave %d, %v; want %d", text, to, err, want)
		}
	}
	var to int64
	if (reserveFlag{&to}).Set("much") == nil {
		t.Error("an invalid size was accepted")
	}
}

func TestContainerMemory(t *testing.T) {
	file := func(text string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(text)} }
	for _, c := range []struct {
		name string
		root fstest.MapFS
		want int64
	}{
		{"a container", fstest.MapFS{"proc/self/cgroup": file("0::/\n"), "sys/fs/cgroup/memory.max": file("134217728\n")}, 128 << 20},
		{"a service in a slice with less", fstest.MapFS{"proc/self/cgroup": file("1:name=systemd:/\n0::/system.slice/todod.service\n"),
			"sys/fs/cgroup/system.slice/todod.service/memory.max": file("max\n"), "sys/fs/cgroup/system.slice/memory.max": file("1000\n")}, 1000},
		{"no limit", fstest.MapFS{"proc/self/cgroup": file("0::/\n"), "sys/fs/cgroup/memory.max": file("max\n")}, math.MaxInt64},
		{"no control groups", fstest.MapFS{}, math.MaxInt64},
	} {
		if got := containerMemory(c.root); got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}

func TestHeapLimit(t *testing.T) {
	for _, c := range []struct{ used, limit int64 }{
		{0, 192}, {25, 192}, {96, 192}, {97, 224}, {112, 224}, {113, 256}, {1000, 2016},
	} {
		if got := heapLimit(c.used<<20) >> 20; got != c.limit {
			t.Errorf("%d MB in use: a limit of %d MB, want %d", c.used, got, c.limit)
		}
	}
	if u := liveBytes(); u < 1<<16 || u > 4<<30 {
		t.Errorf("this process uses %d bytes", u)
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
