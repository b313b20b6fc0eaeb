package dial

import (
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
)

// CheckListen validates a listen address. The error mentions flag.
func CheckListen(flag, addr string) error {
	if _, _, err := splitAddr(addr); err != nil {
		return fmt.Errorf("%s %q is not an address: give it as host:port", flag, addr)
	}
	return nil
}

// CheckLoopback is like CheckListen, but also requires a loopback address.
func CheckLoopback(flag, addr string) error {
	host, _, err := splitAddr(addr)
	if err == nil && !IsLoopback(host) {
		return fmt.Errorf("%s %s is not a loopback address, and everybody who reaches it could use it", flag, addr)
	}
	return CheckListen(flag, addr)
}

// HTTPS is the prefix of a client address that uses TLS: https://HOST or https://HOST:PORT.
const HTTPS = "https://"

// HostPort converts a client address, with or without https://, to HOST:PORT.
func HostPort(addr string) string {
	host, secure := strings.CutPrefix(addr, HTTPS)
	if _, _, err := net.SplitHostPort(host); secure && err != nil {
		return net.JoinHostPort(strings.Trim(host, "[]"), "443")
	}
	return host
}

// URL returns a node's client address as a URL without a path. It is the origin of the node's web page.
func URL(addr string) string {
	if strings.HasPrefix(addr, HTTPS) {
		return strings.ToLower(strings.TrimSuffix(addr, ":443"))
	}
	return "http://" + strings.ToLower(strings.TrimSuffix(addr, ":80"))
}

// CheckAdvertised rejects an address that cannot be dialed.
func CheckAdvertised(flag, addr string) error {
	host, port, err := splitAddr(HostPort(addr))
	if err != nil || port == 0 || isWildcard(host) {
		return fmt.Errorf("%s %q is not an address that others can dial: give a host name or an IP address, and a port from 1 to 65535",
			flag, addr)
	}
	return nil
}

func splitAddr(addr string) (host string, port uint16, err error) {
	host, digits, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, err
	}
	n, err := strconv.ParseUint(digits, 10, 16)
	if err == nil && strings.ContainsAny(host, "/?#@ ") {
		err = fmt.Errorf("%q is no host", host)
	}
	return host, uint16(n), err
}

// IsLoopback reports whether a host can only be reached from its own machine.
func IsLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.Unmap().IsLoopback()
}

// isWildcard reports whether a host stands for all addresses of a machine.
func isWildcard(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "" || err == nil && ip.Unmap().IsUnspecified()
}

// Advertised returns a listener's default advertised address, which is the given host with the bound port. Names are not
// resolved, because their addresses may change. A wildcard becomes the machine's host name.
func Advertised(given string, bound net.Addr) string {
	host, _, err1 := net.SplitHostPort(given)
	_, port, err2 := net.SplitHostPort(bound.String())
	if err1 != nil || err2 != nil {
		return bound.String()
	}
	if isWildcard(host) {
		name, err := os.Hostname()
		if err != nil {
			return bound.String()
		}
		host = name
	}
	return net.JoinHostPort(host, port)
}

// WarnLoopback warns if the name in a listen address resolved to a loopback address. Debian and Ubuntu write such a line
// into /etc/hosts for the machine's own name.
func WarnLoopback(log *slog.Logger, flag, given string, bound net.Addr) {
	host, _, err := net.SplitHostPort(given)
	tcp, ok := bound.(*net.TCPAddr)
	if err != nil || !ok || !tcp.IP.IsLoopback() || host == "localhost" {
		return
	}
	if _, err := netip.ParseAddr(host); err != nil {
		log.Warn("the host name resolves to a loopback address, so other machines cannot connect: correct it in /etc/hosts, or listen on an IP address and advertise the name",
			"flag", flag, "name", host, "addr", tcp.IP.String())
	}
}
