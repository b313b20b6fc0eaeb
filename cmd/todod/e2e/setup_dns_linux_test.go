package e2e_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"todod/deploy/need"
)

const (
	homeName = "smith.dedyn.io"
	dnsToken = "Dn5-t0ken-of-the-smiths"
)

// dnsHook is a program for --dns-command that asks pebble-challtestsrv. It records its environment and the processes of its machine.
// It repeats a wrong token in its error, as careless programs do.
const dnsHook = `#!/bin/sh
env >>hook.env
for pid in $(ip netns pids %[1]s); do tr '\0' ' ' </proc/$pid/cmdline; tr '\0' ' ' </proc/$pid/environ; done >>processes 2>/dev/null
read -r token
[ "$token" = "$(cat %[2]s/token)" ] || { echo "401 for $token"; exit 22; }
[ "$1" = present ] && route=set-txt || route=clear-txt
curl -sSf -d "{\"host\":\"$2\",\"value\":\"$3\"}" http://%[3]s:8055/$route && echo "$1 %[1]s" >>%[2]s/calls
`

// becomeInternet runs Pebble and its DNS server on this machine. The provider accepts dnsToken.
func (m *machine) becomeInternet(certificatesLast time.Duration) {
	m.t.Helper()
	m.write("token", dnsToken)
	m.writeEtc("resolv.conf", "nameserver "+m.ip+"\n")
	m.install(strings.Replace(pebble, "@", "-challtestsrv@", 1))
	m.daemon("./pebble-challtestsrv -dnsserver " + m.ip + ":53 -http01= -https01= -tlsalpn01= -doh= -defaultIPv4= -defaultIPv6=")
	m.await(`curl -sSf -d {"host":"up.example.org.","value":"up"} http://`+m.ip+":8055/set-txt", "")
	m.startPebble(certificatesLast, "-dnsserver "+m.ip+":53")
}

// moveIntoHouse gives the machine the hook and Pebble's flags. No connection from the internet reaches it, and its resolver answers
// nothing.
func (m *machine) moveIntoHouse(internet *machine) {
	m.t.Helper()
	m.drop("ip saddr " + internet.ip + " tcp flags & (syn | ack) == syn")
	m.writeEtc("resolv.conf", "nameserver 127.0.0.1\n")
	m.write("token", dnsToken+"\n")
	hook := filepath.Join(m.dir, "hook")
	m.write("hook.txt", fmt.Sprintf(dnsHook, m.name, internet.dir, internet.ip))
	m.run("install hook.txt hook", "") // another test's fork could keep a file that this process wrote from running
	m.env = []string{"TODOD_ACME_URL=https://" + internet.ip + ":14000/dir", "TODOD_ACME_CA=" + filepath.Join(internet.dir, "cert.pem"),
		"TODOD_LOG_LEVEL=debug", "TODOD_DNS_COMMAND=" + hook}
}

func (m *machine) read(name string) string {
	m.t.Helper()
	text, err := os.ReadFile(filepath.Join(m.dir, name))
	must(m.t, err)
	return string(text)
}

// listen listens on the machine's loopback address.
func (m *machine) listen() net.Listener {
	m.t.Helper()
	runtime.LockOSThread() // a namespace belongs to a thread
	own, err := os.Open("/proc/thread-self/ns/net")
	must(m.t, err)
	defer own.Close()
	other, err := os.Open("/run/netns/" + m.name)
	must(m.t, err)
	defer other.Close()
	must(m.t, unix.Setns(int(other.Fd()), unix.CLONE_NEWNET))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(m.t, errors.Join(err, unix.Setns(int(own.Fd()), unix.CLONE_NEWNET)))
	runtime.UnlockOSThread()
	m.t.Cleanup(func() { l.Close() })
	return l
}

// transcript collects everything that an operator, an admin or another user of a machine can read.
type transcript struct {
	mu   sync.Mutex
	text map[string]string // by source
}

func (s *transcript) add(source, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text[source] += text
}

func (s *transcript) await(t *testing.T, source, says string) {
	t.Helper()
	waitFor(t, fmt.Sprintf("%q in the %s", says, source), func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !strings.Contains(s.text[source], says) {
			return fmt.Errorf("got %s", s.text[source])
		}
		return nil
	})
}

// run runs a command that must succeed or fail with a text, and records its output.
func (s *transcript) run(m *machine, line string, succeeds bool, says string) string {
	m.t.Helper()
	out, err := m.command(line).CombinedOutput()
	s.add(line, string(out))
	if (err == nil) != succeeds || !strings.Contains(string(out), says) {
		m.t.Fatalf("%s: %v, want %q in\n%s", line, err, says, out)
	}
	return string(out)
}

// The token is mistyped, accepted, revoked at the provider, and stolen with a disk. Nobody can read it anywhere meanwhile.
func TestE2EDNSTokenStaysSecret_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	if testing.Short() {
		t.Skip("it waits for a certificate to be due")
	}
	need.Programs(t, "keepalived", "nft", "curl", "openssl")
	t.Parallel()
	m := newMachines(t, 3, "10.77.0")
	n1, n2, internet := m[0], m[1], m[2]
	internet.becomeInternet(15 * time.Second)
	n1.moveIntoHouse(internet)
	n2.moveIntoHouse(internet)
	n1.env, n2.env = append(n1.env, "TODOD_PRIVATE_TARGETS=true"), append(n2.env, "TODOD_DNS_COMMAND=")
	n1.start("n1")
	n2.start("n2")
	seen, receiver := &transcript{text: map[string]string{}}, n1.listen()
	go http.Serve(receiver, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		seen.add("alerts", string(body))
	}))
	n1.run("todo remind-to --alerts http://"+receiver.Addr().String(), "")
	n1.run("todod settings alert_after 1s", "1s")

	const setup = "todod setup --shared-address " + sharedIP + " --dns-wait 1s "
	n1.write("mistyped", dnsToken+"x")
	for args, says := range map[string]string{
		"--dns command --dns-token-file mistyped " + homeName:                "(exit status 22, 401 for [token]): check it and its token",
		"--dns duckdns --dns-token-file token " + homeName:                   "is no name of DuckDNS",
		"--dns command --dns-token-file token todo.lan":                      "needs a public name",
		"--dns command --dns-wait 31m " + homeName:                           "from 1s to 30m",
		"--dns command --dns-token-file " + dnsToken + " " + homeName:        "cannot be read",
		"--dns command --dns-token-file token --server 127.0.0.1:5454 a.org": "run 'todod setup' there, as root",
	} {
		line := setup + args
		if strings.Contains(args, "--dns-wait") { // a repeated flag would get a remark
			line = strings.Replace(line, "--dns-wait 1s ", "", 1)
		}
		if out := seen.run(n1, line, false, says); strings.Count(out, "\n") != 1 {
			t.Errorf("%s printed more than a line:\n%s", args, out)
		}
	}
	seen.run(n2, setup+"--dns command "+homeName, false, "set TODOD_DNS_COMMAND")
	if out := n1.run("todod status", "healthy"); strings.Contains(out, homeName) || strings.Contains(out, sharedIP) {
		t.Errorf("a refused setup changed the cluster:\n%s", out)
	}

	out := seen.run(n1, setup+"--dns command --dns-token-file token "+homeName, true, "Allow "+homeName+" in its DNS rebind protection")
	seen.run(n2, lineWithPrefix(t, out, "sudo todod join ")+" --non-voter", true, "")
	n2.await("todod status", "Only n1 can renew the certificate of "+homeName)

	internet.write("token", "revoked")
	seen.await(t, "alerts", "401 for [token]")
	seen.run(n1, "todod status", true, "the last attempt failed: the DNS command failed at ")
	seen.run(n2, "todod status --output json", true, `"renewers"`)
	seen.run(n1, "todod audit", true, "")
	seen.run(n1, "curl -sSf --unix-socket data/n1/admin.sock http://localhost/v1/cluster/settings http://localhost/metrics", true, "alert_after")
	seen.run(n1, "todod backup lists.backup", true, "")
	seen.run(n1, "gzip -cdf lists.backup", true, "ann")

	seen.run(n1, "todod remove n2 --stolen", true, "revoke it at the provider, then run 'sudo todod setup --dns command'")
	n1.await("todod status", "the DNS token was deleted after a theft")
	internet.write("token", dnsToken+"-new")
	n1.write("token", dnsToken+"-new")
	seen.run(n1, "todod setup --dns command --dns-token-file token", true, "Users connect at https://"+homeName)
	seen.run(n1, "todod status", true, homeName+", certificate until")

	n1.node.Kill()
	n1.env = append(n1.env, "TODOD_DNS_COMMAND=")
	n1.start("n1")
	n1.awaitVerdict("no node can renew the certificate")
	if out := seen.run(n1, "todod setup --forget "+homeName, true, "Users connect at https://"+sharedIP); strings.Contains(out, homeName) {
		t.Errorf("the name is not forgotten:\n%s", out)
	}

	for _, name := range []string{"log", "data/n1/setup.json", "processes", "hook.env"} {
		seen.add(name, n1.read(name))
	}
	seen.add("log", n2.read("log"))
	seen.await(t, "processes", "setup --shared-address")
	seen.mu.Lock()
	defer seen.mu.Unlock()
	for source, text := range seen.text {
		if strings.Contains(text, dnsToken) {
			t.Errorf("the token is in %s", source)
		}
	}
}

// One machine has the variables of the container image, and no keepalived. Its first DNS command publishes nothing.
func TestE2EDNSForOneMachine_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	need.Programs(t, "nft", "curl", "openssl")
	t.Parallel()
	m := newMachines(t, 2, "10.77.0")
	n1, internet := m[0], m[1]
	internet.becomeInternet(time.Hour)
	n1.moveIntoHouse(internet)
	n1.env = append(n1.env, "TODOD_HTTP=0.0.0.0:5454", "TODOD_RAFT=0.0.0.0:7454")
	n1.run("install /bin/true hook", "")
	n1.start("n1")
	n1.run("todod setup --dns command --dns-wait 1s --dns-token-file token --dns-address "+n1.ip+" "+homeName, "'sudo todod setup --dns-wait DURATION'")
	n1.run("install hook.txt hook", "")
	n1.run("todod setup", homeName+". 60 IN A "+n1.ip)
	n1.await("todod status", homeName+", certificate until")
	internet.run("curl -sSf --cacert cert.pem -o root.pem https://"+internet.ip+":15000/roots/0", "")
	n1.await("curl -sSf --cacert "+filepath.Join(internet.dir, "root.pem")+" --resolve "+homeName+":443:"+n1.ip+" https://"+homeName+"/readyz", "OK")
}
