// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"todod/server/raft/raftlog/raftlogtest"
)

func (o *operator) inflict(n *node, how, file string) {
	path := filepath.Join(n.Data, n.ID, file)
	switch how {
	case "remove":
		must(o.t, os.RemoveAll(path))
	case "sync":
		o.failSync(file)
	case "zero":
		o.zeroEnd(path)
	case "erase":
		o.eraseApplied(n)
	case "spoil":
		o.spoil(n, file)
	case "glitch":
		o.spoil(n, file).heal()
	default:
		o.damage(path, how)
	}
}

// zeroEnd fills the victim's segment with zeros from a sector within the last to-do on. Its replica has applied that to-do.
func (o *operator) zeroEnd(path string) {
	b, err := os.ReadFile(path)
	must(o.t, err)
	at := bytes.LastIndex(b, []byte("notes")) - sector
	clear(b[at-at%sector:])
	must(o.t, os.WriteFile(path, b, 0o600))
	if o.was.current != "" {
		copyFiles(o.t, o.was.current, filepath.Join(o.victim.Data, o.victim.ID))
	}
}

// eraseApplied fills the victim's log with zeros from the start of the third last to-do on. Its replica has applied all three.
func (o *operator) eraseApplied(n *node) {
	dir := filepath.Join(n.Data, n.ID)
	indexes := slices.Sorted(maps.Values(o.acked))
	must(o.t, raftlogtest.ZeroFrom(dir, indexes[len(indexes)-3]))
	if o.was.current != "" {
		copyFiles(o.t, o.was.current, dir)
	}
}

// damage cuts a file or flips a bit, in the part that is not preallocated.
func (o *operator) damage(path, how string) {
	b, err := os.ReadFile(path)
	must(o.t, err)
	at := o.random.IntN(max(1, len(bytes.TrimRight(b, "\x00\n"))))
	switch {
	case how == "cut" && at > 2*sector:
		b = b[:at-o.random.IntN(2)*(at%sector)]
	case how == "cut":
		b = b[:at]
	case len(b) > 0:
		b[at] ^= 1 << o.random.IntN(8)
	}
	o.t.Logf("at byte %d", at)
	must(o.t, os.WriteFile(path, b, 0o600))
}

// failSync runs the victim on a disk on which one sync of a file fails, if the node syncs that file at all. The node is started
// again and acknowledges more writes. Then its machine reboots, which empties the kernel's cache.
func (o *operator) failSync(file string) {
	t, n := o.t, o.victim
	disk := o.moveToLossyDisk(n)
	nth := 1 + o.random.IntN(3)
	if file == newSegment {
		nth += 4 * o.random.IntN(2) // after the first entries of a term
		if os.Getenv("DAMAGE_RUNS") == "" {
			nth = 7
		}
	}
	disk.failSync(filepath.Join(n.ID, file), nth)
	for _, other := range o.others(n) {
		other.start()
	}
	for i := range 12 {
		title := fmt.Sprint("later ", i)
		waitFor(t, "a write", func() error { o.settle(n); return addLong(n, title) })
		o.acked[title] = 0
	}
	n.Kill()
	disk.failSync("", 0)
	disk.powerCycle()
}

// moveToLossyDisk moves the folder of a stopped node.
func (o *operator) moveToLossyDisk(n *node) *lossyDisk {
	disk := newLossyDisk(o.t, o.random.Uint64())
	copyFiles(o.t, filepath.Join(n.Data, n.ID), filepath.Join(disk.dir, n.ID))
	disk.writeBack()
	n.Data = disk.dir
	o.t.Cleanup(n.Kill) // before its disk is unmounted
	return disk
}

// spoil makes a block of a file unreadable, and starts the node. If the node notices, that file must be kept to the end.
func (o *operator) spoil(n *node, file string) *lossyDisk {
	t, name := o.t, filepath.Join(n.ID, file)
	b, _ := os.ReadFile(filepath.Join(n.Data, name)) // a folder has no content
	at := o.random.IntN(max(1, len(bytes.TrimRight(b, "\x00"))))
	t.Logf("at byte %d", at)
	disk := o.moveToLossyDisk(n)
	disk.powerCycle() // this empties the kernel's cache
	disk.spoil(name, at)
	before := disk.checksums()

	if o.awaitState(n) == "member" { // it does not need that block
		return disk
	}
	if !n.Running() {
		o.wantHarmlessExit(n, file, before, disk.checksums())
	}
	downloads := n.Running()
	t.Cleanup(func() {
		if o.repairs == 0 && strings.Contains(n.LastLines(1000), "the replica can be read again") {
			return // the node did not replace the file, and writes to it
		}
		sum, isFile := before[name]
		if isFile && (downloads || o.repairs > 0) && !slices.Contains(slices.Collect(maps.Values(disk.checksums())), sum) {
			t.Errorf("the unreadable %s is not kept", name)
		}
	})
	return disk
}
