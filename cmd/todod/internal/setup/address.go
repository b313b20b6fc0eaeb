package setup

import (
	"maps"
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
	ip           netip.Addr
	network      netip.Prefix
	device       string
	bridge       bool // it may belong to containers or virtual machines
	temporary    bool // it changes every day (RFC 8981)
	defaultRoute bool // it is the source address of the default route
}

// localAddrs returns the addresses of this machine, without the cluster's shared address.
func localAddrs(shared string) (all []localAddr, err error) {
	isDefaultSource := map[netip.Addr]bool{}
	// The kernel reveals the source address of the default route when a socket connects to a far address.
	for _, remote := range []string{"198.51.100.1:9", "[2001:db8::1]:9"} {
		if conn, err := net.Dial("udp", remote); err == nil { // sends nothing
			isDefaultSource[conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()] = true
			conn.Close()
		}
	}

	temporary := temporaryAddrs()
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, nodeerr.Refuse(nodeerr.Conflict,
			"the node cannot list the addresses of this machine (%v): add AF_NETLINK to RestrictAddressFamilies in its systemd unit, or give an address",
			nodeerr.Cause(err))
	}

	for _, device := range interfaces {
		addrs, err := device.Addrs()
		if err != nil || device.Flags&net.FlagUp == 0 {
			continue
		}
		_, err = os.Stat(filepath.Join("/sys/class/net", device.Name, "bridge"))
		isBridge := err == nil
		for _, a := range addrs {
			if prefix, parseErr := netip.ParsePrefix(a.String()); parseErr == nil && prefix.Addr().String() != shared {
				ip := prefix.Addr().Unmap()
				all = append(all, localAddr{
					ip:           ip,
					network:      prefix.Masked(),
					device:       device.Name,
					bridge:       isBridge,
					temporary:    temporary[ip],
					defaultRoute: isDefaultSource[ip],
				})
			}
		}
	}
	return all, nil
}

// temporaryAddrs returns the temporary and deprecated IPv6 addresses of this machine.
func temporaryAddrs() map[netip.Addr]bool {
	found := map[netip.Addr]bool{}
	table, _ := os.ReadFile("/proc/net/if_inet6") // missing without IPv6
	// A line has the address as 32 hex digits, the device's index, the prefix length, the scope, the flags and the
	// device.
	for line := range strings.Lines(string(table)) {
		fields := strings.Fields(line)
		if len(fields) < 5 || len(fields[0]) != 32 {
			continue
		}
		const temporary, deprecated = 0x01, 0x20 // IFA_F_TEMPORARY, IFA_F_DEPRECATED in linux/if_addr.h
		flags, err := strconv.ParseUint(fields[4], 16, 32)
		text := fields[0]
		for i := 28; i > 0; i -= 4 { // puts a colon between groups of four digits
			text = text[:i] + ":" + text[i:]
		}
		if ip, parseErr := netip.ParseAddr(text); parseErr == nil && err == nil && flags&(temporary|deprecated) != 0 {
			found[ip] = true
		}
	}
	return found
}

// The kinds of address, from worst to best.
const (
	unfit     = iota
	private6  // some devices lack IPv6
	public6   // home routers block it, and the cluster's CA cannot sign it
	private   // a home or office network
	tailscale // a VPN in 100.64.0.0/10
	public
)

// kind classifies the address by how well other machines can reach it. A higher kind is better.
func (a localAddr) kind() int {
	switch {
	// A bridge off the default route may serve only containers, and a temporary IPv6 address changes every day.
	case a.bridge && !a.defaultRoute, a.temporary, !a.ip.IsGlobalUnicast():
		return unfit
	case a.ip.Is6() && https.IsPublic(a.ip.String()):
		return public6
	case a.ip.Is6():
		return private6
	case https.IsPublic(a.ip.String()):
		return public
	case netip.MustParsePrefix("100.64.0.0/10").Contains(a.ip):
		return tailscale
	}
	return private
}

// bestAddr returns the address that other machines can most likely reach. Among those of the best kind, it prefers the
// address of the default route.
func bestAddr(all []localAddr) (best netip.Addr, ok bool) {
	rank := func(a localAddr) (r int) {
		r = 2 * a.kind()
		if a.defaultRoute {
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

// isFloating reports whether ip lies in an IPv4 network in which this machine has another primary address. Such an address may
// move between machines, so a node must not take it as its own.
func isFloating(all []localAddr, text string) bool {
	ip, err := netip.ParseAddr(text)
	primary := map[string]netip.Addr{} // by device; the kernel lists it first
	for _, a := range all {
		if a.network.Contains(ip) && !a.network.IsSingleIP() && !primary[a.device].IsValid() {
			primary[a.device] = a.ip
		}
	}
	return err == nil && ip.Is4() && !ip.IsLoopback() && len(primary) > 0 && !slices.Contains(slices.Collect(maps.Values(primary)), ip)
}
