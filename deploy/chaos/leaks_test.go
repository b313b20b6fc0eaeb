package main

import (
	"net/http/httptest"
	"net/http/pprof"
	"runtime"
	"strings"
	"testing"
)

// waitForever blocks on a channel that no other goroutine can reach.
func waitForever(started chan<- struct{}) {
	never := make(chan struct{})
	close(started)
	<-never
}

func TestLeakedGoroutineIsFound(t *testing.T) {
	profiles := httptest.NewServer(pprof.Handler("goroutineleak"))
	defer profiles.Close()
	addr := profiles.Listener.Addr().String()
	r := newTestRun(t)
	if stacks := r.leakedGoroutines(addr); stacks != "" {
		t.Fatalf("before the leak, the profile has\n%s", stacks)
	}

	started := make(chan struct{})
	go waitForever(started)
	<-started
	for !strings.Contains(r.leakedGoroutines(addr), "waitForever") { // until the goroutine has blocked
		runtime.Gosched()
	}
}
