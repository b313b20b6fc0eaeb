package e2e_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"todod/deploy/need"
)

// awaitRole waits until 'todod status' at this node shows a member as alive, with a role that matches a pattern.
func (n *node) awaitRole(member *node, role string) {
	n.t.Helper()
	row := regexp.MustCompile(`(?m)^` + member.ID + ` +(` + role + `) +yes `)
	waitFor(n.t, member.ID+" to be a "+role, func() error {
		if out, _, _ := command(n.t, "status", "--socket", n.socket()); !row.MatchString(out) {
			return errors.New(out)
		}
		return nil
	})
}

// startOver resets a non-voter whose replica is lost, and again after its promotion. Its TODOD_JOIN has addresses, as in
// a container, and the first token is of the wrong kind.
func (s *rollbackStory) startOver() {
	t, n1 := s.t, s.nodes[0]
	s.run("todo add home Milk", "")
	n2 := s.join("n2", "--non-voter")
	s.nodes = []*node{n2, n1} // todo tries n2 first
	n2.Env = append(n2.Env, "TODOD_JOIN="+n1.HTTP)
	reset := func(tokenFlags, says string) {
		t.Helper()
		token := strings.TrimSpace(s.run("todod token --socket "+n1.socket()+tokenFlags, ""))
		s.run("todod reset --yes --data "+n2.Data+" --join "+token, says)
	}

	// The cluster refuses a plain token, and the log has the steps.
	n2.terminate()
	must(t, os.Remove(filepath.Join(n2.Data, "n2", "replica.db")))
	reset("", "as a non-voter")
	n2.start()
	n2.wantExit(73)
	for _, step := range []string{"'todod token --replace n2'", "give it the token with 'todod reset --join TOKEN"} {
		if said := n2.LastLines(1); !strings.Contains(said, step) {
			t.Errorf("want %q in the log: %s", step, said)
		}
	}
	if said := n2.LastLines(1); strings.Count(said, "reset --join") != 1 {
		t.Errorf("want the reset once in the log: %s", said)
	}

	// While the cluster does not answer, the node acknowledges nothing.
	reset(" --replace n2", "as a non-voter")
	n1.Signal(syscall.SIGSTOP)
	n2.start()
	waitFor(t, "n2 to refuse a write", func() error {
		return wantStatus(http.StatusServiceUnavailable)(n2.do("POST", entriesPath("home"), newEntry("lost")))
	})
	n2.must(http.StatusServiceUnavailable, "GET", "/readyz", "")
	n1.Signal(syscall.SIGCONT)
	s.run("todo add home Bread", "")
	n1.awaitRole(n2, "non-voter")
	s.run("todo ls home --server "+n2.HTTP, "Milk")
	s.run("todo ls home --server "+n1.HTTP, "Bread")
	if aside, _ := filepath.Glob(filepath.Join(n2.Data, "n2+*")); len(aside) != 1 {
		t.Errorf("the resets have left %q, want only the folder that had data", aside)
	}

	// A node that was promoted and has left returns as a voter.
	s.run("todod promote n2 --socket "+n1.socket(), "")
	waitFor(t, "n2 to store its role", func() error {
		if state, _ := os.ReadFile(filepath.Join(n2.Data, "n2", "node.json")); strings.Contains(string(state), "non_voter") {
			return errors.New(string(state))
		}
		return nil
	})
	s.run("todod leave --socket "+n2.socket(), "")
	n2.wantExit(0)
	reset(" --replace n2", "as a voter")
	n2.start()
	n1.awaitRole(n2, "voter|leader")
}

// On machines that were set up, a reset node keeps its addresses. If its folder lacks them, as in an image from before
// the setup, its log leads to the join that chooses them.
func TestE2EResetKeepsTheSetup_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	m := newMachines(t, 2, "10.77.0")
	first, second := m[0], m[1]
	tokenIn := regexp.MustCompile(`todod1-\w+`).FindString
	awaitStatus := func() {
		t.Helper()
		row := regexp.MustCompile(`(?m)^n2 +non-voter +yes .*https://` + regexp.QuoteMeta(second.ip))
		waitFor(t, "n2 to be back", func() error {
			if out, _ := second.try("todod status"); !row.MatchString(out) {
				return errors.New(out)
			}
			return nil
		})
	}
	first.start("n1")
	second.start("n2")
	second.run("todod join --non-voter "+tokenIn(first.run("todod setup --name ann", "")), "joined")

	second.node.Kill()
	second.run("todod reset --yes --join "+tokenIn(first.run("todod token --replace n2", "")), "as a non-voter")
	second.start("n2")
	awaitStatus()

	// Without the file of its setup, the node has only loopback addresses.
	second.node.Kill()
	must(t, os.Remove(filepath.Join(second.dir, "data", "n2", "setup.json")))
	token := tokenIn(first.run("todod token --replace n2", ""))
	second.run("todod reset --yes --join "+token, "")
	second.refuses("todod serve", "run 'todod reset --empty' here, start the node, and run 'todod join TOKEN' here")
	second.run("todod reset --empty --yes", "")
	second.start("n2")
	second.run("todod join --non-voter "+token, "joined")
	awaitStatus()
}
