package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
)

// runbook runs the lines of the manual that name a machine, such as "n1$ sudo todod setup".
type runbook struct {
	t     *testing.T
	on    map[string]*machine
	left  []string // lines that were not tried yet
	lines []string
	token string // the last one that was printed
}

func newRunbook(t *testing.T, on map[string]*machine) *runbook {
	t.Helper()
	var page []byte
	for _, name := range []string{"addresses", "sharing", "members", "backups", "troubleshooting"} {
		text, err := os.ReadFile("../../../deploy/docs/" + name + ".md")
		if err != nil {
			t.Fatal(err)
		}
		if name == "addresses" { // the other set-ups have their own tests
			text = regexp.MustCompile(`## On the internet\n[^#]*`).Find(text)
		}
		page = append(page, text...)
	}
	var lines []string
	for _, line := range regexp.MustCompile(`(?m)^    (n\d\$ .*)$`).FindAllStringSubmatch(string(page), -1) {
		lines = append(lines, line[1])
	}
	return &runbook{t: t, on: on, lines: lines, left: slices.Clone(lines)}
}

// run runs a line that must appear in the manual, and checks that the output contains a text.
func (r *runbook) run(line, says string) string {
	r.t.Helper()
	r.tried(line)
	id, command, _ := strings.Cut(line, "$ ")
	out := r.on[id].run(strings.ReplaceAll(command, "todod1-...", r.token), says)
	if token := regexp.MustCompile(`todod1-\w+`).FindString(out); token != "" {
		r.token = token
	}
	return out
}

// runAndConfirm is run for a line that asks a question.
func (r *runbook) runAndConfirm(line, says string) {
	r.t.Helper()
	r.tried(line)
	id, command, _ := strings.Cut(line, "$ ")
	r.on[id].run(strings.ReplaceAll(command, "todod1-...", r.token)+" --yes", says)
}

// tried checks that the manual has a line, and removes it from those that are left.
func (r *runbook) tried(line string) {
	r.t.Helper()
	if !slices.Contains(r.lines, line) {
		r.t.Fatalf("the manual has no line %q", line)
	}
	r.left = slices.DeleteFunc(r.left, func(l string) bool { return l == line })
}

// backUpOverSSH runs the manual's line for an off-site backup and renames the result to file. The remote command runs locally.
func (r *runbook) backUpOverSSH(on *machine, file string) {
	r.t.Helper()
	const line = `sudo todod backup - | ssh elsewhere "cat > todod-$(date +%F).backup"`
	r.tried("n1$ " + line)
	on.write("off-site.sh", "set -e\nsudo() { shift; "+program(r.t, "todod")+` "$@"; }; ssh() { sh -c "$2"; }`+"\n"+line+"\nmv todod-*.backup "+file+"\n")
	on.run("sh off-site.sh", "")
}

// reinstall gives a machine an empty disk and a freshly installed node.
func (m *machine) reinstall(id string) {
	m.t.Helper()
	m.node.Kill()
	if err := os.RemoveAll(filepath.Join(m.dir, "data")); err != nil {
		m.t.Fatal(err)
	}
	m.start(id)
}

// The commands in the manual install a cluster and recover from a dead machine, a lost password, a stolen machine, the loss
// of the majority and the loss of all nodes.
func TestE2ERunbook_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	m := newMachines(t, 4, "10.77.0")
	person := m[3]
	for i, at := range m {
		at.writeHosts("10.77.0.1 todo.example.org\n")
		at.env = []string{"TODOD_ACME_URL=https://127.0.0.1:1/dir"} // no ACME server in this test
		if at != person {
			at.start([]string{"n1", "n2", "n3"}[i])
		}
	}
	r := newRunbook(t, map[string]*machine{"n1": m[0], "n2": m[1], "n3": m[2]})
	// Without an ACME server the name gets no certificate, and each node must report exactly that.
	working := func(nodes int) {
		t.Helper()
		verdict := regexp.MustCompile(fmt.Sprintf(`degraded: (n\d certificate missing, ){%d}can lose %d\n`, nodes, (nodes-1)/2))
		waitFor(t, verdict.String(), func() error {
			out, err := m[0].try("todod status --check")
			if err == nil || !verdict.MatchString(err.Error()) {
				return fmt.Errorf("status says %s%v", out, err)
			}
			return nil
		})
	}
	signIn := func(out string) {
		t.Helper()
		person.run("todo login "+lineWithPrefix(t, out, "https://todo.example.org/welcome#"), "signed in as ann")
	}
	signIn(r.run("n1$ sudo todod setup todo.example.org", "ann, open this link"))
	r.run("n2$ sudo todod join todod1-...", "n2 joined the cluster")
	r.run("n3$ sudo todod join todod1-...", "n3 joined the cluster")
	person.run("todo add home Milk", "Milk")
	working(3)

	m[2].reinstall("n3") // n3 is dead, and its replacement has the same name
	r.run("n1$ sudo todod token --replace n3", "todod1-")
	r.run("n3$ sudo todod join todod1-...", "n3 joined the cluster")
	working(3)

	// n3 starts over on the same machine. These machines have no systemd, so the test stops and starts the node.
	r.run("n1$ sudo todod token --replace n3", "todod1-")
	r.tried("n3$ sudo systemctl stop todod")
	m[2].node.Kill()
	r.runAndConfirm("n3$ sudo todod reset --join todod1-...", "as a voter")
	r.tried("n3$ sudo systemctl start todod")
	m[2].start("n3")
	working(3)

	signIn(r.run("n1$ sudo todod user reset ann", "Each phone and program needs a new token"))
	person.run("todo ls home", "Milk")

	// n3 is stolen. The running cluster replaces the certificates that it signed.
	person.run("curl -sk https://10.77.0.1/ca.pem -o old.pem", "")
	person.run("curl -s --cacert old.pem https://10.77.0.2/readyz", "OK")
	m[2].node.Kill()
	r.run("n1$ sudo todod remove n3 --stolen", "n3 was removed")
	out := r.run("n1$ sudo todod user reset ann", "https://")
	for _, ip := range []string{m[0].ip, m[1].ip} {
		if out, err := person.try("curl -s --cacert old.pem https://" + ip + "/readyz"); err == nil {
			t.Errorf("%s still has a certificate of the old authority: %s", ip, out)
		}
		waitFor(t, "a certificate of the new authority at "+ip, func() error {
			if _, err := person.try("curl -sk https://10.77.0.1/ca.pem -o new.pem"); err != nil {
				return err
			}
			_, err := person.try("curl -s --cacert new.pem https://" + ip + "/readyz")
			return err
		})
	}
	if out, err := person.try("todo ls home"); err == nil || !strings.Contains(err.Error(), "sign in with a new link") {
		t.Errorf("the old session: %s, %v", out, err)
	}
	signIn(out)
	person.run("todo ls home", "Milk")
	thief := m[2].command("todod serve --id n3")
	if out, err := thief.CombinedOutput(); thief.ProcessState.ExitCode() != 73 {
		t.Errorf("the stolen node: %v\n%s", err, out)
	}
	m[2].reinstall("n3")
	r.run("n1$ sudo todod token --replace n3", "todod1-")
	r.run("n3$ sudo todod join todod1-...", "n3 joined the cluster")
	working(3)

	for _, at := range m[:3] { // the majority is given up, and one of its machines returns later
		at.node.Kill()
	}
	m[0].run("sudo todod recover --yes", "n1 is a new cluster of one")
	m[0].start("n1")
	working(1)
	token := lineWithPrefix(t, m[0].run("sudo todod token", ""), "todod1-")
	if out := m[1].run("sudo todod recover --join "+token, "n2 joins the cluster"); strings.Contains(out, token) {
		t.Errorf("recover prints the token: %s", out)
	}
	m[1].start("n2")
	working(2)
	person.run("todo ls home", "Milk")

	r.backUpOverSSH(m[0], "lists.backup")
	m[1].node.Kill()
	m[2].node.Kill()
	m[0].reinstall("n1")
	r.run("n1$ sudo todod restore lists.backup", "restored 1 to-do")
	r.run("n1$ sudo todod setup todo.example.org", "Users connect at https://todo.example.org")
	signIn(m[0].run("sudo todod user reset ann", "https://"))
	person.run("todo ls home", "Milk")

	m[1].reinstall("n2") // two machines: the second is a copy without a vote
	r.run("n1$ sudo todod token", "todod1-")
	r.run("n2$ sudo todod join --non-voter todod1-...", "n2 joined the cluster")
	m[1].node.Kill()
	person.run("todo add home Bread", "Bread")
	if len(r.left) > 0 {
		t.Errorf("lines of the manual that were not tried: %q", r.left)
	}
}
