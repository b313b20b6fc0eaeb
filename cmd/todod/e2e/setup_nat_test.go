package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"todod/deploy/need"
)

// A cloud machine's public address often belongs to a NAT router. setup detects whether the peer port is open there.
func TestE2ESetupBehindNAT_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	need.Programs(t, "nft")
	m := newMachines(t, 3, "10.77.0")
	cloud, router, elsewhere := m[0], m[1], m[2]
	for _, at := range []*machine{cloud, elsewhere} {
		at.writeHosts("203.0.113.9 todo.example.org\n")
		at.env = []string{"TODOD_ACME_URL=https://127.0.0.1:1/dir"} // no ACME server in this test
	}
	cloud.run("ip route add default via 10.77.0.2", "")
	router.run("ip addr add 203.0.113.9/24 dev eth0", "")
	elsewhere.run("ip addr add 203.0.113.3/24 dev eth0", "")
	elsewhere.run("ip addr del 10.77.0.3/24 dev eth0", "")
	for _, set := range []string{"ip_forward=1", "conf.all.send_redirects=0", "conf.eth0.send_redirects=0"} {
		router.run("sysctl -w net.ipv4."+set, "")
	}
	translate := func(ports string) {
		t.Helper()
		rules := `flush ruleset
table ip nat {
	chain in { type nat hook prerouting priority -100; ip daddr 203.0.113.9 tcp dport {` + ports + `} dnat to 10.77.0.1; }
	chain out { type nat hook postrouting priority 100; ip saddr 10.77.0.1 snat to 203.0.113.9; }
}`
		if err := os.WriteFile(filepath.Join(router.dir, "nat"), []byte(rules), 0o600); err != nil {
			t.Fatal(err)
		}
		router.run("nft -f nat", "")
	}
	translate("443")
	cloud.start("n1")
	out := cloud.run("sudo todod setup todo.example.org", "To add others, open port 7454 at 203.0.113.9 for this machine, and run setup again.")
	if !strings.Contains(out, "Other machines reach this one at 10.77.0.1:7454") {
		t.Errorf("setup must name the private address while the port is closed:\n%v", out)
	}
	cloud.run("todod status", "todo.example.org, no certificate yet; the last attempt failed: the ACME server does not answer: dial tcp 127.0.0.1:1: ")
	translate("443, 7454")
	out = cloud.run("sudo todod setup todo.example.org", "Other machines reach this one at 203.0.113.9:7454")
	elsewhere.start("n2")
	elsewhere.run(lineWithPrefix(t, out, "sudo todod join "), "n2 joined the cluster")
	elsewhere.run("todod status", "n1")
	if out := cloud.run("sudo todod setup todo.example.org", "Other machines reach this one at 203.0.113.9:7454"); strings.Contains(out, "open port") {
		t.Errorf("setup must not ask to open a port that is open:\n%v", out)
	}
}
