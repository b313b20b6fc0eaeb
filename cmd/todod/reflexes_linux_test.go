package main

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"todod/cmd/internal/clitest"
	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/api"
)

// console runs todod at a terminal of 80 columns, beside a cluster of its own. The examples of the help would reach an
// installed node, so the tests name each line, with its socket, address or folder.
type console struct {
	t     *testing.T
	dir   string
	nodes []*localnode.Node
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start runs a line. SOCKET stands for the flag that names the first node.
func (c *console) start(line string) *clitest.Terminal {
	return clitest.AtTerminal(c.t, c.command(line))
}

func (c *console) command(line string) *exec.Cmd {
	first := c.nodes[0]
	line = strings.Replace(line, "SOCKET", "--socket "+filepath.Join(first.Data, first.ID, "admin.sock"), 1)
	program := exec.Command(first.Program, strings.Fields(line)...)
	program.Dir = c.dir
	program.Env = []string{"HOME=" + c.dir, "TMPDIR=" + c.dir, "TERM=dumb"}
	return program
}

func TestTododObeysTheTerminal_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	dir := t.TempDir()
	must(t, localnode.Build(dir))
	nodes, err := localnode.StartCluster(t.Context(), filepath.Join(dir, "todod"), dir, 3)
	must(t, err)
	for _, n := range nodes {
		t.Cleanup(n.Kill)
	}

	for _, part := range []struct {
		name string
		run  func(*console)
	}{
		{"help", (*console).testHelp},
		{"status", (*console).testStatus},
		{"backups", (*console).testBackups},
		{"questions", (*console).testQuestions},
		{"waits", (*console).testWaits},
		{"lab", (*console).testLab},
		{"repairs", (*console).testRepairs}, // it stops the nodes
	} {
		t.Run(part.name, func(t *testing.T) { part.run(&console{t: t, dir: dir, nodes: nodes}) })
	}
}

// run runs a line that ends with this exit code, and whose output fits.
func (c *console) run(line string, code int) *clitest.Terminal {
	c.t.Helper()
	term := c.start(line)
	term.WantExit(code)
	term.WantToFit()
	return term
}

func (c *console) testHelp() {
	for _, line := range clitest.HelpLines(newRoot(func(string) string { return "" })) {
		c.run(line, 0)
	}
	c.run("serve --help", 0).WantText("/etc/todod.env")
}

// The status drops columns, the members keep all, and a pipe gets one whole table.
func (c *console) testStatus() {
	status := c.run("status SOCKET", 0)
	status.WantText("ID ROLE ALIVE LAG CONTACT DISK HTTP n1", c.nodes[2].HTTP)
	if screen := status.Screen(); strings.Count(screen, "\nID ") != 1 || strings.Count(screen, "\nprogram ") != 1 {
		c.t.Errorf("want one table and one line of versions:\n%s", screen)
	}

	members := c.run("members SOCKET", 0)
	members.WantText("ID ROLE ALIVE LAG CONTACT DISK HTTP", "RAFT", "VERSION READS", c.nodes[2].Raft)
	if strings.Count("\n"+members.Screen(), "\nID ") != 2 {
		c.t.Errorf("want two tables:\n%s", members.Screen())
	}

	piped, err := c.command("status SOCKET").Output()
	must(c.t, err)
	if !strings.Contains(strings.Join(strings.Fields(string(piped)), " "), "DISK HTTP RAFT VERSION READS n1") {
		c.t.Errorf("a pipe does not get all columns:\n%s", piped)
	}
}

// The progress of a copy needs no escape sequence, and shares its line with no result and no error.
func (c *console) testBackups() {
	c.run("backup lists.backup SOCKET", 0)
	backup, err := os.ReadFile(filepath.Join(c.dir, "lists.backup"))
	must(c.t, err)

	for content, begins := range map[string]string{string(backup): "backup ", string(backup[:len(backup)-1]): "todod: "} {
		verify := c.command("verify -")
		verify.Stdin = strings.NewReader(content)
		term := clitest.AtTerminal(c.t, verify)
		term.End()
		term.WantToFit()
		showsProgress := strings.Contains(term.Output(), "B\r")
		if !showsProgress || strings.Contains(term.Output(), "\x1b") || !strings.HasPrefix(term.Screen(), begins) {
			c.t.Errorf("verify sends %q, want the progress and then a line that begins with %q", term.Output(), begins)
		}
	}
}

// wantEndableQuestion gives a line some answers. Ctrl-C must then end its last question, and Ctrl-D must decline it.
// dialogue alternates the ends of questions and their answers.
func (c *console) wantEndableQuestion(line string, dialogue ...string) {
	c.t.Helper()
	reachQuestion := func() *clitest.Terminal {
		term := c.start(line)
		for i, text := range dialogue {
			if isAnswer := i%2 == 1; isAnswer {
				term.Press(text + "\n")
			} else {
				term.AwaitEnding(text)
			}
		}
		return term
	}
	term := reachQuestion()
	term.WantCtrlCToEnd()
	term.WantToFit()

	term = reachQuestion()
	term.Press(clitest.CtrlD)
	term.WantExit(1)
	term.WantText("nothing was changed")
}

func (c *console) testQuestions() {
	const confirm = "Type yes to continue: "
	c.run("backup asked.backup SOCKET", 0)
	c.wantEndableQuestion("restore asked.backup SOCKET", confirm)
	c.wantEndableQuestion("join SOCKET", "examples: ")
	c.wantEndableQuestion("oidc https://id.invalid --client-id todod SOCKET", "Client secret: ")

	// setup asks about the other members, and then for the token.
	setup := "setup todo.invalid --dns command --dns-address 192.168.1.20 --etc etc SOCKET"
	c.wantEndableQuestion(setup, confirm)
	c.wantEndableQuestion(setup+" --yes", "none: ")

	ahead := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(api.ClusterClock{AheadMS: 1e6})
	}))
	defer ahead.Close()
	c.wantEndableQuestion("clock --set-back --server "+ahead.URL, confirm)
}

// Ctrl-C ends the wait for a write, for a stream and for a pipe.
func (c *console) testWaits() {
	proxy := clitest.NewHolder(c.t, c.nodes[0].HTTP)
	startHeld := func(line string) *clitest.Terminal {
		proxy.Holds.Store(false)
		term := c.start(line + " --server " + proxy.URL)
		term.Await("a held request", proxy.Holds.Load)
		return term
	}
	c.run("backup held.backup SOCKET", 0)
	for _, line := range []string{"settings trash_days 3", "remove n3", "user add ann", "restore held.backup --yes"} {
		term := startHeld(line)
		term.WantCtrlCToEnd()
		term.WantText("interrupted: the change may have been applied")
	}

	events := startHeld("events")
	events.Press(clitest.CtrlC)
	events.WantExit(0)

	watch := c.start("status --watch SOCKET")
	watch.Await("the table", func() bool { return strings.Contains(watch.Screen(), "ROLE") })
	watch.Press(clitest.CtrlC)
	watch.WantExit(0)
	if strings.Contains(watch.Output(), "\x1b") {
		c.t.Errorf("status --watch sends an escape sequence with TERM=dumb: %q", watch.Output())
	}

	silent, writer, err := os.Pipe()
	must(c.t, err)
	defer silent.Close()
	defer writer.Close()
	_, err = writer.WriteString("t")
	must(c.t, err)
	verify := c.command("verify -")
	verify.Stdin = silent
	term := clitest.AtTerminal(c.t, verify)
	term.AwaitEnding("1B")
	term.WantCtrlCToEnd()
}

func (c *console) testLab() {
	term := c.start("demo --lab")
	for _, command := range []string{"help", "put follower milk", "kill leader", "log", "get n9 milk"} {
		term.AwaitEnding("\n> ")
		term.Feed(command)
	}
	term.AwaitEnding("\n> ")
	term.Press(clitest.CtrlC)
	term.WantExit(0)
	term.WantToFit()
}

// The advice for a cluster without a leader fits, and so do the questions of the commands that it names.
func (c *console) testRepairs() {
	c.nodes[1].Kill()
	c.nodes[2].Kill()
	must(c.t, localnode.Until(c.t.Context(), func() error {
		if out, _ := c.command("status SOCKET").Output(); !strings.Contains(string(out), "todod recover") {
			return errors.New("no advice to recover")
		}
		return nil
	}))
	c.run("status SOCKET", 5).WantText("1. First run 'todod status'", "3. Start the nodes that are down.")

	first := c.nodes[0]
	first.Kill()
	c.run("status --timeout 100ms SOCKET", 5)
	folder := " --data " + first.Data + " --id " + first.ID
	c.wantEndableQuestion("recover"+folder, "to continue: ")
	c.wantEndableQuestion("reset --empty"+folder, "to continue: ")
	c.run("reset --empty --yes"+folder, 0).WantText("1. First run 'todod status' on a member. ", "2. Run 'todod token --replace n1' on a member. ")

	// A node that refuses its folder gives the steps of the repair.
	damaged := c.nodes[1]
	must(c.t, os.Remove(filepath.Join(damaged.Data, damaged.ID, "raft.db")))
	serve := c.run(strings.Join(damaged.Command(), " ")+" --log-level error", 73)
	serve.WantText("2. Run 'todod token --replace n2' on that member. 3. ")
}
