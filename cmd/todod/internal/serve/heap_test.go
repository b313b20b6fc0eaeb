package serve

import (
	"math"
	"testing"
	"testing/fstest"
)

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

// The limit that a node sets by itself outside a container must not lower its connections.
func TestMemoryLimitComesFromTheContainer(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	container := fstest.MapFS{
		"proc/self/cgroup":         {Data: []byte("0::/\n")},
		"sys/fs/cgroup/memory.max": {Data: []byte("268435456\n")},
	}
	if got := memoryLimit(container); got != 192<<20 {
		t.Errorf("a container of 256 MiB gives %d bytes, want 192 MiB", got)
	}
	if got := memoryLimit(fstest.MapFS{}); got < 1<<40 {
		t.Errorf("no container gives %d bytes, want no limit", got)
	}
}
