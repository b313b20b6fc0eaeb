package dial

import (
	"bytes"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"
)

func TestCheckAdvertised(t *testing.T) {
	for _, addr := range []string{"n1:5454", "10.0.0.1:1", "[fe80::1%eth0]:65535", "localhost:80",
		"https://todo.example", "https://10.0.0.1:8443", "https://[::1]"} {
		if err := CheckAdvertised("--advertise-raft", addr); err != nil {
			t.Error(err)
		}
	}
	for _, addr := range []string{"0.0.0.0:7454", "[::]:7454", "[::ffff:0.0.0.0]:7454", ":7454", "n1", "n1:",
		"n1:0", "n1:65536", "n1:-1", "n1:x", "n1:80/x", "http://n1:80", "a/b:80", ""} {
		if err := CheckAdvertised("--advertise-raft", addr); err == nil || !strings.Contains(err.Error(), "--advertise-raft") {
			t.Errorf("CheckAdvertised(%q) gave %v, want an error that names the flag", addr, err)
		}
	}
}

func TestURL(t *testing.T) {
	for addr, want := range map[string][2]string{
		"N1:5454":                   {"N1:5454", "http://n1:5454"},
		"n1:80":                     {"n1:80", "http://n1"},
		"https://Todo.example":      {"Todo.example:443", "https://todo.example"},
		"https://10.0.0.1:8443":     {"10.0.0.1:8443", "https://10.0.0.1:8443"},
		"https://[2001:db8::1]":     {"[2001:db8::1]:443", "https://[2001:db8::1]"},
		"https://[2001:db8::1]:443": {"[2001:db8::1]:443", "https://[2001:db8::1]"},
	} {
		if got := [2]string{HostPort(addr), URL(addr)}; got != want {
			t.Errorf("%s: %q, want %q", addr, got, want)
		}
	}
}

// A node advertises the host that it was given, with the port that it has bound. The machine's name replaces a
// wildcard.
func TestAdvertised(t *testing.T) {
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ given, bound, want string }{
		{"127.0.0.1:0", "127.0.0.1:4711", "127.0.0.1:4711"},
		{"n1:5454", "10.0.0.1:5454", "n1:5454"},
		{"[::1]:1", "[::1]:1", "[::1]:1"},
		{"0.0.0.0:5454", "0.0.0.0:5454", host + ":5454"},
		{"[::]:5454", "[::]:5454", host + ":5454"},
		{":5454", "[::]:5454", host + ":5454"},
		{"", "sim:70", "sim:70"},
	} {
		if got := Advertised(c.given, boundAddr(c.bound)); got != c.want {
			t.Errorf("Advertised(%q, %s) = %q, want %q", c.given, c.bound, got, c.want)
		}
	}
}

func TestWarnLoopback(t *testing.T) {
	for given, warns := range map[string]bool{"n1:5454": true, "localhost:5454": false, "127.0.0.1:5454": false, "": false} {
		var log bytes.Buffer
		WarnLoopback(slog.New(slog.NewTextHandler(&log, nil)), "--http", given,
			&net.TCPAddr{IP: net.IPv4(127, 0, 1, 1), Port: 5454})
		if warned := strings.Contains(log.String(), "127.0.1.1"); warned != warns {
			t.Errorf("the log for %s is %q, want a warning: %v", given, &log, warns)
		}
	}
}

type boundAddr string

func (boundAddr) Network() string  { return "tcp" }
func (a boundAddr) String() string { return string(a) }
