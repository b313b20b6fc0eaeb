// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"
)

// powerCycles is how often the power fails; TODOD_POWER_CYCLES=200 is the long run.
func powerCycles(t *testing.T) int {
	t.Helper()
	if text := os.Getenv("TODOD_POWER_CYCLES"); text != "" {
		n, err := strconv.Atoi(text)
		must(t, err)
		return n
	}
	return rounds(8, 3)
}

// One node or all nodes lose power at random: during writes, startup or cluster creation. Unsynced data is partly lost. Every
// node must restart, and no acknowledged write may be lost.
func TestE2EPowerLoss(t *testing.T) {
	slow(t)
	skipInShortRace(t)
	const life = 20 // power cycles per cluster
	seed := uint64(time.Now().UnixNano())
	if text := os.Getenv("TODOD_POWER_SEED"); text != "" {
		n, err := strconv.ParseUint(text, 10, 64)
		must(t, err)
		seed = n
	}
	t.Logf("TODOD_POWER_SEED=%d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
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

func powerLosses(t *testing.T, random *rand.Rand, cycles int) {
	disks := map[*node]*lossyDisk{}
	g := &group{t: t}
	for i, id := range []string{"n1", "n2", "n3"} {
		n := newNode(t, id)
		disks[n] = newLossyDisk(t, random.Uint64())
		n.Data = disks[n].dir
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
	l := startLoad(t, g.nodes, 8)
	for cycle := range cycles {
		victims := g.nodes
		if random.IntN(3) == 0 {
			victims = g.nodes[random.IntN(3):][:1]
		}
		disk, changes := disks[victims[random.IntN(len(victims))]], 1+random.IntN(60)
		early := cycle == 0 || random.IntN(3) == 0 // fail during cluster creation or startup
		var down <-chan struct{}
		if early {
			down = disk.failAfter(changes)
		}
		startAll(g)
		if !early {
			g.waitReady(g.nodes...)
			l.waitAcks(1 + random.Int64N(300))
			down = disk.failAfter(changes)
		}
		waitDown(t, down)
		for _, n := range victims {
			if !n.Running() {
				t.Fatalf("%s exited with %d: %s", n.ID, n.Process().Code, n.LastLines(1))
			}
			n.Kill()
		}
		for _, n := range victims {
			disks[n].powerCycle()
		}
	}
	startAll(g)
	g.waitReady(g.nodes...)
	g.waitVoters(3)
	l.waitAcks(20)
	l.verify(g.nodes...)
	g.wantSameHashes(g.nodes...)
	for _, n := range g.nodes {
		d := disks[n]
		d.mu.Lock()
		t.Logf("%s: %d syncs; %d unsynced sectors were kept and %d lost", n.ID, d.syncs, d.kept, d.lost)
		d.mu.Unlock()
		n.terminate() // before its disk is unmounted
	}
}
