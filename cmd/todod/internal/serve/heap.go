package serve

import (
	"io/fs"
	"math"
	"os"
	"path"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"strings"
	"time"
)

const (
	// gcPercent lets the heap grow to three times the live memory. Go's default of 100 costs a sixth of the puts, and 400
	// costs half as much memory again without a gain. See "Memory" in deploy/docs/performance.md.
	gcPercent = 200
	// heapBound is the size in bytes above which the heap may grow only to twice the live memory. The kernel frees a killed
	// process's memory, at 0.1 to 0.2 ms per MB, before it closes its connections. Until then, peers do not notice that a leader
	// is dead. So a large heap would be the main delay of a failover.
	heapBound = 192 << 20
	heapEvery = time.Second
)

// boundHeap tunes the garbage collector, and starts a goroutine that adapts Go's memory limit to the live heap. In a
// container, the limit is at most three quarters of the memory. GOGC overrides all of this, GOMEMLIMIT only the limits.
func boundHeap() {
	if os.Getenv("GOGC") != "" {
		return
	}
	debug.SetGCPercent(gcPercent)
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	containerCap := containerHeap(os.DirFS("/"))
	currentLimit := min(heapBound, containerCap)
	debug.SetMemoryLimit(currentLimit)
	go func() {
		for range time.Tick(heapEvery) {
			if limit := min(heapLimit(liveBytes()), containerCap); limit != currentLimit {
				debug.SetMemoryLimit(limit)
				currentLimit = limit
			}
		}
	}()
}

// memoryLimit returns the limit in bytes that GOMEMLIMIT or else the container sets. It is huge if there is none.
func memoryLimit(root fs.FS) int64 {
	if os.Getenv("GOMEMLIMIT") != "" {
		return debug.SetMemoryLimit(-1) // -1 only reads the limit
	}
	return containerHeap(root)
}

// containerHeap returns the part of the container's memory that Go may use, in bytes.
func containerHeap(root fs.FS) int64 { return containerMemory(root) / 4 * 3 }

// containerMemory returns the lowest memory limit, in bytes, of the process's cgroup (v2) and its ancestors.
// It returns math.MaxInt64 if it finds no limit.
func containerMemory(root fs.FS) int64 {
	lowest := int64(math.MaxInt64)
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")
	// The line of cgroup v2 looks like "0::/system.slice/todod.service".
	_, group, found := strings.Cut("\n"+string(groups), "\n0::")
	if !found {
		return lowest
	}
	group, _, _ = strings.Cut(group, "\n")
	for ; ; group = path.Dir(group) {
		text, _ := fs.ReadFile(root, path.Join("sys/fs/cgroup", group, "memory.max"))
		if limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil { // else it is "max"
			lowest = min(lowest, limit)
		}
		if group == "/" || group == "." {
			return lowest
		}
	}
}

// liveBytes returns the bytes that cannot be collected: the heap that survived the last collection, and the stacks.
func liveBytes() int64 {
	s := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(s)
	return int64(s[0].Value.Uint64() + s[1].Value.Uint64())
}

// heapLimit returns the memory limit for a live size. It is at least twice that size, because a tighter limit would make the
// collector run constantly. It changes in steps, because setting it briefly stops the process.
func heapLimit(used int64) int64 {
	const step = 32 << 20
	return max(heapBound, (2*used+step-1)/step*step)
}
