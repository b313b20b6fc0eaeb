// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"todod/deploy/need"
)

// A voter cannot read its replica at the start, and its only peer is off. It starts by itself once the error has passed.
func TestE2EPassingReadErrorHeals_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	n, peer := newNode(t, "n1"), newNode(t, "n2")
	for _, each := range []*node{n, peer} {
		each.start()
		waitReady(t, each)
	}
	n.add("bob", "before")
	wantCommand(t, 0, "join", n.HTTP, "--non-voter", "--server", peer.HTTP)
	waitFor(t, "n1 to store its peer", func() error {
		state, err := os.ReadFile(filepath.Join(n.Data, n.ID, "node.json"))
		if err == nil && !strings.Contains(string(state), `"n2"`) {
			return errors.New("node.json lacks n2")
		}
		return err
	})
	peer.terminate()
	n.terminate()

	disk := newLossyDisk(t, 1)
	copyFiles(t, filepath.Join(n.Data, n.ID), filepath.Join(disk.dir, n.ID))
	disk.writeBack()
	n.Data = disk.dir
	t.Cleanup(n.Kill) // before its disk is unmounted
	disk.powerCycle() // this empties the kernel's cache
	disk.spoil(filepath.Join(n.ID, "replica.db"), 0)
	n.start()
	(&group{t: t, nodes: []*node{n}}).waitLogged("could not download a replica yet")

	disk.heal()
	waitReady(t, n)
	n.wantTitles("bob", []string{"before"})
}
