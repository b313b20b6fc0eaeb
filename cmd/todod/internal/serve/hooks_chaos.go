//go:build chaos

package serve

import (
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"todod/server"
)

// chaosHooks lets deploy/chaos control a node. Environment variables set how often the log is truncated. SIGUSR1 returns
// free memory to the system.
func chaosHooks(cfg *server.Config) error {
	free := make(chan os.Signal, 1)
	signal.Notify(free, syscall.SIGUSR1)
	go func() { // runs until the process exits
		for range free {
			debug.FreeOSMemory()
		}
	}()
	for name, to := range map[string]*uint64{"CHAOS_SNAPSHOT_ENTRIES": &cfg.SnapshotEntries, "CHAOS_TRAILING_LOGS": &cfg.TrailingLogs} {
		if text := os.Getenv(name); text != "" {
			n, err := strconv.ParseUint(text, 10, 64)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			*to = n
		}
	}
	return nil
}

// MachineClock returns the wall clock of this machine, plus the duration in the file that CHAOS_CLOCK names, such as -1h.
func MachineClock() time.Time { return time.Now().Add(time.Duration(clockOffset().Load())) }

// clockOffset reads that file before its first use, and then every 20 ms. A missing or half-written file changes nothing.
var clockOffset = sync.OnceValue(func() *atomic.Int64 {
	offset, file := new(atomic.Int64), os.Getenv("CHAOS_CLOCK")
	if file == "" {
		return offset
	}
	read := func() {
		text, _ := os.ReadFile(file) // an empty text is no duration
		if d, err := time.ParseDuration(strings.TrimSpace(string(text))); err == nil {
			offset.Store(int64(d))
		}
	}
	read()
	go func() { // runs until the process exits
		for range time.Tick(20 * time.Millisecond) {
			read()
		}
	}()
	return offset
})
