package e2e_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// pebble is an ACME server for tests, by the makers of Let's Encrypt.
const pebble = "github.com/letsencrypt/pebble/v2/cmd/pebble@v2.10.3"

// install builds a program of Pebble's module in the machine's folder.
func (m *machine) install(program string) {
	m.t.Helper()
	need.GoProgram(m.t, m.dir, program)
}

// startPebble builds and starts Pebble on this machine. No certificate lasts longer than lasts, whichever profile it draws.
func (m *machine) startPebble(lasts time.Duration, flags string) {
	m.t.Helper()
	m.install(pebble)
	// Pebble needs a certificate for its own API.
	m.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -keyout key.pem -out cert.pem -subj /CN=pebble -addext subjectAltName=IP:"+m.ip, "")
	config, err := json.Marshal(map[string]any{"pebble": map[string]any{
		"listenAddress": "0.0.0.0:14000", "managementListenAddress": "0.0.0.0:15000", "certificate": "cert.pem", "privateKey": "key.pem", "httpPort": 80, "tlsPort": 443,
		"retryAfter": map[string]int{"authz": 1, "order": 1},
		"profiles":   map[string]any{"default": map[string]any{"description": "", "validityPeriod": int(lasts.Seconds())}, "shortlived": map[string]any{"description": "", "validityPeriod": min(int(lasts.Seconds()), 518400)}},
	}})
	if err == nil {
		err = os.WriteFile(filepath.Join(m.dir, "pebble.json"), config, 0o600)
	}
	if err != nil {
		m.t.Fatal(err)
	}
	cmd := m.command("./pebble -config pebble.json " + flags)
	cmd.Env = append(cmd.Env, "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0")
	p, err := localnode.StartProcess(cmd, nil)
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(p.Kill)
	waitFor(m.t, "Pebble", func() error {
		_, err := m.try("curl -sf --cacert cert.pem https://" + m.ip + ":14000/dir")
		return err
	})
}

// writeHosts writes a hosts file for the machine's network namespace.
func (m *machine) writeHosts(hosts string) {
	m.t.Helper()
	m.writeEtc("hosts", "127.0.0.1 localhost\n"+hosts)
}

// writeEtc replaces a file of /etc for the machine's network namespace.
func (m *machine) writeEtc(name, text string) {
	m.t.Helper()
	dir := filepath.Join("/etc/netns", m.name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() { os.RemoveAll(dir) })
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
		m.t.Fatal(err)
	}
}

// Public names and addresses get certificates that clients trust without the cluster CA.
func TestE2EPublicCertificates_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	m := newMachines(t, 4, "203.0.113")
	acme := m[3] // also serves as a user's machine
	for _, at := range m {
		at.writeHosts("203.0.113.1 todo.example.org\n")
	}
	acme.startPebble(90*24*time.Hour, "")
	for i, id := range []string{"n1", "n2", "n3"} {
		m[i].env = []string{"TODOD_ACME_URL=https://203.0.113.4:14000/dir", "TODOD_ACME_CA=" + filepath.Join(acme.dir, "cert.pem")}
		m[i].start(id)
	}
	out := m[0].run("sudo todod setup todo.example.org", "ann, open this link")
	link, join := lineWithPrefix(t, out, "https://todo.example.org/welcome#"), lineWithPrefix(t, out, "sudo todod join ")
	if _, code, _ := strings.Cut(link, "#"); strings.Contains(code, ".") {
		t.Errorf("the link names an authority, but browsers trust the certificate: %s", link)
	}
	m[1].run(join, "Add this DNS record for n2: todo.example.org. 60 IN A 203.0.113.2")
	m[2].run(join, "n3 joined the cluster")
	acme.run("curl -s --cacert cert.pem https://203.0.113.4:15000/roots/0 -o root.pem", "")
	acme.run("curl -s --cacert root.pem https://todo.example.org/readyz", "OK")
	waitFor(t, "the certificates of the other machines", func() error {
		_, err := acme.try("curl --fail-early -sf --cacert root.pem https://203.0.113.2/readyz https://203.0.113.3/readyz")
		return err
	})
	acme.env = []string{"SSL_CERT_FILE=" + filepath.Join(acme.dir, "root.pem")} // as if the system trusted Pebble
	acme.run("todo login "+link, "signed in as ann")
	acme.run("todo add home Milk --server https://203.0.113.2", "Milk")
	acme.run("todo ls home --server https://203.0.113.3", "Milk")
	acme.wantInBrowser("root.pem", "<title>Sign in", "https://todo.example.org/signin", "https://203.0.113.3/signin")
	m[0].run("todod status", "https   todo.example.org, certificate until ")
}
