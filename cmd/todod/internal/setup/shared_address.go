package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/httpapi/api"
	"todod/server/nodeerr"
	"todod/server/raft/joining"
	"todod/server/raft/peer"
)

const (
	// standbyTimeout is how long keepalived may take to start and to check the node.
	standbyTimeout = 15 * time.Second
	// holderTimeout is how long the machines may take to agree on a holder and to report it.
	holderTimeout = 5 * time.Second
)

// sharedNetwork parses a shared address, and returns this machine's own address in the same network.
func sharedNetwork(text string, machineAddrs []localAddr) (shared netip.Addr, own localAddr, err error) {
	shared, err = netip.ParseAddr(text)
	if err != nil || !shared.Is4() || !shared.IsGlobalUnicast() {
		return shared, own, nodeerr.Refuse(nodeerr.Invalid,
			"the shared address must be a free IPv4 address of this network, such as 192.168.1.250, not %q", text)
	}
	for _, a := range machineAddrs {
		mayBeKeepalived := a.network.IsSingleIP() && !a.defaultRoute // keepalived adds the address as a /32
		if a.ip == shared && !mayBeKeepalived {
			return shared, own, nodeerr.Refuse(nodeerr.Conflict, "%s is this machine's own address: choose one that no machine has", shared)
		}
		// The first and the last address of a network are not for hosts.
		isHostAddr := a.network.Contains(shared.Prev()) && a.network.Contains(shared.Next())
		preferred := !own.ip.IsValid() || a.defaultRoute // take the first match, but prefer that of the default route
		if isHostAddr && preferred {
			own = a
		}
	}
	if !own.ip.IsValid() {
		return shared, own, nodeerr.Refuse(nodeerr.Conflict,
			"%s is no host address in a network of this machine: choose a free address of the network that all machines are in, with --shared-address", shared)
	}
	return shared, own, nil
}

// planKeepalived checks that this machine can hold the cluster's shared IP address, and that no stranger uses it. It
// returns the configuration of keepalived, and changes nothing.
func planKeepalived(ctx context.Context, etc, shared string, cluster *api.Cluster) (*keepalived, error) {
	machineAddrs, err := localAddrs("")
	if err != nil {
		return nil, err
	}
	ip, own, err := sharedNetwork(shared, machineAddrs)
	if err != nil {
		return nil, errors.New(nodeerr.As(err).Detail)
	}

	k := &keepalived{shared: ip, device: own.device, etc: etc}
	if k.daemon, err = findKeepalived(); err != nil {
		return nil, err
	}
	if k.bash, err = exec.LookPath("/bin/bash"); err != nil {
		return nil, errors.New("keepalived checks the node with /bin/bash: install bash, then run 'sudo todod setup' again")
	}
	if os.Geteuid() != 0 {
		return nil, errors.New("only root can set up a shared address: run this command with sudo")
	}
	if k.todod, err = os.Executable(); err != nil {
		return nil, err
	}
	// These names go into the configuration and the systemd unit, and are not escaped there.
	for _, word := range []string{k.device, k.daemon, k.todod, k.etc} {
		if !plainWord.MatchString(word) {
			return nil, fmt.Errorf("keepalived cannot be configured with %q: use only letters, digits and _ . / + - in that name", word)
		}
	}

	oldConfig, _ := os.ReadFile(filepath.Join(etc, keepalivedConfig))
	// If an earlier setup gave this machine the address, whoever answers there is taken for a member.
	sharesAlready := strings.Contains(string(oldConfig), " "+ip.String()+"/32")
	used, holder := probeAddress(ctx, ip, cluster) // holder.Group is the cluster ID of a node that answers there
	switch {
	case isOtherCopy(holder, ip, machineAddrs, cluster):
		return nil, fmt.Errorf("node %s already shares %s, and this node is a copy from its cluster, as from a cloned card: run 'todod token' there and 'todod join' here",
			cli.Safe(holder.Node), ip)
	case used && holder.ClusterID != cluster.Group && !sharesAlready:
		return nil, fmt.Errorf("another device already uses %s: choose a free address that your router does not hand out", ip)
	}
	return k, nil
}

// checkFloating refuses a new address of the local network that no machine has, which is usually a typing error.
func checkFloating(ctx context.Context, in api.Setup, cluster *api.Cluster) error {
	all, _ := localAddrs("") // the node reports a failure
	host := plainHost(in.Host)
	if a := cluster.Address; !isFloating(all, host) || host == in.Shared || a != nil && (host == a.Shared || host == hostOf(a.URL)) {
		return nil
	}
	ip := netip.MustParseAddr(host)
	if used, _ := probeAddress(ctx, ip, cluster); used || slices.ContainsFunc(all, func(a localAddr) bool { return a.ip == ip }) {
		return nil
	}
	return fmt.Errorf("no machine has the address %s: correct it, or let the machines share it with --shared-address %[1]s", host)
}

// isOtherCopy reports whether the node at ip has this cluster's ID, but is neither this node nor one of its members. before are the
// addresses of this machine before that node was asked.
func isOtherCopy(who peer.Identity, ip netip.Addr, before []localAddr, cluster *api.Cluster) bool {
	if who.ClusterID == "" || who.ClusterID != cluster.Group {
		return false
	}
	if who.Node != cluster.ID {
		return len(cluster.Members) == 1
	}
	after, _ := localAddrs("") // keepalived may have moved the address meanwhile
	return !slices.ContainsFunc(append(after, before...), func(a localAddr) bool { return a.ip == ip })
}

// probeAddress reports whether any device has an address of the local network, and which node answers there, if any.
func probeAddress(ctx context.Context, ip netip.Addr, cluster *api.Cluster) (used bool, node peer.Identity) {
	port := "443"
	if cluster.Address != nil {
		port = portOf(cluster.Address.URL)
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	node, _, err := joining.Identify(ctx, net.JoinHostPort(ip.String(), port))
	if err == nil || errors.Is(err, syscall.ECONNREFUSED) { // a refusal also comes from a device
		return true, node
	}
	table, _ := os.ReadFile("/proc/net/arp") // a device answers ARP even if its firewall drops the connection
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); len(fields) > 2 && fields[0] == ip.String() {
			return fields[2] != "0x0", node // the third column has the flags, which are 0 if no device has answered
		}
	}
	return false, node
}

// shareAddress installs keepalived for the cluster's shared IP address, and waits until this machine can take the
// address over. If the cluster shares none, it removes this node's keepalived. plan is a result of planKeepalived, or
// nil. nodeAddr is the node's loopback address.
func shareAddress(ctx context.Context, c *api.Client, out io.Writer, plan *keepalived, etc, nodeAddr string) error {
	cluster, err := c.Cluster(ctx)
	if err != nil || cluster.Address == nil {
		return err
	}

	if cluster.Address.Shared == "" {
		config, _ := os.ReadFile(filepath.Join(etc, keepalivedConfig))
		if !strings.Contains(string(config), "check-address "+nodeAddr+" ") {
			return nil // there is none, or it belongs to another node of this machine
		}
		return removeKeepalived(etc)
	}

	if plan == nil {
		if plan, err = planKeepalived(ctx, etc, cluster.Address.Shared, &cluster); err != nil {
			return err
		}
	}
	if plan.node, err = parseLoopback(nodeAddr); err != nil {
		return err
	}
	// Without systemd the operator must start keepalived, so there is nothing to wait for.
	if started, err := plan.install(out); !started || err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, standbyTimeout)
	defer cancel()
	err = operator.PollUntil(ctx, "keepalived ('journalctl -u "+addressUnit+"' has its log)", func() (bool, error) {
		now, err := c.Cluster(ctx)
		return err == nil && now.Address != nil && slices.Contains(now.Address.Standbys, now.ID), nil
	})
	if err != nil {
		return err
	}

	ctx, cancel = context.WithTimeout(ctx, holderTimeout)
	defer cancel()
	// Give the machines time to agree on one holder. A timeout is no error, because the caller prints a problem that
	// stays.
	_ = operator.PollUntil(ctx, "", func() (bool, error) {
		now, err := c.Cluster(ctx)
		return err == nil && now.Address != nil && sharedProblem(&now) == "", nil
	})
	return nil
}

// parseLoopback accepts only a loopback address with a port. It refuses an IPv6 zone, which may be any text.
func parseLoopback(text string) (netip.AddrPort, error) {
	addr, err := netip.ParseAddrPort(text)
	if err != nil || !addr.Addr().IsLoopback() || addr.Addr().Zone() != "" {
		return addr, fmt.Errorf("keepalived must reach the node on a loopback address, not at %q: start the node with --http %s",
			text, cli.DefaultServer)
	}
	return addr, nil
}
