package e2e_test

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// machine is a network namespace with its own IP address that runs a node.
type machine struct {
	t    *testing.T
	name string // of the namespace
	ip   string
	dir  string // where its commands run
	env  []string
	node *localnode.Process
	// server is the program that runs the node, "" for the usual todod.
	server string

	bridge, port string // the switch, and the device that connects the machine to it
	keepalived   *localnode.Process
}

// networks counts the calls to newMachines.
var networks atomic.Int32

// newMachines connects n machines by a switch, with addresses that begin with network.
func newMachines(t *testing.T, n int, network string) []*machine {
	t.Helper()
	if os.Geteuid() != 0 {
		need.Skip(t, need.Root())
	}
	need.Programs(t, "ip")
	if out, err := exec.Command("unshare", "--net", "true").CombinedOutput(); err != nil {
		need.Skip(t, need.Root(), err, string(out))
	}
	// Each test needs unique names, because the kernel removes an earlier test's devices shortly after its namespaces.
	id := fmt.Sprintf("td%d-%d", os.Getpid()%100_000, networks.Add(1))
	ip := func(line string, args ...any) {
		t.Helper()
		if out, err := exec.Command("ip", strings.Fields(fmt.Sprintf(line, args...))...).CombinedOutput(); err != nil {
			t.Fatalf("ip %s: %v\n%s", fmt.Sprintf(line, args...), err, out)
		}
	}
	ip("link add %s type bridge", id)
	t.Cleanup(func() { ip("link del %s", id) })
	ip("link set %s up", id)
	var all []*machine
	for i := range n {
		m := &machine{t: t, name: fmt.Sprintf("%sn%d", id, i+1), ip: fmt.Sprintf("%s.%d", network, i+1), dir: t.TempDir()}
		m.bridge, m.port = id, fmt.Sprintf("%sv%d", id, i+1)
		ip("netns add %s", m.name)
		t.Cleanup(func() { ip("netns del %s", m.name) })
		ip("link add %sv%d type veth peer name eth0 netns %s", id, i+1, m.name)
		ip("link set %sv%d master %s up", id, i+1, id)
		ip("-n %s addr add %s/24 dev eth0", m.name, m.ip)
		ip("-n %s link set eth0 up", m.name)
		ip("-n %s link set lo up", m.name)
		all = append(all, m)
	}
	return all
}

// start runs a node as after installation, without address flags. An empty id stands for the host name.
func (m *machine) start(id string) {
	m.t.Helper()
	cmd := m.command(cmp.Or(m.server, "todod") + " serve --id=" + id)
	log, err := os.OpenFile(filepath.Join(m.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		m.t.Fatal(err)
	}
	defer log.Close() // the child has its own descriptor
	cmd.Stderr = log
	if m.node, err = localnode.StartProcess(cmd, nil); err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() {
		m.node.Kill()
		if text, err := os.ReadFile(filepath.Join(m.dir, "log")); m.t.Failed() {
			m.t.Logf("the log of %s: %s %v", id, text, err)
		}
	})
	waitFor(m.t, id+" to serve", func() error {
		_, err := m.try("todod members")
		return err
	})
}

// command returns a command that runs on this machine. It drops sudo, because the test runs as root.
func (m *machine) command(line string) *exec.Cmd {
	args := strings.Fields(strings.TrimPrefix(strings.TrimSpace(line), "sudo "))
	if args[0] == "todod" || args[0] == "todo" {
		args[0] = program(m.t, args[0])
	}
	cmd := exec.Command("ip", append([]string{"netns", "exec", m.name}, args...)...)
	cmd.Dir, cmd.Env = m.dir, append([]string{"HOME=" + m.dir, "SUDO_USER=ann", "PATH=" + os.Getenv("PATH"), "GORACE=" + os.Getenv("GORACE"),
		"TODOD_ETC=" + filepath.Join(m.dir, "etc"), "TODOD_ACME_URL=https://127.0.0.1:1/dir"}, m.env...)
	return cmd
}

func (m *machine) try(line string) (string, error) {
	cmd := m.command(line)
	if strings.HasPrefix(line, "todo login") {
		cmd.Stdin = strings.NewReader("correct horse battery staple\n")
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", line, err, out)
	}
	return string(out), nil
}

// run runs a command line and checks that its output contains a text. It polls 'todod status', which may lag.
func (m *machine) run(line, says string) string {
	m.t.Helper()
	out, err := m.try(line)
	if strings.HasPrefix(line, "todod status") && !strings.Contains(out, says) {
		_ = poll(10*time.Second, func() error { // reported below
			if out, err = m.try(line); !strings.Contains(out, says) {
				return fmt.Errorf("no %q", says)
			}
			return nil
		})
	}
	if err != nil || !strings.Contains(out, says) {
		m.t.Fatalf("%s on %s: %v, want %q in\n%s", line, m.name, err, says, out)
	}
	return out
}

// wantInBrowser opens pages in Chromium with an extra trusted CA, and checks that each contains a text. Chromium refuses pages with
// untrusted certificates.
func (m *machine) wantInBrowser(authority, says string, urls ...string) {
	m.t.Helper()
	if !need.HasPrograms(m.t, "chromium", "certutil") {
		return
	}
	if err := errors.Join(os.RemoveAll(filepath.Join(m.dir, ".pki")), os.RemoveAll(filepath.Join(m.dir, "profile")), os.MkdirAll(filepath.Join(m.dir, ".pki/nssdb"), 0o700)); err != nil {
		m.t.Fatal(err)
	}
	m.run("certutil -d sql:.pki/nssdb -N --empty-password", "")
	const browser = "chromium --headless --no-sandbox --disable-gpu --disable-dev-shm-usage --user-data-dir=profile --dump-dom "
	if out, err := m.try(browser + urls[0]); err != nil || strings.Contains(out, says) {
		m.t.Errorf("Chromium trusts %s without the authority, %v: %s", urls[0], err, out)
	}
	m.run("certutil -d sql:.pki/nssdb -A -t C,, -n test -i "+authority, "")
	for _, url := range urls {
		m.run(browser+url, says)
	}
}

// lineWithPrefix returns the line of an output that begins with a text.
func lineWithPrefix(t *testing.T, out, begin string) string {
	t.Helper()
	for line := range strings.Lines(out) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, begin) {
			return line
		}
	}
	t.Fatalf("no line begins with %q in\n%s", begin, out)
	return ""
}

// Three machines on a home network form a cluster with the three printed commands, and users connect over HTTPS.
func TestE2ESetupAndJoin_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	m := newMachines(t, 3, "10.77.0")
	for i, id := range []string{"n1", "n2", "n3"} {
		m[i].start(id)
	}
	out := m[0].run("sudo todod setup", "ann, open this link")
	link, join := lineWithPrefix(t, out, "https://10.77.0.1/welcome#"), lineWithPrefix(t, out, "sudo todod join ")
	m[1].run(join, "n2 joined the cluster")
	m[2].run(join, "n3 joined the cluster")
	waitFor(t, "the cluster", func() error {
		_, err := m[2].try("todod status --check")
		return err
	})
	m[2].run("todo login "+link, "signed in as ann")
	m[2].run("todo add home Milk", "Milk")
	m[2].run("todo ls home --server https://10.77.0.2", "Milk")
	m[1].run("curl -s https://10.77.0.1/readyz -k", "OK")
	m[1].run("curl -s http://10.77.0.1:443/v1/lists", "use https://10.77.0.1:443")
	m[1].run("curl -s http://127.0.0.1:5454/ca.pem -o ca.pem", "")
	m[1].run("curl -s --cacert ca.pem https://10.77.0.3/v1/lists", "sign in first")
	m[1].wantInBrowser("ca.pem", "<title>Sign in", "https://10.77.0.3/signin")
	if out, err := m[1].try("todo ls home --server https://10.77.0.2"); err == nil || !strings.Contains(err.Error(), "does not trust") {
		t.Errorf("without the link: %s, %v", out, err)
	}

	// A second computer trusts the cluster through ca.pem, or through the used link.
	token := lineWithPrefix(t, m[2].run("todo token script", ""), "tdd_")
	script := "env SSL_CERT_FILE=ca.pem TODO_SERVER=https://10.77.0.2 TODO_TOKEN=" + token + " " + program(t, "todo")
	m[1].run(script+" ls home", "Milk")
	m[1].run("todo login "+link+" --name ann", "signed in as ann")
	m[1].run("todo ls home --server https://10.77.0.2", "Milk")

	// The addresses that setup chose survive a restart, and a second setup keeps the accounts.
	m[0].node.Kill()
	m[0].start("n1")
	m[0].run("sudo todod setup", "Users connect at https://10.77.0.1")
	m[2].run("todo ls home --server https://10.77.0.1", "Milk")
}

// A failed setup changes nothing and prints one sentence with the cause and the remedy.
func TestE2ESetupErrorsAndProxy_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	m := newMachines(t, 1, "10.77.0")[0]
	m.start("n1")
	taken := m.command("todod serve --id other --data other --http :443 --raft 127.0.0.1:7455")
	p, err := localnode.StartProcess(taken, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	waitFor(t, "port 443 to be taken", func() error {
		_, err := m.try("curl -sk https://127.0.0.1:443/livez")
		return err
	})
	for line, says := range map[string]string{
		"todod setup":                            "another program uses port 443: if that is a proxy such as Caddy or nginx, add --proxy 127.0.0.1, otherwise choose another port with --port 8443",
		"todod setup --port 8443 --name root":    "--name must not be",
		"todod setup --port 8443 --name a/b":     "--name must be one word",
		"todod setup raspberrypi":                "try raspberrypi.local",
		"todod setup --port 5454":                "start it with --advertise-http https://",
		"todod setup 10.77.0.311":                "neither an IP address nor a host name",
		"todod setup --server 127.0.0.1:5454":    "run 'todod setup' there, as root",
		"todod setup --proxy caddy todo.example": "must be an IP address or a network",
		"todod setup https://todo.example":       "must be a host name",
		"todod join todod1-mfrggzdfmy2tqnrz":     "this is not a join token",
	} {
		if out, err := m.try(line); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v, want %q\n%s", line, err, says, out)
		}
	}
	if _, err := os.Stat(filepath.Join(m.dir, "data/n1/setup.json")); !os.IsNotExist(err) {
		t.Errorf("something was stored: %v", err)
	}

	m.env = []string{"SUDO_USER=", "USER=root"}
	out := m.run("todod setup --proxy 127.0.0.1 todo.example.org", "reverse_proxy 127.0.0.1:5454")
	lineWithPrefix(t, out, "admin, open this link")
	link := lineWithPrefix(t, out, "https://todo.example.org/welcome#")
	if _, code, _ := strings.Cut(link, "#"); strings.Contains(code, ".") {
		t.Errorf("the link names an authority, but the proxy has a certificate: %s", link)
	}
	m.run("curl -s -H X-Forwarded-For:203.0.113.5 -H Host:todo.example.org http://127.0.0.1:5454/v1/lists", "sign in first")
	m.run("todod setup --name root", "Users connect at") // the name is unused once there is an account
	m.run("todod setup --port 8443 10.78.0.1", "this machine does not have the address 10.78.0.1")
}
