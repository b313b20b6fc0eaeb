package main

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"todod/httpapi/https"
	"todod/server/nodeerr"
)

// localAddr is an address of this machine.
type localAddr struct {
	ip        netip.Addr
	bridge    bool // it belongs to containers or virtual machines
	temporary bool // it changes every day (RFC 8981)
	usual     bool // it is the source address of the default route
}

// localAddrs returns the addresses of this machine.
func localAddrs() (all []localAddr, err error) {
	usual := map[netip.Addr]bool{}
	for _, far := range []string{"198.51.100.1:9", "[2001:db8::1]:9"} {
		if conn, err := net.Dial("udp", far); err == nil { // sends nothing
			usual[conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()] = true
			conn.Close()
		}
	}
	temporary := temporaryAddrs()
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, nodeerr.Refuse(nodeerr.Conflict, "the node cannot list the addresses of this machine (%v): add AF_NETLINK to RestrictAddressFamilies in its systemd unit, or give an address", nodeerr.Cause(err))
	}
	for _, i := range interfaces {
		addrs, err := i.Addrs()
		if err != nil || i.Flags&net.FlagUp == 0 {
			continue
		}
		_, err = os.Stat(filepath.Join("/sys/class/net", i.Name, "bridge"))
		for _, a := range addrs {
			if prefix, e := netip.ParsePrefix(a.String()); e == nil {
				ip := prefix.Addr().Unmap()
				all = append(all, localAddr{ip, err == nil, temporary[ip], usual[ip]})
			}
		}
	}
	return all, nil
}

// temporaryAddrs returns the temporary and deprecated IPv6 addresses of this machine.
func temporaryAddrs() map[netip.Addr]bool {
	found := map[netip.Addr]bool{}
	table, _ := os.ReadFile("/proc/net/if_inet6") // missing without IPv6
	for line := range strings.Lines(string(table)) {
		f := strings.Fields(line)
		if len(f) < 5 || len(f[0]) != 32 {
			continue
		}
		const temporary, deprecated = 0x01, 0x20 // IFA_F_TEMPORARY, IFA_F_DEPRECATED in linux/if_addr.h
		flags, err := strconv.ParseUint(f[4], 16, 32)
		text := f[0]
		for i := 28; i > 0; i -= 4 {
			text = text[:i] + ":" + text[i:]
		}
		if ip, e := netip.ParseAddr(text); e == nil && err == nil && flags&(temporary|deprecated) != 0 {
			found[ip] = true
		}
	}
	return found
}

// The kinds of address, from worst to best.
const (
	unfit     = iota
	private   // a home or office network
	tailscale // a VPN in 100.64.0.0/10
	public
)

func (a localAddr) kind() int {
	switch {
	case a.bridge, a.temporary, !a.ip.IsGlobalUnicast():
		return unfit
	case https.IsPublic(a.ip.String()):
		return public
	case netip.MustParsePrefix("100.64.0.0/10").Contains(a.ip):
		return tailscale
	}
	return private
}

// bestAddr returns the address that other machines can most likely reach. It prefers public addresses, then the address of the
// default route, then IPv4, because some machines lack IPv6.
func bestAddr(all []localAddr) (best netip.Addr, ok bool) {
	rank := func(a localAddr) (r int) {
		if r = 4 * a.kind(); a.usual {
			r += 2
		}
		if a.ip.Is4() {
			r++
		}
		return r
	}
	if len(all) == 0 {
		return best, false
	}
	a := slices.MaxFunc(all, func(a, b localAddr) int { return rank(a) - rank(b) })
	return a.ip, a.kind() != unfit
}
