//go:build house

package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"todod/deploy/need"
)

// homeCertificatesLast is short, so that the test sees renewals. They begin at half time.
const homeCertificatesLast = 80 * time.Second

// manualLines returns the indented lines of a page of the manual that match a pattern.
func manualLines(t *testing.T, page, pattern string) (lines []string) {
	t.Helper()
	text, err := os.ReadFile("../../../deploy/docs/" + page)
	must(t, err)
	for _, m := range regexp.MustCompile(`(?m)^ {4,}(`+pattern+`)$`).FindAllStringSubmatch(string(text), -1) {
		lines = append(lines, m[1])
	}
	if len(lines) == 0 {
		t.Fatalf("%s has no line like %s", page, pattern)
	}
	return lines
}

// shell runs a line of the manual in a shell. /etc/todod.env is a file in the machine's folder.
func (m *machine) shell(line, says string) string {
	m.t.Helper()
	m.write("line.sh", strings.NewReplacer("n1$ ", "", "n2$ ", "", "sudo todod", program(m.t, "todod"), "sudo ", "", "/etc/todod.env", "./todod.env").Replace(line)+"\n")
	return m.run("sh -e line.sh", says)
}

// configure adds lines to the machine's /etc/todod.env. The node gets them at its next start.
func (m *machine) configure(lines ...string) {
	m.t.Helper()
	old, _ := os.ReadFile(filepath.Join(m.dir, "todod.env")) // a new machine has none
	m.write("todod.env", string(old)+strings.Join(lines, "\n")+"\n")
	for _, line := range lines {
		m.env = append(m.env, strings.ReplaceAll(line, "'", ""))
	}
}

// destroy cuts the machine's power and deletes its disk.
func (m *machine) destroy() {
	m.t.Helper()
	m.powerOff()
	<-m.node.Ended
	must(m.t, errors.Join(os.RemoveAll(filepath.Join(m.dir, "data")), os.RemoveAll(filepath.Join(m.dir, "backups"))))
}

// terminate sends SIGTERM to the node and expects a clean exit. The node then ends a running restic, which would outlive a
// killed node and write into a folder that the test is removing.
func (m *machine) terminate() {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), waitTimeout)
	defer cancel()
	m.node.Signal(syscall.SIGTERM)
	code, err := m.node.Wait(ctx)
	must(m.t, err)
	if code != 0 {
		m.t.Errorf("the node on %s ended with %d after SIGTERM", m.name, code)
	}
}

// setUpHome runs the manual's setup for a DNS command, and starts keepalived as systemd would.
func (m *machine) setUpHome(says string) string {
	m.t.Helper()
	line := strings.Replace(manualLines(m.t, "https.md", "sudo todod setup .* --dns command .*")[0], "192.168.1.250", sharedIP, 1)
	out := m.shell(line+" --dns-wait 1s --dns-token-file - <token", says)
	m.startKeepalived()
	return out
}

// certificateStart returns when the certificate at the cluster's name became valid. It fails unless Pebble's root signed it.
func (m *machine) certificateStart() (time.Time, error) {
	out, err := m.try("curl -sSf -m 2 --cacert root.pem -w %{certs} https://" + homeName + "/readyz")
	if err != nil {
		return time.Time{}, err
	}
	_, rest, _ := strings.Cut(out, "Start date:")
	date, _, _ := strings.Cut(rest, "\n")
	return time.Parse("Jan _2 15:04:05 2006 MST", strings.TrimSpace(date))
}

// lastToOrder returns the index of the machine whose hook ran last.
func lastToOrder(nodes []*machine, internet *machine) int {
	calls := internet.read("calls")
	return slices.IndexFunc(nodes, func(m *machine) bool { return strings.HasSuffix(calls, " "+m.name+"\n") })
}

// everything returns all lists and to-dos that the person at this device sees.
func (m *machine) everything(lists ...string) string {
	m.t.Helper()
	text := m.run("todo lists", "")
	for _, list := range lists {
		text += m.run("todo ls "+list+" --output json", "title")
	}
	return regexp.MustCompile(`"etag":"[^"]*"`).ReplaceAllString(text, "") // a restore changes every ETag
}

func enterHomeTest(t *testing.T) {
	if os.Getenv("HOME_TEST") == "" {
		t.Skip("run 'make home-test'")
	}
	t.Parallel()
}

// setup outwaits a DNS command that hangs, although requests have less time. The node serves meanwhile, and stays as it was.
func TestHomeWithAHookThatHangs(t *testing.T) {
	enterHomeTest(t)
	need.Programs(t, "keepalived", "openssl")
	m := newMachines(t, 1, "10.77.0")[0]
	m.writeEtc("resolv.conf", "nameserver 127.0.0.1\n")
	m.write("hook.txt", "#!/bin/sh\ntouch called\nsleep 600\n")
	m.run("install hook.txt hook", "")
	m.refuses("todod serve --dns-command ./hook.txt", "is no program that this user can run")
	m.env = []string{"TODOD_DNS_COMMAND=./hook"}
	m.start("n1")
	const setup = "todod setup --shared-address " + sharedIP + " --dns command " + homeName
	var running sync.WaitGroup
	running.Go(func() { m.refuses(setup, "the DNS command did not finish 'present' in time") })
	defer running.Wait()
	m.await("ls", "called")
	m.run("todo add home Milk", "Milk")
	running.Wait()
	if out := m.run("todod status --check", "healthy"); strings.Contains(out, homeName) {
		t.Errorf("the cluster has changed:\n%s", out)
	}

	m.node.Kill()
	m.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem -subj /CN=own", "")
	m.env = append(m.env, "TODOD_CERT=cert.pem", "TODOD_KEY=key.pem")
	m.start("n1")
	m.refuses(setup, "a node with --cert orders no certificate")
}

// A household without an open port gets a trusted certificate, keeps it when a machine dies, and gets its data back after a fire.
// 'make home-test' runs this.
func TestHomeWithoutAnOpenPort(t *testing.T) {
	enterHomeTest(t)
	need.Programs(t, "keepalived", "nft", "curl", "openssl", "restic", "chromium", "certutil")
	m := newMachines(t, 8, "10.77.0")
	nodes, spares, ann, bob, internet := m[:3], m[3:5], m[5], m[6], m[7]
	internet.becomeInternet(homeCertificatesLast)
	restic := append(manualLines(t, "off-site.md", "(?:RESTIC_PASSWORD|AWS_).*"), "RESTIC_REPOSITORY="+t.TempDir())
	for _, at := range m[:5] {
		at.moveIntoHouse(internet)
	}
	for _, at := range nodes {
		at.configure(restic...)
	}
	for _, device := range []*machine{ann, bob} {
		device.writeEtc("resolv.conf", "nameserver "+internet.ip+"\n")
		device.run("curl -sSf --cacert "+filepath.Join(internet.dir, "cert.pem")+" -o root.pem https://"+internet.ip+":15000/roots/0", "")
		device.env = []string{"SSL_CERT_FILE=" + filepath.Join(device.dir, "root.pem")}
	}

	formHome(t, nodes, ann, bob, internet)
	ann.run("todo add home Milk", "Milk")
	ann.run("todo add gifts Scarf", "Scarf")
	ann.run("todo share home bob", "")
	bob.run("todo add ann/home Bread", "Bread")
	bob.run("todo add garden Roses", "Roses")
	ann.wantInBrowser("root.pem", "<title>Sign in", "https://"+homeName+"/signin")

	left := outliveTheOrderer(t, nodes, ann, internet)
	bob.wantInBrowser("root.pem", "<title>Sign in", "https://"+homeName+"/signin")
	bob.run("todo add garden Tulips", "Tulips")
	before := ann.everything("home", "gifts") + bob.everything("ann/home", "garden")

	copyOffSite(t, left[0], manualLines(t, "off-site.md", `n1\$ .*`)[:setUpLines])
	for _, at := range left {
		at.destroy()
	}

	followChecklist(t, spares, restic)
	for name, device := range map[string]*machine{"ann": ann, "bob": bob} {
		device.await("curl -sSf -m 2 --cacert root.pem https://"+homeName+"/readyz", "OK")
		// With the old password. Each person is told once.
		if out := device.run("todo login https://"+homeName+" --name "+name, "signed in as "+name); !strings.Contains(out, "no reminder targets") {
			t.Errorf("%s is not told of the targets:\n%s", name, out)
		}
		if out := device.run("todo", ""); strings.Contains(out, "no reminder targets") {
			t.Errorf("%s is told twice", name)
		}
	}
	if after := ann.everything("home", "gifts") + bob.everything("ann/home", "garden"); after != before {
		t.Errorf("before the fire:\n%s\nafter it:\n%s", before, after)
	}
	for _, at := range m[:5] {
		if env, _ := os.ReadFile(filepath.Join(at.dir, "hook.env")); regexp.MustCompile("RESTIC_|AWS_|TODOD_").Match(env) || at == spares[0] && len(env) == 0 {
			t.Errorf("the environment of the hook on %s:\n%s", at.name, env)
		}
	}
	for _, at := range spares {
		at.terminate()
	}
}

// formHome runs setup and two joins, adds the A record that setup asks for, and signs two people in.
func formHome(t *testing.T, nodes []*machine, ann, bob, internet *machine) {
	for i, at := range nodes {
		at.start(fmt.Sprint("n", i+1))
	}
	out := nodes[0].setUpHome("add this record at the provider: " + homeName + ". 60 IN A " + sharedIP)
	internet.run(`curl -sSf -d {"host":"`+homeName+`.","addresses":["`+sharedIP+`"]} http://`+internet.ip+":8055/add-a", "")
	for _, at := range nodes[1:] {
		at.run(lineWithPrefix(t, out, "sudo todod join "), "joined the cluster")
		at.startKeepalived()
	}
	nodes[0].await("todod status --check", "healthy: 3 of 3 nodes, can lose 1")
	nodes[0].await("todod status", "is shared by n1, n2, n3")
	link := lineWithPrefix(t, out, "https://"+homeName+"/welcome#")
	if _, code, _ := strings.Cut(link, "#"); strings.Contains(code, ".") {
		t.Errorf("the link names an authority, but browsers trust the certificate: %s", link)
	}
	ann.run("todo login "+link, "signed in as ann")
	bob.run("todo login "+lineWithPrefix(t, nodes[2].run("todod user add bob", ""), "https://"+homeName), "signed in as bob")
	internet.refuses("curl -sSk -m 1 https://"+sharedIP+"/readyz", "imed out")
}

// outliveTheOrderer destroys the machine that ordered the present certificate, and waits for the next one. It returns the others.
func outliveTheOrderer(t *testing.T, nodes []*machine, device, internet *machine) []*machine {
	var first time.Time
	must(t, poll(2*homeCertificatesLast, func() (err error) {
		if first, err = device.certificateStart(); err == nil && (time.Since(first) < 5*time.Second || time.Since(first) > homeCertificatesLast/2-5*time.Second) {
			err = errors.New("a node may be ordering") // its lock would outlast the test
		}
		return err
	}))
	dead := lastToOrder(nodes, internet)
	nodes[dead].destroy()
	must(t, poll(homeCertificatesLast, func() error {
		next, err := device.certificateStart()
		if err == nil && !next.After(first) {
			err = errors.New("the certificate is not renewed")
		}
		return err
	}))
	renewer := lastToOrder(nodes, internet)
	t.Logf("n%d ordered the certificate and died, and n%d renewed it", dead+1, renewer+1)
	if renewer == dead {
		t.Error("no other node has answered a challenge")
	}
	return slices.Delete(slices.Clone(nodes), dead, dead+1)
}

// setUpLines is the number of commands in off-site.md that come before its checklist.
const setUpLines = 3

// copyOffSite sets up restic on a node as the manual says, and waits for the first copy.
func copyOffSite(t *testing.T, m *machine, commands []string) {
	for _, line := range commands {
		if !strings.Contains(line, "systemctl restart") {
			m.shell(line, "")
			continue
		}
		m.addBackupCommand()
		m.node.Kill()
		m.start("")
	}
	m.awaitCopy()
}

func (m *machine) addBackupCommand() {
	deploy, err := filepath.Abs("../../../deploy")
	must(m.t, err)
	m.configure(strings.Replace(manualLines(m.t, "off-site.md", "TODOD_BACKUP_COMMAND=.*")[0], "/usr/share/todod", deploy, 1),
		"TODOD_BACKUP_DIR="+filepath.Join(m.dir, "backups"))
}

// awaitCopy waits until the status has a copy of all five to-dos.
func (m *machine) awaitCopy() {
	must(m.t, poll(3*waitTimeout, func() error {
		out, err := m.try("todod status")
		if err == nil && !regexp.MustCompile(`with 5 to-dos, copied off site \d`).MatchString(out) {
			err = errors.New(out)
		}
		return err
	}))
}

// followChecklist runs each command of "Restore after losing every machine" on two new machines. It takes SNAPSHOT, FILE and the
// token from what the commands print, as a reader does. env has the lines that were kept outside the house.
func followChecklist(t *testing.T, machines []*machine, env []string) {
	first, second := machines[0], machines[1]
	first.start("n4")
	second.start("n5")
	for _, m := range machines[:2] {
		m.configure(env...)
		m.addBackupCommand()
	}
	var snapshot, file, out string
	for _, line := range manualLines(t, "off-site.md", `n[12]\$ .*`)[setUpLines:] {
		at := first
		if strings.HasPrefix(line, "n2$") {
			at = second
		}
		switch {
		case strings.Contains(line, "systemctl restart"):
			at.node.Kill()
			at.start("")
		case strings.Contains(line, "chmod"): // out keeps the line for joining
			at.shell(line, "")
		case strings.Contains(line, "todod setup"): // with the arguments from before
			out = first.setUpHome("Users connect at https://" + homeName)
		case strings.Contains(line, "todod join"):
			second.run(lineWithPrefix(t, out, "sudo todod join "), "joined the cluster")
			second.startKeepalived()
		case strings.Contains(line, "todod status"):
			first.awaitCopy()
			first.await("todod status --check", "healthy: 2 of 2 nodes")
			out = first.shell(line, "copied off site")
		default:
			out = first.shell(strings.NewReplacer("SNAPSHOT", snapshot, "FILE", file).Replace(line), "")
		}
		for _, found := range regexp.MustCompile(`(?m)^([0-9a-f]{8})  \d{4}-`).FindAllStringSubmatch(out, -1) {
			snapshot = found[1]
		}
		for _, found := range regexp.MustCompile(`(?m)^\S+\.backup$`).FindAllString(out, -1) {
			file = found
		}
	}
	if !strings.HasPrefix(out, "healthy") {
		t.Errorf("the checklist does not end with the status:\n%s", out)
	}
}
