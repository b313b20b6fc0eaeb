package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"todod/deploy/need"
)

// A node cannot replace its damaged replica, because its disk is full. status and members describe the cluster and
// name that problem, whichever address comes first.
func TestE2EStatusWhileARepairFails_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	disk := newSmallDisk(t, "32m")
	g := startGroup(t, 3, func(n *node) {
		if n.ID == "n3" {
			n.Data = disk.dir
			n.Args = append(n.Args, "--disk-reserve", "1MiB") // the default is as large as this disk
			t.Cleanup(n.Kill)                                 // before its disk is unmounted
		}
	})
	broken := g.nodes[2]
	rest := g.others(broken)
	waitFor(t, "the node to store its peers", func() error {
		state, err := os.ReadFile(filepath.Join(broken.Data, broken.ID, "node.json"))
		if err == nil && strings.Count(string(state), `"raft"`) < 2 {
			return fmt.Errorf("node.json is %s", state)
		}
		return err
	})
	broken.terminate()
	must(t, os.WriteFile(filepath.Join(broken.Data, broken.ID, "replica.db"), []byte(strings.Repeat("garbage", 2000)), 0o600))
	// The log allocates its spare segment again at each start, and the download could get that room in between.
	spares, _ := filepath.Glob(filepath.Join(broken.Data, broken.ID, "*", "next")) // the pattern is valid
	for _, spare := range spares {
		must(t, os.Remove(spare))
	}
	disk.leave(0)
	broken.start()

	problem := broken.ID + " cannot replace its damaged replica"
	for _, order := range [][]*node{{broken, rest[0], rest[1]}, {rest[0], broken}} {
		servers := strings.Join((&group{nodes: order}).addrs(), ",")
		waitFor(t, "the problem in status and members", func() error {
			status, _, code := command(t, "status", "--server", servers)
			if code != 0 || !strings.HasPrefix(status, "degraded: "+broken.ID+" down") || !strings.Contains(status, problem+": The last attempt failed (") {
				return fmt.Errorf("status exits with %d and says\n%s", code, status)
			}
			table, said, code := command(t, "members", "--server", servers)
			if code != 0 || strings.Count(table, "\n") != 4 || !strings.Contains(said, problem) {
				return fmt.Errorf("members exits with %d and says\n%s%s", code, table, said)
			}
			return nil
		})
	}
	status, _, code := command(t, "status", "--server", broken.HTTP)
	if code != 5 || !strings.Contains(status, "replica") && !strings.Contains(status, "receives") || strings.Contains(status, "--bootstrap-expect") {
		t.Errorf("alone, status exits with %d and says\n%s", code, status)
	}
}
