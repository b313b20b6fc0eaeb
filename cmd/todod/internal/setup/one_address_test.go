package setup

import (
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"todod/httpapi/api"
	"todod/server"
)

func onDevice(device, prefix string) localAddr {
	p := netip.MustParsePrefix(prefix)
	return localAddr{ip: p.Addr(), network: p.Masked(), device: device}
}

func TestNextAddress(t *testing.T) {
	type address = server.ClusterAddress
	const ip = "10.0.0.250"
	node, name := address{URL: "https://10.0.0.1:8443", Node: "n1"}, address{URL: "https://a.lan"}
	shared, both := address{URL: "https://" + ip, Shared: ip}, address{URL: "https://a.lan", Shared: ip}
	proxy := address{URL: "https://a.lan", Proxies: []string{"10.0.0.9"}}
	for _, c := range []struct {
		old  address
		in   api.Setup
		want address
	}{
		{node, api.Setup{}, node}, {name, api.Setup{}, name}, {shared, api.Setup{}, shared}, {both, api.Setup{}, both}, {proxy, api.Setup{}, proxy},
		{node, api.Setup{Shared: ip}, address{URL: "https://" + ip + ":8443", Shared: ip}},
		{node, api.Setup{Host: "a.lan", Proxies: proxy.Proxies}, proxy},
		{name, api.Setup{Port: 8443}, address{URL: "https://a.lan:8443"}},
		{shared, api.Setup{Host: "a.lan"}, both},
		{both, api.Setup{Shared: ip}, both},
		{both, api.Setup{Forget: []string{"a.lan"}}, shared},
		{both, api.Setup{Forget: []string{ip}}, name},
		{shared, api.Setup{Forget: []string{ip}}, address{}},
		{proxy, api.Setup{Host: "a.lan"}, name},
	} {
		if got := nextAddress(c.old, c.in, c.in.Host); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%+v after %+v: got %+v, want %+v", c.old, c.in, got, c.want)
		}
	}
}

// Root writes both values into the configuration of keepalived.
func TestValuesFromTheNodeAreValidated(t *testing.T) {
	all := []localAddr{onDevice("lo", "127.0.0.1/8"), onDevice("eth0", "10.0.0.1/24"), onDevice("eth0", "10.0.0.250/32")}
	if _, own, err := sharedNetwork("10.0.0.250", all); err != nil || own != all[1] {
		t.Errorf("the own address in the shared network is %+v, %v; want %+v", own, err, all[1])
	}
	for _, bad := range []string{"", "10.0.0.1", "10.0.0.0", "10.0.0.255", "10.0.1.5", "127.0.0.5", "fd00::5", "10.0.0.5/24", "10.0.0.5\n}"} {
		if _, _, err := sharedNetwork(bad, all); err == nil {
			t.Errorf("the shared address %q was accepted", bad)
		}
	}
	for _, bad := range []string{"", "10.0.0.1:5454", "localhost:5454", "127.0.0.1:5454 x", "[::1%\"\n}]:5454"} {
		if _, err := parseLoopback(bad); err == nil {
			t.Errorf("the node's address %q was accepted", bad)
		}
	}
}

func TestIsFloating(t *testing.T) {
	all := []localAddr{onDevice("eth0", "10.0.0.250/32"), onDevice("eth0", "10.0.0.1/24"), onDevice("eth0", "10.0.0.251/24"), onDevice("wlan0", "10.0.0.2/24"), onDevice("tailscale0", "100.64.0.1/32")}
	for ip, want := range map[string]bool{"10.0.0.250": true, "10.0.0.251": true, "10.0.0.252": true, "10.0.0.1": false, "10.0.0.2": false, "100.64.0.1": false, "203.0.113.1": false} {
		if got := isFloating(all, ip); got != want {
			t.Errorf("isFloating(%s) = %v, want %v", ip, got, want)
		}
	}
}

func TestSuccessorOfALostAddress(t *testing.T) {
	wifi := onDevice("wlan0", "10.0.0.2/24")
	wifi.defaultRoute = true
	all, lost := []localAddr{onDevice("eth0", "169.254.3.4/16"), onDevice("eth0", "fd00::1/64"), wifi}, netip.MustParseAddr("10.8.0.1")
	for s, want := range map[sighting]bool{{lost, "wlan0", false}: true, {lost, "eth0", true}: true, {lost, "eth0", false}: false, {lost, "wg0", false}: false} {
		if got, ok := s.successor(all); ok != want || ok && got != wifi.ip {
			t.Errorf("the successor of %+v is %s, %v; want %v, and only the Wi-Fi address", s, got, ok, want)
		}
	}
}

func TestAddressAdvice(t *testing.T) {
	members := []api.Member{{ID: "n1", Raft: "203.0.113.1:7454"}, {ID: "n2", Raft: "[2001:db8::2]:7454"}, {ID: "n3", Raft: "203.0.113.3:7454", HTTP: "https://203.0.113.3", Alive: new(false)}}
	for _, c := range []struct{ node, records, says string }{
		{"", "", "leads to no running node"},
		{"", "203.0.113.1", "leads only to n1"},
		{"", "203.0.113.1", "Add this DNS record for n2: a.example. 60 IN AAAA 2001:db8::2"},
		{"", "203.0.113.1 2001:db8::2", "leads to n1, n2."},
		{"", "203.0.113.1 203.0.113.3", "Remove this DNS record until it returns: a.example. 60 IN A 203.0.113.3"},
		{"", "203.0.113.1 203.0.113.4", "remove this DNS record: a.example. 60 IN A 203.0.113.4"},
		{"n3", "", "use https://203.0.113.3 fail, because n3 is down"},
		{"n4", "", "n4, which was removed"},
	} {
		cluster := api.Cluster{Members: members, Address: &api.ClusterAddress{URL: "https://a.example", Node: c.node}}
		if got := strings.Join(adviceFor(&cluster, strings.Fields(c.records)), "\n"); !strings.Contains(got, c.says) {
			t.Errorf("the advice for %+v lacks what it should say:\n%s", c, got)
		}
	}
}

func TestSELinuxAdvice(t *testing.T) {
	file := filepath.Join(t.TempDir(), "enforce")
	if got := selinuxAdvice(file); got != "" {
		t.Errorf("without SELinux: %s", got)
	}
	for mode, want := range map[string]bool{"0": false, "1": true} {
		if err := os.WriteFile(file, []byte(mode), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := selinuxAdvice(file); strings.Contains(got, "semanage") != want {
			t.Errorf("in mode %s: %q", mode, got)
		}
	}
}
