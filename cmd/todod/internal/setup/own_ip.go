package setup

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"slices"
	"strings"

	"todod/cmd/todod/internal/operator"
	"todod/httpapi/https"
	"todod/server"
	"todod/server/nodeerr"
	"todod/server/raft/joining"
)

// ownIP returns the IP address at which peers reach this machine. A node with peers keeps its address while the machine
// has it. Next comes one to which the cluster's name resolves, and then bestAddr. closedIP is a public address of that
// name whose peer port is unreachable.
func (c *Chooser) ownIP(
	ctx context.Context, a server.ClusterAddress, machineAddrs []localAddr, hasPeers bool,
) (ip, closedIP string, err error) {
	// A floating address may move to another machine, so a node must not take it.
	isOwn := func(ip string) bool {
		return !isFloating(machineAddrs, ip) &&
			slices.ContainsFunc(machineAddrs, func(a localAddr) bool { return a.ip.String() == ip && a.ip.IsGlobalUnicast() })
	}

	// The cluster's name can reveal this machine's address, unless it leads to a shared address or a remote proxy.
	var resolved []string
	host := a.Host()
	remoteProxy := len(a.Proxies) > 0 && !slices.ContainsFunc(a.Proxies, onLoopback)
	if host != "" && !isIP(host) && a.Shared == "" && !remoteProxy {
		resolved = lookUp(ctx, host)
		slices.SortStableFunc(resolved, func(x, y string) int { return strings.Count(x, ":") - strings.Count(y, ":") }) // IPv4 first
	}

	best, ok := bestAddr(machineAddrs)
	current := hostOf(c.node.Address())
	if hasPeers && isOwn(current) {
		best, ok = netip.MustParseAddr(current), true
	} else if i := slices.IndexFunc(resolved, isOwn); i >= 0 {
		return resolved[i], "", nil
	}
	if !ok {
		return "", "", nodeerr.Refuse(nodeerr.Conflict,
			"this machine has no address that others can reach: connect it to a network, or give an address")
	}

	if https.IsPublic(best.String()) {
		return best.String(), "", nil
	}
	// The machine's address is private, but NAT may forward a public address of the name to it.
	for _, ip := range resolved {
		if https.IsPublic(ip) && !isOwn(ip) {
			if c.reachesThisNode(ctx, best.String(), ip, portOf(c.node.Address())) {
				return ip, "", nil
			}
			closedIP = ip
		}
	}
	// Peers know this node by its NAT router's public address, so keep that even if no probe has confirmed it. An address
	// that the machine itself had and has lost is not a router's.
	if hasPeers && isIP(current) && https.IsPublic(current) && !c.addressLost.Load() {
		return current, "", nil
	}
	return best.String(), closedIP, nil
}

// reachesThisNode reports whether ip:port reaches this node even though no local interface has that address. Many cloud machines get
// their public address through NAT.
func (c *Chooser) reachesThisNode(ctx context.Context, localIP, ip, port string) bool {
	// The node may still listen only on loopback, so accept the probe for it. If the port is taken, the node itself may
	// answer.
	if l, err := net.Listen("tcp", net.JoinHostPort(localIP, port)); err == nil {
		defer l.Close()
		go func() {
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				c.node.AcceptPeer(tls.Server(conn, c.node.PeerTLS()))
			}
		}()
	}
	ctx, cancel := context.WithTimeout(ctx, operator.ProbeTimeout)
	defer cancel()
	identity, _, err := joining.Identify(ctx, net.JoinHostPort(ip, port))
	return err == nil && identity.Folder == c.node.Cluster().Folder // the data folder's ID tells this node from any other
}
