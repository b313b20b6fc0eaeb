package server

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// benchCluster starts a cluster of real nodes with sockets, files and fsync. It returns them once all are voters, and
// closes them when the benchmark ends.
func benchCluster(b *testing.B, size int) []*Node {
	b.Helper()
	nodes := make([]*Node, size)
	for i := range nodes {
		id := fmt.Sprintf("n%d", i+1)
		cfg := Config{ID: id, Data: b.TempDir(), Raft: "127.0.0.1:0", AdvertiseHTTP: id + ":80"}
		if i > 0 { // the first node creates the cluster
			cfg.Join = []string{nodes[0].advertisedRaft}
		}
		n, err := Open(cfg)
		if err != nil {
			b.Fatal(err)
		}
		nodes[i] = n
		b.Cleanup(func() { n.Close() })
	}
	for len(voters(nodes[0].group().configuration())) < size {
		time.Sleep(5 * time.Millisecond)
	}
	return nodes
}

// runCallers spreads b.N operations over concurrent callers. op gets the number of the operation, and its caller's
// random source. It reports the operations per second, and the CPU seconds of the process per 1,000 operations.
func runCallers(b *testing.B, callers int, op func(n int, r *rand.Rand) error) {
	var lastTaken atomic.Int64 // the callers take the numbers 1 to b.N from this counter
	var all sync.WaitGroup
	cpuBefore := cpuTime()
	b.ResetTimer()
	for i := range callers {
		all.Go(func() {
			r := rand.New(rand.NewPCG(uint64(i), 1))
			for n := lastTaken.Add(1); n <= int64(b.N); n = lastTaken.Add(1) {
				if err := op(int(n), r); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
	b.StopTimer()

	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "ops/s")
	cpuSecondsPerOp := (cpuTime() - cpuBefore).Seconds() / float64(b.N)
	b.ReportMetric(cpuSecondsPerOp*1000, "cpu-s/1000")
}

// liveHeapBytes returns the size of the live heap.
func liveHeapBytes() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// cpuTime returns the user and system time that this process has used.
func cpuTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
