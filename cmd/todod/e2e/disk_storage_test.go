package e2e_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/api"
	"todod/server/datadir/diskmeter"
)

// tamperWith uses strace to fail or delay each sync of a running node until undo is called.
func tamperWith(t *testing.T, n *node, inject string) (undo func()) {
	t.Helper()
	need.Programs(t, "strace")
	undo, err := localnode.Tamper(t.Context(), n.Node, inject)
	if err != nil {
		need.Skip(t, need.Root(), err)
	}
	t.Cleanup(undo)
	return undo
}

// member returns this node's view of a member, including its disk state.
func (n *node) member(of string) (m api.Member, err error) {
	c, err := n.cluster()
	if err != nil {
		return m, err
	}
	for _, m := range c.Members {
		if m.ID == of {
			return m, nil
		}
	}
	return m, fmt.Errorf("%s shows no member %s", n.ID, of)
}

func (n *node) waitDisk(of *node, want string) {
	n.t.Helper()
	waitFor(n.t, fmt.Sprintf("%s to show the disk of %s as %s", n.ID, of.ID, want), func() error {
		m, err := n.member(of.ID)
		if err == nil && m.Disk != want {
			err = fmt.Errorf("it is %q, %d bytes free", m.Disk, m.DiskFree)
		}
		return err
	})
}

// wantRunning fails the test if any of the nodes has exited.
func wantRunning(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		if !n.Running() {
			t.Errorf("%s exited with %d: %s", n.ID, n.Process().Code, n.LastLines(1))
		}
	}
}

// A follower with a stalled disk reports it and waits while the others continue. If all disks stall, a handover cannot help, so
// all nodes wait.
func TestE2EStalledDisks_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	g := newGroup(t, 3)
	g.nodes[0].add("bob", "before")
	leader := g.leader()
	rest := g.others(leader)
	var all []func()
	all = append(all, tamperWith(t, rest[0], "delay_enter=60s"))
	leader.add("ann", "hangs at one node") // an idle disk is rarely probed
	leader.waitDisk(rest[0], "stalled")
	waitFor(t, rest[0].ID+" to be not ready", func() error { return wantStatus(503)(rest[0].get("/readyz")) })
	a := rest[0].must(503, "POST", entriesPath("bob"), newEntry("refused"))
	if p := a.problem(); p.Outcome != "not_applied" || p.Code != string(api.CodeStalled) {
		t.Errorf("a write at the stalled node: %s", a.body)
	}
	leader.add("bob", "meanwhile")

	all = append(all, tamperWith(t, rest[1], "delay_enter=60s"), tamperWith(t, leader, "delay_enter=60s"))
	for _, n := range g.nodes {
		n.waitDisk(n, "stalled")
	}
	for _, n := range g.nodes { // stale reads still work
		n.must(200, "GET", entriesPath("bob")+"?consistency=stale", "")
	}
	wantRunning(t, g.nodes...)
	for _, undo := range all {
		undo()
	}
	g.waitReady(g.nodes...)
	wantRunning(t, g.nodes...)
	leader.add("bob", "after")
	for _, n := range g.nodes {
		n.wantTitles("bob", []string{"before", "meanwhile", "after"})
	}
}

// Time spent paused does not count as a disk stall, whether the leader is paused in mid-write or all nodes are.
func TestE2EPauseIsNotADiskStall_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	skipInShortRace(t)
	g := newGroup(t, 3)
	l := startLoad(t, g.nodes, 4)
	l.waitAcks(20)
	leader := g.leader()
	leader.Signal(syscall.SIGSTOP)
	g.leader(g.others(leader)...)
	l.waitAcks(20)
	rest := g.others(leader)
	for _, n := range rest {
		n.Signal(syscall.SIGSTOP)
	}
	waitLongerThanAStall()
	for _, n := range rest {
		n.Signal(syscall.SIGCONT)
	}
	g.waitReady(rest...)
	l.waitAcks(20)
	leader.Signal(syscall.SIGCONT)
	g.waitReady(g.nodes...)
	l.waitAcks(20)
	wantRunning(t, g.nodes...)
	l.verify(g.nodes...)
	g.wantSameHashes(g.nodes...)
}

// waitLongerThanAStall outlasts the time after which a write counts as stalled. A slow machine only makes the pause longer.
func waitLongerThanAStall() { time.Sleep((diskmeter.StallTicks + 2) * diskmeter.TickEvery) }

// smallDisk is a dedicated disk for one node. A test can fill and empty it.
type smallDisk struct {
	t   *testing.T
	dir string
}

func newSmallDisk(t *testing.T, size string) *smallDisk {
	t.Helper()
	d := &smallDisk{t, t.TempDir()}
	if err := mountTmpfs(d.dir, size); err != nil {
		need.Skip(t, need.Root(), err)
	}
	t.Cleanup(func() { detachMount(d.dir) })
	return d
}

// leave fills the disk until at most free bytes remain.
func (d *smallDisk) leave(free int64) {
	d.t.Helper()
	var st syscall.Statfs_t
	if err := syscall.Statfs(d.dir, &st); err != nil {
		d.t.Fatal(err)
	}
	f, err := os.Create(filepath.Join(d.dir, "ballast"))
	if err != nil {
		d.t.Fatal(err)
	}
	defer f.Close()
	size := int64(st.Bavail)*int64(st.Bsize) - free
	if err := allocateFile(f, size); err != nil {
		d.t.Fatal(err)
	}
}

func (d *smallDisk) empty() {
	d.t.Helper()
	if err := os.Remove(filepath.Join(d.dir, "ballast")); err != nil {
		d.t.Fatal(err)
	}
}

// The disks fill up one by one and are then emptied. Leadership moves to a node with space, and writes are refused when too few
// nodes have any. Everything else keeps working, without restarts.
func TestE2EFullDisks_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	disks := map[*node]*smallDisk{}
	g := startGroup(t, 3, func(n *node) {
		disks[n] = newSmallDisk(t, "112m") // room for more than four reserves
		n.Data = disks[n].dir
		n.Args = append(n.Args, "--disk-reserve", "16MiB")
	})
	g.nodes[0].add("bob", "before")
	first := g.leader()
	events := followEvents(t, g.others(first)[0])
	disks[first].leave(8 << 20)
	waitFor(t, "another leader", func() error {
		if g.leader() == first {
			return fmt.Errorf("%s still leads", first.ID)
		}
		return nil
	})
	events.want("disk_low", first.ID)
	g.nodes[0].add("bob", "two have room")
	first.waitVerdict("degraded: " + first.ID + " disk low, can lose 0")

	second := g.leader()
	third := g.others(first, second)[0]
	disks[second].leave(8 << 20)
	waitFor(t, "the last node with room to lead", func() error {
		if g.leader() != third {
			return fmt.Errorf("%s does not", third.ID)
		}
		return nil
	})
	for _, n := range g.nodes {
		waitFor(t, "writes at "+n.ID+" to be refused", func() error {
			a, err := n.do("POST", entriesPath("refused"), newEntry("no room"))
			if err := wantStatus(507)(a, err); err != nil {
				return err
			}
			if p := a.problem(); p.Outcome != "not_applied" || p.Code != string(api.CodeStorage) {
				t.Errorf("refused by %s", a.body)
			}
			return nil
		})
		n.must(200, "GET", entriesPath("bob")+"?consistency=linearizable", "")
		n.must(200, "GET", "/readyz", "")
		n.waitDisk(first, "low")
		n.waitVerdict("degraded: writes are refused, ")
	}
	if out := wantCommand(t, 0, "members", "--server", third.HTTP); strings.Count(out, "low, ") != 2 {
		t.Errorf("members shows\n%s", out)
	}
	if a := first.must(200, "GET", "/metrics", ""); !strings.Contains(a.body, "\ntodod_disk_low 1\n") {
		t.Errorf("the metrics of %s do not say that its disk is low", first.ID)
	}

	disks[first].empty()
	waitFor(t, "writes to be back", func() error {
		return wantStatus(201)(second.do("POST", entriesPath("bob"), newEntry("room again")))
	})
	disks[second].empty()
	events.want("disk_ok", second.ID)
	first.waitVerdict("healthy: 3 of 3 nodes, can lose 1")
	wantRunning(t, g.nodes...)
	for _, n := range g.nodes {
		n.wantTitles("bob", []string{"before", "two have room", "room again"})
	}
	for _, n := range g.nodes { // before their disks are unmounted
		n.terminate()
	}
}

// A follower with a full disk exits rather than write a partial entry. Once there is space, it restarts with its data intact.
func TestE2EFollowerExitsOnFullDisk_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	var disk *smallDisk
	var small *node
	g := startGroup(t, 3, func(n *node) {
		if n.ID == "n3" {
			disk, small = newSmallDisk(t, "24m"), n
			n.Data = disk.dir
			n.Args = append(n.Args, "--disk-reserve", "0")
		}
	})
	if g.leader() == small {
		repeatCommand(t, "transfer", "n1", "--server", small.HTTP)
		waitFor(t, "another leader", func() error {
			if g.leader() == small {
				return fmt.Errorf("%s still leads", small.ID)
			}
			return nil
		})
	}
	l := startLoad(t, g.nodes, 6)
	l.waitAcks(20)
	fill(t, filepath.Join(disk.dir, "ballast"))
	small.wantExit(74)
	if line := small.LastLines(1); !strings.HasPrefix(line, "todod: the disk is full: ") || strings.Contains(line, disk.dir) {
		t.Errorf("its last line: %q", line)
	}
	l.waitAcks(20)
	disk.empty()
	small.start()
	g.waitReady(small)
	l.verify(g.nodes...)
	g.wantSameHashes(g.nodes...)
	small.terminate() // before its disk is unmounted
}

// Each disk has less free space than its replica takes, so a node that was off cannot store a snapshot beside its own. The status
// warns of that beforehand, and the steps of the node's exit bring it back on the same disk.
func TestE2EReturnOnADiskForOneReplica_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	var disks []*smallDisk
	g := startGroup(t, 3, func(n *node) {
		disk := newSmallDisk(t, "256m")
		disks = append(disks, disk)
		n.Data = disk.dir
		n.Args = append(n.Args, "--disk-reserve", "1MiB")
	})
	leader := g.leader()
	value := strings.Repeat("v", 500_000)
	for i := range 60 {
		path := fmt.Sprint("/v1/lists/app/values/", i)
		waitFor(t, "the put of a value", func() error { return wantStatus(201)(leader.do("PUT", path, value)) })
	}
	g.wantSameHashes(g.nodes...)
	cutLogs := func(nodes ...*node) {
		for _, n := range nodes {
			repeatCommand(t, "snapshot", "--server", n.HTTP)
		}
	}
	cutLogs(g.nodes...)
	for _, disk := range disks {
		disk.leave(20 << 20)
	}
	leader.waitVerdict("degraded: n1 disk tight, n2 disk tight, n3 disk tight")
	if status, _, _ := command(t, "status", "--server", leader.HTTP); !strings.Contains(status, "a second copy of its data") {
		t.Errorf("the status does not say what the disks lack:\n%s", status)
	}

	off := g.others(leader)[0]
	off.Kill()
	for i := range 5 {
		leader.add("bob", fmt.Sprint(i))
	}
	cutLogs(g.others(off)...)
	off.start()
	off.wantExit(74)
	said := off.LastLines(1)
	if _, err := os.Stat(filepath.Join(off.Data, off.ID, "replica.db")); err != nil {
		t.Errorf("the node did not keep its replica: %v", err)
	}

	wantCheckFirst(t, said, "that a node leads")
	token := wantCommand(t, 0, append(advisedLine(t, said, "token"), "--server", leader.HTTP)...)
	reset := wantCommand(t, 0, append(withToken(advisedLine(t, said, "reset"), token), "--data", off.Data, "--yes")...)
	_, oldFolder, named := strings.Cut(strings.TrimSpace(reset), "the old files are in ")
	if !named || !strings.Contains(said, "Delete the folder with the old files") {
		t.Fatalf("want the advice to delete a folder that reset names, got %q and %q", said, reset)
	}
	must(t, os.RemoveAll(oldFolder))
	off.start()
	g.waitReady(off)
	g.waitVoters(3)
	g.wantSameHashes(g.nodes...)
	for _, n := range g.nodes { // before their disks are unmounted
		n.terminate()
	}
}

// eventStream is a node's event stream.
type eventStream struct {
	t     *testing.T
	node  string
	lines chan string
}

func followEvents(t *testing.T, n *node) *eventStream {
	t.Helper()
	cmd := exec.Command(program(t, "todod"), "events", "--output", "json", "--server", n.HTTP)
	out, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stdout = w
	p, err := localnode.StartProcess(cmd, nil)
	w.Close()
	if err != nil {
		t.Fatal(err)
	}
	f := &eventStream{t, n.ID, make(chan string, 100)}
	go func() {
		defer close(f.lines)
		for in := bufio.NewScanner(out); in.Scan(); {
			f.lines <- in.Text()
		}
	}()
	t.Cleanup(func() {
		p.Kill()
		out.Close()
	})
	return f
}

// want waits for an event of a type about a node.
func (f *eventStream) want(typ, about string) {
	f.t.Helper()
	end := time.After(waitTimeout)
	for {
		select {
		case line, ok := <-f.lines:
			if !ok {
				f.t.Fatalf("the events of %s ended before %s of %s", f.node, typ, about)
			}
			if strings.Contains(line, `"`+typ+`"`) && strings.Contains(line, `"`+about+`"`) {
				return
			}
		case <-end:
			f.t.Fatalf("%s sent no %s event about %s", f.node, typ, about)
		}
	}
}
