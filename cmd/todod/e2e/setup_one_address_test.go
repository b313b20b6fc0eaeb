package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

const (
	sharedIP = "10.77.0.250"
	siteName = "todo.home.arpa"
)

func (m *machine) write(name, text string) {
	m.t.Helper()
	must(m.t, os.WriteFile(filepath.Join(m.dir, name), []byte(text), 0o600))
}

// await repeats a command until it succeeds with a text in its output.
func (m *machine) await(line, says string) {
	m.t.Helper()
	waitFor(m.t, fmt.Sprintf("%q from %s", says, line), func() error {
		out, err := m.try(line)
		if err == nil && !strings.Contains(out, says) {
			err = fmt.Errorf("it printed\n%s", out)
		}
		return err
	})
}

func (m *machine) refuses(line string, says ...string) {
	m.t.Helper()
	out, err := m.try(line)
	for _, part := range says {
		if err == nil || !strings.Contains(err.Error(), part) {
			m.t.Errorf("%s: %v, want %q\n%s", line, err, part, out)
		}
	}
}

// daemon runs a program until the test ends.
func (m *machine) daemon(line string) *localnode.Process {
	m.t.Helper()
	log, err := os.CreateTemp(m.dir, "log")
	must(m.t, err)
	defer log.Close()
	cmd := m.command(line)
	cmd.Stdout, cmd.Stderr = log, log
	p, err := localnode.StartProcess(cmd, nil)
	must(m.t, err)
	m.t.Cleanup(func() {
		p.Kill()
		if text, _ := os.ReadFile(log.Name()); m.t.Failed() {
			m.t.Logf("%s on %s:\n%s", line, m.name, text[max(0, len(text)-3000):])
		}
	})
	return p
}

// moveTo gives the machine another address, as DHCP does.
func (m *machine) moveTo(ip string) {
	m.t.Helper()
	m.run("ip addr del "+m.ip+"/24 dev eth0", "")
	m.run("ip addr add "+ip+"/24 dev eth0", "")
	m.ip = ip
}

// installed returns a copy of todod that every user can run.
func installed(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "todod")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	must(t, os.Chmod(dir, 0o755))
	must(t, exec.Command("install", program(t, "todod"), dir).Run())
	return filepath.Join(dir, "todod")
}

// formCluster runs setup on the first machine and the printed join on the others. It returns the invitation link and the output of
// the last join.
func formCluster(t *testing.T, m []*machine, todod, args string) (link, joined string) {
	t.Helper()
	for i := range m {
		m[i].start(fmt.Sprint("n", i+1))
	}
	out := m[0].run(todod+" setup "+args, "ann, open this link")
	for _, other := range m[1:] {
		joined = other.run(strings.Replace(lineWithPrefix(t, out, "sudo todod join "), "todod", todod, 1), "joined the cluster")
	}
	for i := 2; i <= len(m); i++ {
		m[0].await("todod members", fmt.Sprintf("n%d  voter", i))
	}
	m[0].await("todod status", fmt.Sprint("can lose ", (len(m)-1)/2))
	return lineWithPrefix(t, out, "https://"), joined
}

// startKeepalived runs the command of the unit that todod wrote, with a /run of its own.
func (m *machine) startKeepalived() {
	m.t.Helper()
	unit, err := os.ReadFile(filepath.Join(m.dir, "etc/systemd/system/todod-address.service"))
	must(m.t, err)
	must(m.t, os.Chmod(filepath.Dir(m.dir), 0o755)) // nobody reads the check
	line := strings.TrimPrefix(lineWithPrefix(m.t, string(unit), "ExecStart="), "ExecStart=")
	m.keepalived = m.daemon(strings.ReplaceAll(line, "/run/", m.t.TempDir()+"/"))
}

func (m *machine) holds() bool { return strings.Contains(m.run("ip -br addr", ""), sharedIP) }

// startProxy runs "caddy" or "nginx" with the text that todod printed. It returns the file that clients must trust.
func (m *machine) startProxy(kind, printed string) (p *localnode.Process, trust string) {
	m.t.Helper()
	paragraph := func(begin string) string {
		_, rest, found := strings.Cut(printed, "\n\n  "+begin)
		if !found {
			m.t.Fatalf("no configuration for %s in\n%s", kind, printed)
		}
		text, _, _ := strings.Cut(rest, "\n\n")
		return strings.NewReplacer("/etc/letsencrypt/live/"+siteName, m.dir, "/etc", m.dir).Replace(begin + text + "\n")
	}
	if kind == "caddy" {
		m.write("Caddyfile", "{\nadmin off\nlocal_certs\nskip_install_trust\n}\n"+paragraph(siteName))
		p, trust = m.daemon("caddy run --config Caddyfile"), filepath.Join(m.dir, ".local/share/caddy/pki/authorities/local/root.crt")
	} else {
		m.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout privkey.pem -out fullchain.pem -subj /CN=proxy -addext subjectAltName=DNS:"+siteName, "")
		m.write("nginx.conf", "daemon off; pid nginx.pid; events {}\nhttp { access_log off;\n"+paragraph("upstream")+"}\n")
		p, trust = m.daemon("nginx -e stderr -c nginx.conf -p "+m.dir), filepath.Join(m.dir, "fullchain.pem")
	}
	m.await("curl -sSf --cacert "+trust+" https://"+siteName+"/readyz", "OK")
	return p, trust
}

func TestE2ESharedAddress_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "keepalived")
	t.Parallel()
	m, todod := newMachines(t, 4, "10.77.0"), installed(t)
	nodes, phone := m[:3], m[3]
	link, _ := formCluster(t, nodes, todod, "--shared-address "+sharedIP)
	m[0].run("todod status", "No machine holds "+sharedIP)
	m[0].refuses("todod status --check", "degraded: no machine holds "+sharedIP)
	m[0].refuses(todod+" setup --shared-address "+phone.ip, "another device already uses "+phone.ip)
	m[0].refuses(todod+" setup --shared-address "+m[1].ip, "is the own address of node n2")
	m[0].startKeepalived()
	phone.await("curl -sSk -m 1 https://"+sharedIP+"/readyz", "OK")
	m[1].run("todod status", "leads only to n1")
	m[1].startKeepalived()
	m[2].startKeepalived()
	m[0].await("todod status", "is shared by n1, n2, n3")

	// Links and phones get the shared address from every node, also for somebody who is no admin.
	lineWithPrefix(t, link, "https://"+sharedIP+"/welcome#")
	phone.run("todo login "+lineWithPrefix(t, m[1].run("todod user add bob", ""), "https://"+sharedIP+"/welcome#"), "signed in as bob")
	phone.run("todo token --phone --server https://"+m[2].ip, "https://"+sharedIP+"/ca.pem")
	phone.run("curl -si http://"+sharedIP+"/lists", "Location: https://"+sharedIP+"/lists")
	m[0].run(todod+" setup "+sharedIP, "reach this one at 10.77.0.1:7454")

	m[0].node.Kill()
	phone.run("todo add home Milk --timeout 30s --server https://"+sharedIP, "Milk")

	m[1].refuses(todod+" setup 10.77.0.31", "no machine has the address 10.77.0.31")
	if out := m[1].run(todod+" setup --shared-address 10.77.0.251", "that use "+sharedIP+" no longer work"); !strings.Contains(out, "keepalived does not run for n3") {
		t.Errorf("n3 still has the old address in its configuration:\n%s", out)
	}
	m[1].run(todod+" setup --forget 10.77.0.251", "Users connect at https://10.77.0.2")
	m[2].await("curl -s http://127.0.0.1:5454/readyz?for="+sharedIP, "does not share this address")
	if _, err := os.Stat(filepath.Join(m[1].dir, "etc/todod/keepalived.conf")); err == nil {
		t.Error("the configuration of keepalived is still there")
	}
}

// The printed configurations reach every node, wherever the proxy runs.
func TestE2EPrintedProxyConfigurations_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "caddy", "nginx", "openssl")
	t.Parallel()
	for name, c := range map[string]struct {
		network, flag string
		proxy         int
	}{"on another host": {"10.77.0", "10.77.0.3", 2}, "beside a public node": {"203.0.113", "127.0.0.1", 0}} {
		t.Run(name, func(t *testing.T) {
			m := newMachines(t, 3, c.network)
			proxy := m[c.proxy]
			for _, at := range m {
				at.writeHosts(proxy.ip + " " + siteName + "\n")
			}
			_, printed := formCluster(t, m[:2], "todod", "--proxy "+c.flag+" "+siteName)
			m[1].refuses("curl -sSk https://"+m[1].ip, "port 443")
			proxy.write("todod-ca.pem", m[0].run("curl -s http://127.0.0.1:5454/ca.pem", "CERTIFICATE"))
			proxy.write("large.csv", "title,notes\n"+strings.Repeat("Milk,"+strings.Repeat("x", 3000)+"\n", 400))
			for _, kind := range []string{"caddy", "nginx"} {
				p, trust := proxy.startProxy(kind, printed)
				proxy.env = []string{"SSL_CERT_FILE=" + trust}
				proxy.run("todo login "+lineWithPrefix(t, m[1].run("todod user add "+kind, ""), "https://"+siteName+"/welcome#"), "signed in")
				proxy.run("todo import home large.csv --server https://"+siteName, "400")
				if out := proxy.run("todo token --phone", "https://"+siteName+"/dav/"); strings.Contains(out, "ca.pem") {
					t.Errorf("the proxy has its own certificate:\n%s", out)
				}
				for _, id := range []string{"n1", "n2"} {
					proxy.await("curl -sS --cacert "+trust+" https://"+siteName+"/shell", `"node":"`+id)
				}
				if kind == "nginx" {
					wantStaleReadsAfter503(proxy, m[0], m[1], trust)
				}
				p.Kill()
			}
		})
	}
}

// wantStaleReadsAfter503 ends the majority. The survivor's 503 must reach the client, and must not take it out of the proxy.
func wantStaleReadsAfter503(proxy, survivor, victim *machine, trust string) {
	token := lineWithPrefix(proxy.t, proxy.run("todo token reader --read-only", ""), "tdd_")
	get := "curl -sS --cacert " + trust + " --oauth2-bearer " + token + " https://" + siteName + "/v1/lists/home/entries?limit=1"
	survivor.await("curl -sSf --oauth2-bearer "+token+" http://127.0.0.1:5454/v1/lists/home/entries?limit=1", "Milk") // a follower learns of the token later
	victim.node.Kill()
	proxy.await(get, "no_leader")
	for range 2 { // nginx passes on the answer of the last node that it tries, so the first 503 proves nothing
		proxy.run(get, "no_leader")
		proxy.run(get+"&consistency=stale", "Milk")
	}
}

// A cluster grows from a voter with a copy to three voters. Then a new node replaces the first at its address.
func TestE2EClusterGrowsAndKeepsItsAddress_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	m := newMachines(t, 3, "10.77.0")
	for i := range m {
		m[i].start(fmt.Sprint("n", i+1))
	}
	out := m[0].run("todod setup", "leads only to n1")
	join, laptop := lineWithPrefix(t, out, "sudo todod join "), m[2]
	laptop.run("todo login "+lineWithPrefix(t, m[0].run("todod user add bob", ""), "https://"), "signed in as bob")
	m[1].run(join+" --non-voter", "a full copy")
	laptop.runAtTerminal("todo lists") // todo knows one address, so it asks for more at once
	laptop.run("todo config server", "https://10.77.0.2")
	m[2].run(join, "'todod promote n2' makes a third")
	m[0].await("todod status", "'todod promote n2' makes a third")
	m[0].run("todod promote n2", "n2 is a voter now")

	// A day later, todo learns of the new nodes although the first still answers.
	laptop.run("touch -t 202001010000 .config/todo/credentials", "")
	laptop.run("todo add home Milk", "Milk")
	laptop.run("todo config server", "https://10.77.0.3")

	m[0].node.Kill()
	m[1].await("todod status", "degraded: n1 down")
	join = "todod join " + lineWithPrefix(t, m[1].run("todod token --replace n1", ""), "todod1-")
	m[0].run("rm -r data", "")
	m[0].start("n4")
	m[0].run(join, "joined the cluster")
	m[1].await("todod status", "leads only to n4")
	m[1].run("todod user add eve", "https://10.77.0.1/welcome#")
}

// Machines with one host name join. They follow new addresses while they run, and after they all moved.
func TestE2EMachinesMove_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	m := newMachines(t, 3, "10.77.0")
	for _, at := range m {
		at.start("")
	}
	out := m[0].run("todod setup", "leads only to ")
	for _, at := range m[1:] {
		at.run(lineWithPrefix(t, out, "sudo todod join "), "--shared-address")
	}
	m[0].await("todod status", "can lose 1")
	m[2].run("todo login "+lineWithPrefix(t, out, "https://"), "signed in")

	m[0].moveTo("10.77.0.11")
	m[1].await("todod status --check", "address https://10.77.0.11\n")
	m[2].run("todo add home Milk", "Milk")
	if saved := m[2].run("todo config server", "https://10.77.0.11"); strings.Count(saved, "https://") != 3 {
		t.Errorf("todo did not replace the old address: %s", saved)
	}

	for i, at := range m {
		at.node.Kill()
		at.moveTo(fmt.Sprint("10.77.0.2", i))
	}
	must(t, exec.Command("find", m[0].dir, "-name", "address.json", "-delete").Run()) // as in the folder of an older program
	m[0].start("")
	m[0].run("todod setup", "TODOD_JOIN=10.77.0.20:7454")
	for _, at := range m[1:] {
		at.env = []string{"TODOD_JOIN=10.77.0.20:7454"}
		at.start("")
	}
	for _, at := range m {
		m[2].await("todod status --check", at.ip+":7454")
	}
}
