package main

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"time"

	"todod/cmd/chart"
	"todod/cmd/localnode"
	"todod/deploy/chaos/cable"
)

// waitTimeout is how long a condition may take on a slow machine. Exceeding it is a finding.
const waitTimeout = 60 * time.Second

// run is one cluster under faults and load. One goroutine injects the faults and checks the nodes. Like a test, it calls fatal
// instead of returning errors.
type run struct {
	opt   options
	dir   string
	bin   string
	began time.Time
	out   io.Writer
	ctx   context.Context
	stop  context.CancelFunc

	net    *cable.Net
	names  *resolver      // nil if this machine cannot have one
	http   ownerTransport // for requests of the run itself
	load   *load
	watch  *watch
	audit  *audit
	hook   *webhook
	tape   chart.Recorder // client throughput and latency
	random *rand.Rand

	sessions sync.Map       // the secret of each person's session, by name
	roots    *x509.CertPool // contains the cluster CA

	all     []*node            // every node ever created
	used    [][2]resourceUsage // resource usage of each node before and after its restart
	faults  map[string]int     // number of injected faults, by kind
	without map[string]bool    // features that this machine lacks: disk, strace, dns
	skipped bool               // the current fault does not apply to the cluster and is not counted

	mu       sync.Mutex
	nodes    []*node // the members, running or not
	findings []string
	marks    []chart.Mark
	doing    string // the current fault, with details
	counts   map[string]int
}

func newRun(opt options, out io.Writer) (*run, error) {
	dir, err := os.MkdirTemp("", "todod-chaos-")
	if err != nil {
		return nil, err
	}

	r := &run{opt: opt, dir: dir, bin: opt.bin, out: out, net: cable.New(),
		random: rand.New(rand.NewPCG(opt.seed, 1)), faults: map[string]int{}, without: map[string]bool{}, counts: map[string]int{}}
	r.http = ownerTransport{&http.Transport{}, r, ""}
	r.ctx, r.stop = context.WithCancel(context.Background())
	r.watch = &watch{
		r:       r,
		leaders: map[uint64]string{},
		claims:  map[string]uint64{},
		commits: map[string]uint64{},
		last:    map[string]uint64{},
		down:    map[[2]string]bool{},
	}
	r.audit, r.tape.Step = &audit{r: r, entries: map[uint64]entry{}, opened: map[uint64]string{}}, time.Second

	if r.bin == "" {
		r.bin = filepath.Join(dir, "todod")
		err = localnode.Build(dir, "-tags", "chaos")
	}
	r.began = time.Now()

	if _, err := exec.LookPath("strace"); err != nil {
		r.unsupported("strace", "there is no strace to make a disk fail or stall")
	}
	var lack error
	if r.names, lack = newResolver(dir, r.bin); lack != nil {
		r.unsupported("dns", "the nodes cannot have a resolver of their own: %v", lack)
	}

	return r, err
}

// unsupported records that this machine cannot inject some faults.
func (r *run) unsupported(what, format string, args ...any) {
	r.without[what] = true
	r.logf("left out: "+format, args...)
}

func (r *run) logf(format string, args ...any) {
	fmt.Fprintf(r.out, "%7.1fs  %s\n", time.Since(r.began).Seconds(), fmt.Sprintf(format, args...))
}

// violation reports a violation and ends the run.
func (r *run) violation(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	r.mark(time.Now(), "FINDING: "+text)
	r.mu.Lock()
	r.findings = append(r.findings, text)
	few := len(r.findings) <= 20
	r.mu.Unlock()
	if few {
		r.logf("FINDING: %s", text)
	}
	r.stop()
}

func (r *run) numFindings() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.findings)
}

// fatal reports a violation and ends the calling goroutine, as t.Fatal does. After the end of the run it only ends the goroutine.
func (r *run) fatal(format string, args ...any) {
	if r.ctx.Err() == nil {
		r.mu.Lock()
		doing := r.doing
		r.mu.Unlock()
		r.violation("%s: %s", doing, fmt.Sprintf(format, args...))
	}
	runtime.Goexit()
}

func (r *run) must(err error) {
	if err != nil {
		r.fatal("%v", err)
	}
}

// await polls a condition until it returns nil. A timeout is fatal.
func (r *run) await(what string, is func() error) {
	ctx, cancel := r.timeoutContext()
	defer cancel()
	if err := localnode.Until(ctx, is); err != nil {
		r.fatal("waited for %s: %v", what, err)
	}
}

// repairRate is the least speed of a repair under load, in bytes of the replica a second. The nodes keep short logs, so a
// repaired node may need a snapshot right after its download.
const repairRate = 3 << 20

// repairTime returns how long a node may take to receive the largest replica.
func (r *run) repairTime() (longest time.Duration) {
	for _, n := range r.members() {
		if replica, err := os.Stat(n.file(replicaFile)); err == nil {
			longest = max(longest, time.Duration(replica.Size()/repairRate)*time.Second)
		}
	}
	return longest
}

// timeoutContext ends after waitTimeout, or after the time for a repair once the replicas have grown large.
func (r *run) timeoutContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(r.ctx, max(waitTimeout, r.repairTime()))
}

// sleep waits, or returns early when the run ends.
func (r *run) sleep(d time.Duration) {
	select {
	case <-time.After(d):
	case <-r.ctx.Done():
	}
}

// begin names the current activity, for findings and the report.
func (r *run) begin(what string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.doing = what
}

// detail adds a detail to the description of the current fault.
func (r *run) detail(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.doing += " " + fmt.Sprintf(format, args...)
}

// mark labels the interval from since until now in the report.
func (r *run) mark(since time.Time, text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.marks = append(r.marks, chart.Mark{At: since.Sub(r.began).Seconds(), For: time.Since(since).Seconds(), Text: text})
}

// count adds to a summary counter and returns the new value.
func (r *run) count(what string, more int) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[what] += more
	return r.counts[what]
}

// close kills all processes. It deletes their files unless there was a finding.
func (r *run) close() {
	r.stop()
	for _, n := range r.all {
		n.Signal(syscall.SIGCONT)
		if r.numFindings() > 0 {
			n.dumpStacks()
		}
		n.kill()
	}
	r.net.Close()
	if r.names != nil {
		r.names.conn.Close()
	}
	for _, n := range r.all {
		r.unmount(n)
	}
	if r.numFindings() == 0 {
		_ = os.RemoveAll(r.dir) // temporary files
	}
}
