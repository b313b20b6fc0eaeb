package e2e_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"todod/deploy/need"
)

// newHome returns three machines that share an address, and a fourth for clients. n1 holds the address.
func newHome(t *testing.T) (nodes []*machine, phone *machine) {
	need.Programs(t, "keepalived", "nft")
	t.Parallel()
	m := newMachines(t, 4, "10.77.0")
	link, _ := formCluster(t, m[:3], "todod", "--shared-address "+sharedIP)
	m[0].startKeepalived()
	m[1].await("todod status", "leads only to n1")
	m[1].startKeepalived()
	m[2].startKeepalived()
	m[1].await("todod status --check", "is shared by n1, n2, n3. n1 holds it.")
	m[3].run("todo login "+link, "signed in")
	return m[:3], m[3]
}

// drop makes the machine's firewall drop the incoming packets that match any rule. Without rules it drops none.
func (m *machine) drop(rules ...string) {
	m.t.Helper()
	text := "flush ruleset\ntable inet test {\nchain input {\ntype filter hook input priority 0\n"
	for _, rule := range rules {
		text += rule + " drop\n"
	}
	m.write("firewall", text+"}\n}\n")
	m.run("nft -f firewall", "")
}

// awaitVerdict waits until 'todod status --check' fails with a text.
func (m *machine) awaitVerdict(says string) {
	m.t.Helper()
	waitFor(m.t, fmt.Sprintf("%q from status", says), func() error {
		out, err := m.try("todod status --check")
		if err == nil || !strings.Contains(err.Error(), says) {
			return fmt.Errorf("it printed %s%v", out, err)
		}
		return nil
	})
}

// awaitRelease waits until the machine does not have the shared address.
func (m *machine) awaitRelease() {
	m.t.Helper()
	waitFor(m.t, m.name+" to give up the address", func() error {
		if m.holds() {
			return errors.New("it still has it")
		}
		return nil
	})
}

func (m *machine) stopKeepalived() {
	m.keepalived.Signal(syscall.SIGTERM)
	<-m.keepalived.Ended
}

func TestE2EReadyMachineWinsTheSharedAddress_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	m, phone := newHome(t)
	m[0].drop("tcp dport 7454", "tcp sport 7454")
	m[0].awaitRelease()
	m[1].await("todod status", "is shared by n2, n3. n")
	phone.await("curl -sSfk -m 1 https://"+sharedIP+"/readyz", "OK")
	phone.run("todo add home Milk --server https://"+sharedIP, "Milk")
	m[0].drop()
	m[1].await("todod status --check", "is shared by n1, n2, n3. n")
	if m[0].holds() {
		t.Error("the address went back to a machine that returned")
	}
}

func TestE2EStatusKnowsTheHolder_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	m, _ := newHome(t)
	for _, at := range m {
		at.drop("ip protocol 112")
	}
	m[1].awaitVerdict("is held by n1, n2, n3 at once")
	m[1].awaitVerdict("degraded: several machines hold " + sharedIP)
	for _, at := range m {
		at.drop()
	}
	m[1].await("todod status --check", " holds it.")

	for _, at := range m {
		at.stopKeepalived()
		at.run("ip link set eth0 down", "")
		at.run("ip link set eth0 name lan0 up", "")
		at.startKeepalived()
	}
	m[1].awaitVerdict("degraded: no machine holds " + sharedIP)
	m[2].stopKeepalived()
	m[2].await("todod setup", "Start this command as root")
	m[2].startKeepalived()
	m[1].await("todod status --check", "n3 holds it.")
}

// A new router gives all machines addresses of another network.
func TestE2ENewRouter_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	m, _ := newHome(t)
	for i, at := range m {
		at.node.Kill()
		at.moveTo(fmt.Sprint("10.78.0.", i+1))
	}
	m[0].start("n1")
	hint := "add TODOD_JOIN=10.78.0.1:7454 to /etc/todod.env"
	m[0].awaitVerdict(hint)
	m[0].refuses("todod setup", hint)
	for i, at := range m[1:] {
		at.env = []string{"TODOD_JOIN=10.78.0.1:7454"}
		at.start(fmt.Sprint("n", i+2))
	}
	m[0].awaitVerdict("degraded: " + sharedIP + " is outside the network")
	m[0].stopKeepalived()
	m[0].await("todod setup --shared-address 10.78.0.250", "no longer work")
	m[0].startKeepalived()
	m[0].await("todod status --check", "10.78.0.250 leads only to n1")
}

// The check in the configuration of release 0.2.0 fails. The status names the step that replaces that file.
func TestE2EOlderKeepalivedConfiguration_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "keepalived")
	t.Parallel()
	m := newMachines(t, 1, "10.77.0")
	formCluster(t, m, "todod", "--shared-address "+sharedIP)
	old, err := os.ReadFile("testdata/keepalived-0.2.0.conf")
	must(t, err)
	m[0].write("etc/todod/keepalived.conf", strings.Replace(string(old), "/usr/bin/todod", installed(t), 1))
	must(t, os.Remove(filepath.Join(m[0].dir, "etc/todod/check-address")))
	m[0].startKeepalived()
	m[0].awaitVerdict("keepalived does not run for n1: run 'sudo todod setup'")
	m[0].stopKeepalived()
	m[0].run("todod setup", "Start this command as root")
	m[0].startKeepalived()
	waitFor(t, "a status without advice", func() error {
		out, err := m[0].try("todod status --check")
		if err == nil && strings.Contains(out, "does not run for n1") {
			err = fmt.Errorf("it printed %s", out)
		}
		return err
	})
}

// The voter of two machines returns after its copy was recovered. Clients of the shared address stay with the new cluster.
func TestE2EOldVoterLeavesTheSharedAddress_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "keepalived")
	t.Parallel()
	m := newMachines(t, 3, "10.77.0")
	old, recovered, phone := m[0], m[1], m[2]
	old.start("n1")
	recovered.start("n2")
	out := old.run("todod setup --shared-address "+sharedIP, "open this link")
	recovered.run(lineWithPrefix(t, out, "sudo todod join ")+" --non-voter", "a full copy")
	recovered.startKeepalived()
	phone.await("curl -sSfk -m 1 https://"+sharedIP+"/readyz", "OK")
	phone.run("todo login "+lineWithPrefix(t, out, "https://"), "signed in")
	phone.run("todo add home Milk --server https://"+sharedIP, "Milk")
	old.node.Kill()
	recovered.node.Kill()
	recovered.run("todod recover --yes --data data", "a new cluster of one")
	recovered.start("n2")
	recovered.await("todod status --check", "leads only to n2")

	old.start("n1")
	old.startKeepalived()
	recovered.awaitVerdict("degraded: the old cluster runs again")
	old.awaitVerdict("n2 was recovered as a new cluster")
	recovered.node.Kill()
	recovered.awaitRelease()
	phone.refuses("todo add home Lost --timeout 2s --server https://"+old.ip, "todod recover --join")
	if old.holds() {
		t.Error("the old cluster took the address")
	}

	old.run("todod remove n2", "")
	old.await("todod status --check", "leads only to n1")
	phone.await("todo add home Bread --server https://"+sharedIP, "Bread")
}

// Two machines boot from copies of one card. Only the first may set up the shared address.
func TestE2ECloneCannotShareTheAddress_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "keepalived")
	t.Parallel()
	m := newMachines(t, 2, "10.77.0")
	m[0].start("n1")
	m[0].node.Kill()
	m[0].run("cp -a data "+m[1].dir, "")
	formCluster(t, m[:1], "todod", "--shared-address "+sharedIP)
	m[0].startKeepalived()
	m[0].await("todod status --check", "leads only to n1")
	m[0].run("todod setup --shared-address "+sharedIP, "Users connect at")
	m[1].start("n1")
	m[1].refuses("todod setup --shared-address "+sharedIP, "as from a cloned card")
}
