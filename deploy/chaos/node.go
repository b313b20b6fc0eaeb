package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"todod/cmd/localnode"
)

// smallReserve is the reserve of the one node that has a small disk.
const smallReserve = "16MiB"

// smallDiskSize returns a size that is large enough for the run, but small enough to fill. A repair can need room for
// three replicas: the damaged one, its replacement and a snapshot. Each can have 270 MB after a quarter of an hour.
func (r *run) smallDiskSize() string {
	if r.opt.most > 5*time.Minute {
		return "2g"
	}
	return "768m"
}

// node is a cluster node with a proxy in front of its peer port.
type node struct {
	*localnode.Node
	r      *run
	peer   string // the proxy's address, which the node advertises
	pprof  string // the address of Go's profiles
	clock  string // the file that holds its clock offset
	small  bool   // its files are on a separate small disk
	storm  bool   // after the next start, it truncates its log constantly
	stormy bool   // the running process does so
	scrubs bool   // after the next start, it scrubs its data every second

	mu  sync.Mutex
	may []int // the allowed exit codes of the running process
}

// The exit codes of todod that a fault may lead to.
const (
	exitKilled   = -1
	exitClean    = 0
	exitNotFound = 3
	exitRefused  = 73
	exitStorage  = 74
	exitDamaged  = 78
)

// newNode creates a node. One member gets a small disk if this machine can mount one.
func (r *run) newNode() *node {
	id := r.nextID()
	made, err := localnode.New(r.bin, filepath.Join(r.dir, id), id)
	r.must(err)
	n := &node{Node: made, r: r, clock: filepath.Join(r.dir, id+".clock")}
	n.Log, n.OnExit = filepath.Join(r.dir, id+".log"), n.onExit
	r.all = append(r.all, n)
	r.must(os.MkdirAll(n.Data, 0o700))
	if r.smallNode() == nil && !r.without["disk"] {
		if err := mountSmallDisk(n.Data, r.smallDiskSize()); err != nil {
			r.unsupported("disk", "no small disk can be mounted: %v", err)
		} else {
			n.small = true
		}
	}
	n.pprof, err = localnode.FreeAddr()
	r.must(err)
	proxy, err := localnode.FreeAddr()
	r.must(err)
	n.peer, err = r.net.Plug(id, proxy, n.Raft, n.PID)
	r.must(err)
	return n
}

// smallNode returns the member with a small disk, nil if there is none.
func (r *run) smallNode() *node {
	for _, n := range r.members() {
		if n.small {
			return n
		}
	}
	return nil
}

// unmount unmounts a small disk. After a finding it first copies the files.
func (r *run) unmount(n *node) {
	if !n.small {
		return
	}
	n.small = false
	if r.numFindings() > 0 {
		_ = localnode.CopyFolder(n.Data+".kept", n.Data) // best effort
	}
	if err := detach(n.Data); err != nil {
		r.logf("the small disk of %s stays: %v", n.ID, err)
	}
}

// start starts the process without waiting for it to become ready. The seed determines how many log entries it keeps.
func (n *node) start(join ...string) {
	told := n.peer
	if n.r.names != nil {
		n.Program = n.r.names.todod
		_, port, _ := net.SplitHostPort(n.peer)
		told = n.ID + ".chaos.test:" + port
	}

	n.Args = []string{
		"--advertise-raft", told,
		"--advertise-http", httpsPrefix + n.HTTP,
		"--expiry", "2s",
		"--mark-interval", "1s",
		"--pprof", n.pprof,
		"--private-targets",
		"--secret-file", n.r.secretFile(),
	}
	if n.small {
		n.Args = append(n.Args, "--disk-reserve", smallReserve)
	}
	if n.scrubs {
		n.Args = append(n.Args, "--scrub-interval", "1s")
	}
	if len(join) > 0 {
		n.Args = append(n.Args, "--join", strings.Join(join, ","))
	}

	entries := [...]int{2048, 256, 64}[n.r.opt.seed%3]
	n.stormy = n.storm
	if n.storm {
		entries = 32
	}
	n.Env = []string{
		"CHAOS_CLOCK=" + n.clock,
		fmt.Sprintf("CHAOS_SNAPSHOT_ENTRIES=%d", entries),
		fmt.Sprintf("CHAOS_TRAILING_LOGS=%d", entries/4),
	}

	n.allowExit()
	n.r.must(n.r.net.Push(n.ID))
	n.r.must(n.Start())
}

// startAgain audits the logs of stopped nodes and restarts them.
func (r *run) startAgain(nodes ...*node) {
	for _, n := range nodes {
		r.audit.read(n)
		n.start()
	}
}

// onExit is called when the process exits. An unexpected exit code is a finding.
func (n *node) onExit(code int) {
	n.r.net.Pull(n.ID)
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.Contains(n.may, code) {
		n.r.violation("%s ended with %d: %s", n.ID, code, n.LastLines(1))
	}
}

// allowExit adds to the allowed exit codes of the running process. With no arguments, it clears them.
func (n *node) allowExit(codes ...int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.may = append(n.may, codes...)
	if len(codes) == 0 {
		n.may = nil
	}
}

// dumpStacks sends SIGQUIT, so that a hung process logs its goroutine stacks and exits.
func (n *node) dumpStacks() {
	if n.Running() {
		n.allowExit(2)
		n.Signal(syscall.SIGQUIT)
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_, _ = n.Process().Wait(ctx) // it is killed next
	}
}

// kill sends SIGKILL and waits for the process to exit.
func (n *node) kill() {
	if n.Running() {
		n.allowExit(exitKilled)
		n.Kill()
	}
}

// awaitExit waits for the process to exit with one of the codes.
func (n *node) awaitExit(codes ...int) {
	n.allowExit(codes...)
	ctx, cancel := n.r.timeoutContext()
	defer cancel()
	code, err := n.Process().Wait(ctx)
	n.r.must(err)
	if !slices.Contains(codes, code) {
		n.r.fatal("%s ended with %d, not with %v: %s", n.ID, code, codes, n.LastLines(1))
	}
}

// terminate sends SIGTERM, which must end the process cleanly.
func (n *node) terminate() {
	n.allowExit(exitClean)
	n.Signal(syscall.SIGTERM)
	n.awaitExit(exitClean)
}

// exitMessage returns the last exit message in the node's log. Other lines may follow it.
func (n *node) exitMessage() (last string) {
	for line := range strings.Lines(n.LastLines(1000)) {
		if strings.HasPrefix(line, "todod: ") {
			last = strings.TrimSpace(line)
		}
	}
	return last
}

// shiftClock sets the node's clock offset.
func (n *node) shiftClock(d time.Duration) {
	n.r.must(os.WriteFile(n.clock, []byte(d.String()), 0o600))
}
