package e2e_test

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"todod/deploy/need"
)

// Under writes, new machines take the IDs of all three nodes, one after another. Each joins under the previous replacement as the
// leader. REPLACE_ROUNDS sets how often all three are replaced.
func TestE2EReplaceEveryMachine_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	times, err := strconv.Atoi(cmp.Or(os.Getenv("REPLACE_ROUNDS"), fmt.Sprint(rounds(2, 1))))
	must(t, err)
	g := newGroup(t, 3)
	writes := startLoad(t, g.nodes, 2)

	for step := range 3 * times {
		old, leader := g.nodes[step%3], g.nodes[(step+2)%3]
		repeatCommand(t, "transfer", leader.ID, "--server", leader.HTTP)
		old.Kill()
		if step%4 != 3 { // otherwise the join removes it
			repeatCommand(t, "remove", old.ID, "--server", leader.HTTP)
		}
		writes.waitAcks(150)

		token := repeatCommand(t, "token", "--replace", old.ID, "--server", leader.HTTP)
		fresh := startAlone(t, old.ID)
		wantCommand(t, 0, "join", token, "--server", fresh.HTTP)
		writes.gate.Lock()
		g.nodes[step%3] = fresh // the load has the same slice
		writes.gate.Unlock()
		g.waitVoters(3)

		for line := range strings.Lines(g.logs()) {
			if strings.Contains(line, "todod reset") {
				t.Fatalf("a member advises a reset: %s", line)
			}
		}
	}
	writes.verify(g.nodes...)
	g.wantSameHashes(g.nodes...)
}

// repeatCommand runs todod until it succeeds, because a busy machine may cause an election. It returns the output.
func repeatCommand(t *testing.T, args ...string) (out string) {
	t.Helper()
	waitFor(t, "todod "+args[0], func() error {
		stdout, stderr, code := command(t, args...)
		if code != 0 {
			return fmt.Errorf("exit code %d: %s", code, stderr)
		}
		out = strings.TrimSpace(stdout)
		return nil
	})
	return out
}
