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
	"todod/server/joining"
	"todod/server/nodeerr"
)

// ownIP returns the IP address at which peers reach this machine. A node with peers keeps its address while the machine has it.
// Next comes one to which the cluster's name resolves, and then bestAddr. closed is a public address of that name whose peer port
// is unreachable.
func (c *Chooser) ownIP(ctx context.Context, a server.ClusterAddress, all []localAddr, peers bool) (ip, closed string, err error) {
	isOwn := func(ip string) bool {
		return !isFloating(all, ip) &&
			slices.ContainsFunc(all, func(a localAddr) bool { return a.ip.String() == ip && a.ip.IsGlobalUnicast() })
	}

	var found []string
	if host := a.Host(); host != "" && !isIP(host) && a.Shared == "" &&
		(len(a.Proxies) == 0 || slices.ContainsFunc(a.Proxies, onLoopback)) {
		found = lookUp(ctx, host)
		slices.SortStableFunc(found, func(x, y string) int { return strings.Count(x, ":") - strings.Count(y, ":") }) // IPv4 first
	}

	best, ok := bestAddr(all)
	current := hostOf(c.node.Address())
	if peers && isOwn(current) {
		best, ok = netip.MustParseAddr(current), true
	} else if i := slices.IndexFunc(found, isOwn); i >= 0 {
		return found[i], "", nil
	}
	if !ok {
		return "", "", nodeerr.Refuse(nodeerr.Conflict,
			"this machine has no address that others can reach: connect it to a network, or give an address")
	}

	if https.IsPublic(best.String()) {
		return best.String(), "", nil
	}
	for _, ip := range found {
		if https.IsPublic(ip) && !isOwn(ip) {
			if c.reachesThisNode(ctx, best.String(), ip, portOf(c.node.Address())) {
				return ip, "", nil
			}
			closed = ip
		}
	}
	if peers && isIP(current) && https.IsPublic(current) && !c.lost.Load() { // that of its NAT router
		return current, "", nil
	}
	return best.String(), closed, nil
}

// reachesThisNode reports whether ip:port reaches this node even though no local interface has that address. Many cloud machines get
// their public address through NAT.
func (c *Chooser) reachesThisNode(ctx context.Context, own, ip, port string) bool {
	if l, err := net.Listen("tcp", net.JoinHostPort(own, port)); err == nil { // so far the node listens only on loopback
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
	who, _, err := joining.Identify(ctx, net.JoinHostPort(ip, port))
	return err == nil && who.Folder == c.node.Cluster().Folder
}
