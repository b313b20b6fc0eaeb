package e2e_test

import (
	"bufio"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// reportDeadline is how long todo may take to report the problem: 3 s plus a margin for busy machines.
const reportDeadline = 8 * time.Second

// Two of three nodes accept connections but never answer. todo reports the problem quickly, whichever node it tries first.
func TestE2EHungNodesAreExplained_Timed(t *testing.T) {
	need.Target(t, "slow-test")
	g := newGroup(t, 3)
	leader := g.leader()
	leader.add("bob", "Milk")
	others := g.others(leader)
	hung, alive := []*node{leader, others[0]}, others[1]
	todo := func(args ...string) *exec.Cmd { return exec.Command(program(t, "todo"), args...) }

	hung[0].Signal(syscall.SIGSTOP)
	waitFor(t, "another leader", func() error { return wantStatus(200)(alive.get("/v1/lists")) })
	if out, stderr, code := runCommand(t, todo("ls", "bob", "--server", leader.HTTP+","+alive.HTTP)); code != 0 || !strings.Contains(out, "Milk") {
		t.Errorf("with one node that hangs: code %d, %s%s", code, out, stderr)
	}
	hung[1].Signal(syscall.SIGSTOP)
	h0, h1 := hung[0].HTTP, hung[1].HTTP
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, c := range []struct{ args, servers, says string }{
		{"ls bob", h0 + "," + h1 + "," + alive.HTTP, "no leader"},
		{"ls bob", alive.HTTP + "," + h0 + "," + h1, "no leader"},
		{"ls bob", alive.HTTP, "no leader"},
		{"ls bob", h0 + "," + h1, "no answer from " + h0 + ", " + h1},
		{"ls bob", h0, "no answer from " + h0},
		{"add bob Bread", h0 + "," + h1 + "," + alive.HTTP, "no leader: 1 of 3 nodes is alive"},
	} {
		cmd := todo(append(strings.Fields(c.args), "--server", c.servers)...)
		stderr, end, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		cmd.Stderr = end
		begin := time.Now()
		p, err := localnode.StartProcess(cmd, nil)
		if err != nil {
			t.Fatal(err)
		}
		end.Close()
		wg.Go(func() {
			defer stderr.Close()
			defer p.Kill()
			line, _ := bufio.NewReader(stderr).ReadString('\n')
			if took := time.Since(begin); !strings.Contains(line, c.says) || took > reportDeadline {
				t.Errorf("todo %s at %s said after %v: %q", c.args, c.servers, took, line)
			}
		})
	}
}
