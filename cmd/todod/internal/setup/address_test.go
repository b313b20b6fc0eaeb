package setup

import (
	"net/netip"
	"testing"
)

func TestBestAddr(t *testing.T) {
	at := func(ip string) localAddr { return localAddr{ip: netip.MustParseAddr(ip)} }
	usual := func(a localAddr) localAddr { a.defaultRoute = true; return a }
	bridge := func(a localAddr) localAddr { a.bridge = true; return a }
	temporary := func(a localAddr) localAddr { a.temporary = true; return a }
	for _, c := range []struct {
		name string
		all  []localAddr
		want string // "" for none
	}{
		{"nothing", nil, ""},
		{"loopback only", []localAddr{at("127.0.0.1"), at("::1"), at("fe80::1")}, ""},
		{"a server", []localAddr{at("127.0.0.1"), at("10.0.0.5"), usual(at("203.0.113.7")), usual(at("2606:4700::1"))}, "203.0.113.7"},
		{"a server with IPv6 alone", []localAddr{at("fd00::2"), usual(at("2606:4700::1"))}, "2606:4700::1"},
		{"at home, with IPv6", []localAddr{usual(at("2606:4700::1")), usual(at("192.168.1.10"))}, "192.168.1.10"},
		{"a host of virtual machines", []localAddr{bridge(at("172.17.0.1")), usual(bridge(at("192.168.1.10")))}, "192.168.1.10"},
		{"at home, with Docker", []localAddr{bridge(at("172.17.0.1")), at("10.8.0.1"), usual(at("192.168.1.10")), usual(at("fd00::2"))}, "192.168.1.10"},
		{"a temporary address", []localAddr{usual(temporary(at("2606:4700::2"))), at("192.168.1.10")}, "192.168.1.10"},
		{"Tailscale", []localAddr{usual(at("192.168.1.10")), at("100.101.102.103")}, "100.101.102.103"},
		{"Tailscale on a server", []localAddr{usual(at("203.0.113.7")), at("100.101.102.103")}, "203.0.113.7"},
		{"containers only", []localAddr{bridge(at("172.17.0.1"))}, ""},
	} {
		got, ok := bestAddr(c.all)
		if ok != (c.want != "") || ok && got.String() != c.want {
			t.Errorf("%s: %s, %v, want %q", c.name, got, ok, c.want)
		}
	}
	all, err := localAddrs("")
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range all {
		if !a.ip.IsValid() {
			t.Errorf("the local address %+v has no valid IP address", a)
		}
	}
}
