package https

import (
	"context"
	"crypto/tls"
	"slices"
	"strings"

	"todod/fsm"
	"todod/server"
)

// Names returns the names and addresses that people use for the cluster, as far as this node knows.
func (c *Certificates) Names() []string { return c.readShared().names }

// SetNames adds and removes names, and ends the pauses after failed orders. It also removes other names for which no order has
// ever succeeded, since they were probably mistyped.
func (c *Certificates) SetNames(ctx context.Context, add, remove []string) error {
	for _, s := range c.Status() {
		if s.Ends.IsZero() && s.Error != "" && !slices.Contains(add, s.Host) {
			remove = append(slices.Clip(remove), s.Host)
		}
	}
	if err := c.changeNames(ctx, func(names []string) []string {
		return withNames(slices.DeleteFunc(names, func(name string) bool { return slices.Contains(remove, name) }), add...)
	}); err != nil {
		return err
	}
	return newStorage(*c.node.Load()).Delete(ctx, schedules)
}

func withNames(names []string, add ...string) []string {
	for _, name := range add {
		if name = strings.ToLower(strings.TrimSuffix(name, ".")); name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// changeNames applies change to the cluster's host names, which are stored as one secret with commas between them.
// It uses compare-and-swap, so change may be called more than once.
func (c *Certificates) changeNames(ctx context.Context, change func([]string) []string) error {
	node := *c.node.Load()
	for { // the read is linearizable, so the loop repeats only if another write came in between
		old := ""
		if err := newStorage(node).read(ctx, func(r *server.Reading) { old = secret(r, fsm.SecretNames) }); err != nil {
			return err
		}
		names := withNames(nil, strings.Split(old, ",")...)
		updated := strings.Join(change(names), ",")
		if updated == old {
			return nil
		}
		swapped, err := node.SetSecret(ctx, fsm.SetSecret{Key: fsm.SecretNames, Value: updated, Compare: true, Old: old})
		if swapped || err != nil {
			return err
		}
	}
}

// ownHost returns the advertised host of this node, or "" if it advertises no HTTPS.
func (c *Certificates) ownHost() string {
	if host := c.host.Load(); host != nil {
		return strings.ToLower(*host)
	}
	return ""
}

// publicHosts returns the hosts that need a publicly trusted certificate: this node's host, then the names of the cluster. It
// leaves out the IP addresses of other nodes, and all names if a proxy serves the cluster.
func (c *Certificates) publicHosts() []string {
	s, own := c.readShared(), c.ownHost()
	return slices.DeleteFunc(withNames([]string{own}, s.names...), func(host string) bool {
		if len(s.address.Proxies) > 0 {
			return !IsPublic(host) || host != own || host == s.address.Host()
		}
		return !IsPublic(host) || isIP(host) && host != own && (s.address.Node != "" || host != s.address.Host())
	})
}

// requestedHost returns the host that a client asked for. Clients send no server name for an IP address, and behind NAT that
// address is not the local one. An unknown server name counts as none.
func (c *Certificates) requestedHost(s shared, hello *tls.ClientHelloInfo) string {
	name, own := strings.ToLower(hello.ServerName), c.ownHost()
	if name != "" && (name == own || name == "localhost" || slices.Contains(s.names, name)) {
		return name
	}
	ip := localIP(hello.Conn)
	if isIP(own) && IsPublic(own) && !ip.IsLoopback() && !slices.Contains(s.names, ip.String()) {
		return own
	}
	return ip.String()
}
