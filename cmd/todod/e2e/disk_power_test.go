// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/httpapi/api"
	"todod/server/raft/raftlog/segment"
)

// powerCycles is how often the power fails; TODOD_POWER_CYCLES=200 is the long run.
func powerCycles(t *testing.T) int {
	t.Helper()
	if text := os.Getenv("TODOD_POWER_CYCLES"); text != "" {
		n, err := strconv.Atoi(text)
		must(t, err)
		return n
	}
	return rounds(12, 6)
}

// One node or all nodes lose power at random: during writes, startup, cluster creation, a join, a snapshot, a restore or an upload.
// Unsynced data is partly lost. Every node must restart, and no acknowledged write may be lost.
func TestE2EPowerLoss_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	const life = 20 // power cycles per cluster
	random := testseed.Rand(t, 0)
	t.Run("all unsynced data is lost", func(t *testing.T) { harshPowerLosses(t, random) })
	for left := powerCycles(t); left > 0 && !t.Failed(); left -= life {
		t.Run("group", func(t *testing.T) { powerLosses(t, random, min(left, life)) })
	}
}

func startAll(g *group) {
	for _, n := range g.nodes {
		if !n.Running() {
			n.start()
		}
	}
}

// waitDown waits until the power has failed.
func waitDown(t *testing.T, down <-chan struct{}) {
	t.Helper()
	select {
	case <-down:
	case <-time.After(waitTimeout):
		t.Fatal("timed out waiting for the node to write to its disk")
	}
}

// powerGroup is a cluster of three on lossy disks, under load.
type powerGroup struct {
	*group
	random *rand.Rand
	disks  map[*node]*lossyDisk
	load   *load
	files  map[uint64][]byte // the acknowledged attachments of to-do 1 in the list files, by comment
}

// newPowerGroup does not start the nodes. They keep short logs, so they truncate them all the time.
func newPowerGroup(t *testing.T, random *rand.Rand) *powerGroup {
	dir, err := chaosPrograms()
	must(t, err)
	g := &powerGroup{group: &group{t: t}, random: random, disks: map[*node]*lossyDisk{}, files: map[uint64][]byte{}}
	for i, id := range []string{"n1", "n2", "n3"} {
		n := newNode(t, id)
		g.disks[n] = newLossyDisk(t, random.Uint64())
		n.Data, n.Program = g.disks[n].dir, filepath.Join(dir, "todod")
		n.Env = []string{"CHAOS_SNAPSHOT_ENTRIES=60", "CHAOS_TRAILING_LOGS=20"}
		if i > 0 {
			n.Args = []string{"--join", g.nodes[0].HTTP}
		}
		g.nodes = append(g.nodes, n)
	}
	t.Cleanup(func() { // before their disks are unmounted
		for _, n := range g.nodes {
			n.Kill()
		}
	})
	g.load = startLoad(t, g.nodes, 8)
	return g
}

func (g *powerGroup) startReady() {
	startAll(g.group)
	g.waitReady(g.nodes...)
	g.waitVoters(3)
}

// cut turns off the power of some nodes.
func (g *powerGroup) cut(victims ...*node) {
	for _, n := range victims {
		if !n.Running() {
			g.t.Fatalf("%s exited with %d: %s", n.ID, n.Process().Code, n.LastLines(1))
		}
		n.Kill()
	}
	for _, n := range victims {
		g.disks[n].powerCycle()
	}
}

// arm lets the disk of one of the nodes fail within some changes.
func (g *powerGroup) arm(changes int, among ...*node) <-chan struct{} {
	return g.disks[among[g.random.IntN(len(among))]].failAfter(1 + g.random.IntN(changes))
}

// victims returns all nodes, or sometimes one.
func (g *powerGroup) victims() []*node {
	if g.random.IntN(3) == 0 {
		return g.nodes[g.random.IntN(3):][:1]
	}
	return g.nodes
}

func (g *powerGroup) verify() {
	g.startReady()
	g.load.waitAcks(20)
	g.load.verify(g.nodes...)
	g.wantSameHashes(g.nodes...)
	for _, n := range g.nodes {
		for id, want := range g.files {
			wantAttachment(n, "files", id, want)
		}
	}
}

// harshPowerLosses cuts the power of a cluster whose older files are all durable. So each node starts again even if it never
// syncs, and only the acknowledged writes show that.
func harshPowerLosses(t *testing.T, random *rand.Rand) {
	g := newPowerGroup(t, random)
	for _, n := range g.nodes {
		n.Env = nil // a truncation would flush the replica
		g.disks[n].harsh = true
	}
	for range 2 {
		g.startReady()
		for _, d := range g.disks {
			d.writeBack()
		}
		g.load.waitAcks(100)
		g.cut(g.nodes...)
	}
	g.verify()
}

func powerLosses(t *testing.T, random *rand.Rand, cycles int) {
	g := newPowerGroup(t, random)
	down := g.arm(60, g.nodes[:2]...) // during the creation of the cluster
	g.nodes[0].start()
	g.nodes[1].start()
	waitDown(t, down)
	g.cut(g.nodes[:2]...)
	g.duringJoin()
	events := []func(){g.duringWrites, g.duringWrites, g.duringWrites, g.duringStart, g.duringStart,
		g.duringSnapshot, g.duringSnapshot, g.duringUploads, g.duringUploads, g.duringRestore}
	for cycle := range cycles - 2 {
		if cycle%len(events) == 0 {
			random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
		}
		events[cycle%len(events)]()
	}
	g.verify()
	for _, n := range g.nodes {
		d := g.disks[n]
		d.mu.Lock()
		t.Logf("%s: %d syncs; %d unsynced sectors were kept and %d lost", n.ID, d.syncs, d.kept, d.lost)
		d.mu.Unlock()
		n.terminate() // before its disk is unmounted
	}
}

// duringJoin fails while the third node joins a cluster that has truncated its log.
func (g *powerGroup) duringJoin() {
	g.nodes[0].start()
	g.nodes[1].start()
	g.waitReady(g.nodes[:2]...)
	g.nodes[0].add("files", "Photos")
	g.load.waitAcks(400)
	down := g.arm(90, g.nodes[2])
	g.nodes[2].start()
	waitDown(g.t, down)
	g.cut(g.nodes[2*g.random.IntN(2):]...)
}

func (g *powerGroup) duringWrites() {
	g.startReady()
	g.load.waitAcks(1 + g.random.Int64N(300))
	victims := g.victims()
	waitDown(g.t, g.arm(60, victims...))
	g.cut(victims...)
}

func (g *powerGroup) duringStart() {
	g.startReady()
	victims := g.victims()
	g.cut(victims...)
	down := g.arm(40, victims...)
	startAll(g.group)
	waitDown(g.t, down)
	g.cut(victims...)
}

// duringSnapshot fails about when a node that was away installs a snapshot.
func (g *powerGroup) duringSnapshot() {
	g.startReady()
	n := g.others(g.leader())[0]
	g.cut(n)
	g.load.waitAcks(800)
	n.start()
	waitFor(g.t, "a snapshot at "+n.ID, func() error { // it stays in a temporary file until it is checked
		if files, _ := filepath.Glob(filepath.Join(n.Data, n.ID, "*.tmp")); len(files) > 0 {
			return nil
		}
		return wantStatus(200)(n.get("/readyz"))
	})
	waitDown(g.t, g.arm(20, n))
	g.cut(n)
}

// cutDuring runs work until the power of all nodes has failed.
func (g *powerGroup) cutDuring(down <-chan struct{}, work func(context.Context)) {
	ctx, cancel := context.WithCancel(g.t.Context())
	var working sync.WaitGroup
	working.Go(func() { work(ctx) })
	defer working.Wait()
	defer cancel()
	waitDown(g.t, down)
	g.cut(g.nodes...)
}

func (g *powerGroup) duringUploads() {
	g.startReady()
	c, source := g.nodes[g.random.IntN(3)].Client(), rand.New(rand.NewPCG(g.random.Uint64(), 0))
	defer c.Close()
	upload := func(ctx context.Context) error {
		photo := randomBytes(source, 150<<10)
		file, _, err := c.Attach(ctx, "files", 1, "photo", bytes.NewReader(photo), api.WriteOptions{})
		if err == nil {
			g.files[file.ID] = photo
		}
		return err
	}
	waitFor(g.t, "an upload", func() error { return upload(g.t.Context()) })
	g.cutDuring(g.arm(100, g.nodes...), func(ctx context.Context) {
		for upload(ctx) == nil {
		}
	})
}

// duringRestore restores a backup that has everything except one to-do. That one must be gone if the restore was acknowledged.
func (g *powerGroup) duringRestore() {
	g.startReady()
	g.load.gate.Lock()
	defer g.load.gate.Unlock()
	n, list := g.nodes[g.random.IntN(3)], "after-"+strconv.FormatUint(g.random.Uint64(), 36)
	var backup response
	waitFor(g.t, "a backup", func() (err error) { backup, err = n.get("/v1/backup"); return wantStatus(200)(backup, err) })
	waitFor(g.t, "a write", func() error { return wantStatus(201)(n.do("POST", entriesPath(list), newEntry("not in the backup"))) })
	c := n.Client()
	defer c.Close()
	var err error
	g.cutDuring(g.arm(40, g.nodes...), func(ctx context.Context) {
		_, err = c.Restore(ctx, bytes.NewReader([]byte(backup.body)), int64(len(backup.body)), false)
		for ctx.Err() == nil { // until the disk has had its changes
			_, _, _ = c.AddEntry(ctx, "filler", api.NewEntry{Title: "filler"}, api.WriteOptions{})
		}
	})
	g.startReady()
	if err == nil {
		g.nodes[0].wantTitles(list, nil)
	}
}

// The removal of each old segment is durable before the next, so that no file system can leave a gap in the log.
func TestE2ESegmentsAreRemovedInOrder(t *testing.T) {
	d := newLossyDisk(t, 1)
	l, err := segment.Open(d.dir, segment.Options{Create: true, Size: 1024})
	must(t, err)
	defer l.Close()
	for i := range uint64(6) {
		must(t, l.StoreLog(&raft.Log{Index: i + 1, Data: make([]byte, 400)})) // one for each segment
	}
	syncs := func() int { d.mu.Lock(); defer d.mu.Unlock(); return d.syncs }
	before := syncs()
	must(t, l.DeleteRange(1, 5))
	if left, _ := filepath.Glob(d.dir + "/*.log"); len(left) != 1 || syncs()-before != 5 {
		t.Errorf("%d syncs, and %q is left", syncs()-before, left)
	}
}

func randomBytes(r *rand.Rand, size int) []byte {
	b := make([]byte, size)
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	return b
}

// wantAttachment compares an attachment of the first to-do of a list.
func wantAttachment(n *node, list string, comment uint64, want []byte) {
	n.t.Helper()
	c := n.Client()
	defer c.Close()
	download, err := c.Attachment(n.t.Context(), list, 1, comment, api.ReadOptions{})
	must(n.t, err)
	defer download.Close()
	if got, err := io.ReadAll(download); err != nil || !bytes.Equal(got, want) {
		n.t.Errorf("attachment %d at %s has %d of %d bytes, or others: %v", comment, n.ID, len(got), len(want), err)
	}
}
