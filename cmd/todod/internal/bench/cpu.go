package bench

import (
	"bufio"
	"context"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// nodesCPU returns the total CPU seconds of all nodes, or 0 if any node does not report them.
func nodesCPU(ctx context.Context, addrs []string) (sum float64) {
	each := make([]float64, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		all.Go(func() { each[i] = metric(ctx, addr, "process_cpu_seconds_total") })
	}
	all.Wait()
	for _, v := range each {
		if v == 0 {
			return 0
		}
		sum += v
	}
	return sum
}

// metric reads a value from a node's /metrics. It returns 0 if the value is unavailable.
func metric(ctx context.Context, addr, name string) float64 {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+"/metrics", nil)
	if err != nil {
		return 0
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0
	}
	defer res.Body.Close()
	for lines := bufio.NewScanner(res.Body); lines.Scan(); {
		if text, ok := strings.CutPrefix(lines.Text(), name+" "); ok {
			v, _ := strconv.ParseFloat(text, 64) // Prometheus writes a number
			return v
		}
	}
	return 0
}

// selfCPU returns the CPU seconds of this process.
func selfCPU() float64 {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // cannot fail for RUSAGE_SELF
	return time.Duration(u.Utime.Nano() + u.Stime.Nano()).Seconds()
}
