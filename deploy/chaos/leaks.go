package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"
)

// resourceUsage is the resource usage of a process.
type resourceUsage struct {
	goroutines, files int
	memory            int // in MB, excluding mapped files, which the system can reclaim
}

func (u resourceUsage) String() string {
	return fmt.Sprintf("%d goroutines, %d files, %d MB", u.goroutines, u.files, u.memory)
}

func (r *run) use(n *node) (u resourceUsage) {
	res, err := (&http.Client{Transport: r.http, Timeout: 5 * time.Second}).Get("http://" + n.HTTP + "/metrics")
	r.must(err)
	defer res.Body.Close()
	metrics, err := io.ReadAll(res.Body)
	r.must(err)
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.PID()))
	r.must(err)
	number := func(text []byte, name string) (v int) {
		_, after, _ := strings.Cut(string(text), "\n"+name)
		if _, err := fmt.Sscan(after, &v); err != nil {
			r.fatal("%s does not tell %s: %v", n.ID, name, err)
		}
		return v
	}
	return resourceUsage{number(metrics, "go_goroutines"), number(metrics, "process_open_fds"), number(status, "RssAnon:") >> 10}
}

// idleAfter is how long usage must stop falling before the nodes count as idle. List processes stop 2 s after their last
// command, and connections close some time later.
const idleAfter = 3 * time.Second

// awaitIdle waits until the nodes' resource usage stops falling, and returns it.
func (r *run) awaitIdle(nodes []*node) []resourceUsage {
	least := make([]resourceUsage, len(nodes))
	for fell := time.Now(); time.Since(fell) < idleAfter; r.sleep(100 * time.Millisecond) {
		for i, n := range nodes {
			u := r.use(n)
			if least[i].files == 0 || u.goroutines < least[i].goroutines || u.files < least[i].files {
				least[i], fell = u, time.Now()
			}
			least[i].memory = min(least[i].memory, u.memory)
		}
	}
	return least
}

// How much more a process may use after a part of the run than after a restart.
const (
	moreGoroutines = 40 // one per connection, and a new leader may not have started all of its own yet
	moreFiles      = 30 // Raft keeps up to three connections each way with each of four others
	moreMemory     = 128
)

// leaks compares each node's idle resource usage with the usage of a node in the same role after a restart.
// The role matters, because the leader of five nodes runs about 40 goroutines more than a follower.
func (r *run) leaks() {
	r.begin("leaks")
	r.load.web.client.CloseIdleConnections()
	r.http.CloseIdleConnections()
	r.awaitIdle(r.members())
	nodes := r.membersLeaderFirst()
	for _, n := range nodes { // the garbage collector would take minutes to return free memory
		n.Signal(syscall.SIGUSR1)
	}
	before := r.awaitIdle(nodes)
	for _, n := range nodes {
		if stacks := r.leakedGoroutines(n.pprof); stacks != "" {
			r.violation("%s has goroutines that wait forever:\n%s", n.ID, stacks)
		}
	}

	r.restart(r.members()...)
	restarted := r.membersLeaderFirst()
	most := 0
	for i, n := range nodes {
		was, after := before[i], r.use(restarted[i])
		most = max(most, was.memory-after.memory)
		if was.goroutines > after.goroutines+moreGoroutines || was.files > after.files+moreFiles || was.memory > after.memory+moreMemory {
			r.violation("%s held %v when idle, and after a restart %s held %v", n.ID, was, restarted[i].ID, after)
		}
		r.used = append(r.used, [2]resourceUsage{was, after})
	}
	r.logf("nodes held up to %d MB more than after a restart", most)
}

// leakedGoroutines returns the stacks in Go's goroutine leak profile, or "". Nothing can wake those goroutines.
func (r *run) leakedGoroutines(profilesAddr string) string {
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: waitTimeout}
	res, err := client.Get("http://" + profilesAddr + "/debug/pprof/goroutineleak?debug=1")
	r.must(err)
	defer res.Body.Close()
	profile, err := io.ReadAll(res.Body)
	r.must(err)

	// The first line has the total, and the stacks follow.
	if strings.HasPrefix(string(profile), "goroutineleak profile: total 0\n") {
		return ""
	}
	return string(profile)
}

// membersLeaderFirst waits for a leader, and returns the leader followed by the other members.
func (r *run) membersLeaderFirst() []*node {
	leader := r.leader()
	return append([]*node{leader}, except(r.members(), leader)...)
}
