//go:build compat

package compat_test

import (
	"os/exec"
	"strings"
	"testing"
)

// What an older member does not report fails nothing, whichever node leads and whichever program asks.
func TestMixedClusterIsHealthy(t *testing.T) {
	t.Parallel()
	nodes := start(t, format2, 3)
	restart(t, nodes[2], current)
	for _, leader := range nodes[1:] {
		lead(t, leader)
		for _, n := range nodes {
			check(t, n.Ready(soon(t)))
			for _, r := range []release{format2, current} {
				waitFor(t, "a healthy verdict at "+n.ID+" by "+string(r), func() bool {
					out, err := exec.Command(r.path("todod"), "status", "--check", "--server", n.HTTP).Output()
					return err == nil && strings.HasPrefix(string(out), "healthy: 3 of 3 nodes, can lose 1\n")
				})
			}
		}
	}
	wantIn(t, newPerson(t).run(0, current, "todod", "status", "--server", nodes[0].HTTP), "alerts  not known")
}
