package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"todod/httpapi/api"
	"todod/httpapi/https"
	"todod/server"
	"todod/server/datadir"
	"todod/server/dial"
	"todod/server/joining"
	"todod/server/nodeerr"
)

// setupFile stores the flags that 'todod setup' and 'todod join' chose for a node. Explicit flags override them.
const setupFile = "setup.json"

// readSetupFile applies setupFile to the flags of todod serve that the user did not set.
func (f *serveFlags) readSetupFile(cmd *cobra.Command) error {
	f.given = func(name string) bool { return cmd.Flags().Changed(name) && f.chosen[name] == "" }
	dir := datadir.Find(f.cfg.Data, f.cfg.ID)
	if dir == "" {
		return nil
	}
	text, err := os.ReadFile(filepath.Join(dir, setupFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(text, &f.chosen)
	}
	if err != nil {
		return fmt.Errorf("%s in the data folder cannot be read: delete it and run 'todod setup' again: %w", setupFile, nodeerr.Cause(err))
	}
	for name, value := range f.chosen {
		if cmd.Flags().Changed(name) {
			delete(f.chosen, name)
		} else if err := cmd.Flags().Set(name, value); err != nil {
			return fmt.Errorf("%s in the data folder has a wrong value for --%s: delete the file and run 'todod setup' again", setupFile, name)
		}
	}
	return nil
}

// addressChooser changes the addresses of a running node for 'todod setup' and 'todod join'.
type addressChooser struct {
	f            *serveFlags
	cfg          server.Config
	node         *server.Node
	certificates *https.Certificates
	log          *slog.Logger
	again        chan struct{} // signals that the node must restart
}

// choose picks and stores the addresses at which other machines reach this node.
func (c *addressChooser) choose(ctx context.Context, in api.Setup) (now api.Addresses, err error) {
	now = api.Addresses{HTTP: c.cfg.AdvertiseHTTP, Raft: c.node.Address()}
	host, port, _ := net.SplitHostPort(c.f.cfg.Raft)
	var ip string
	if in.Token != "" {
		if ip, err = c.node.SeenFrom(ctx, in.Token); err != nil || dial.IsLoopback(ip) || !dial.IsLoopback(host) {
			return now, err // the cluster is on this machine, or the node is already reachable
		}
	} else if ip, now.Closed, err = c.ownIP(ctx, in.Host, port); err != nil {
		return now, err
	}
	chosen, err := c.flags(in, ip)
	if err != nil {
		return now, err
	}
	if in.Token == "" {
		if err := c.certificates.AddName(ctx, cmp.Or(in.Host, ip)); err != nil {
			return now, err
		}
	}
	if now.HTTP == chosen["advertise-http"] && now.Raft == chosen["advertise-raft"] {
		return now, nil
	}
	text, err := json.MarshalIndent(chosen, "", "\t")
	if err == nil {
		err = datadir.WriteFile(filepath.Join(c.cfg.Data, c.node.ID()), setupFile, append(text, '\n'))
	}
	if err != nil {
		return now, fmt.Errorf("store the addresses: %w", err)
	}
	c.log.Info("chose addresses", "http", chosen["advertise-http"], "raft", chosen["advertise-raft"])
	c.again <- struct{}{}
	return api.Addresses{HTTP: chosen["advertise-http"], Raft: chosen["advertise-raft"], Restarts: true, Closed: now.Closed}, nil
}

// pin returns the CA fingerprint for links to this node, or "" behind a proxy or with a trusted certificate.
func (c *addressChooser) pin() string {
	if len(c.f.proxies) > 0 || c.certificates.Trusted() {
		return ""
	}
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	if err := c.certificates.Prepare(ctx); err != nil { // the CA is missing right after 'todod remove --stolen'
		c.log.Warn("the link omits the cluster's certificate authority, which does not exist yet", "err", err)
	}
	_, fingerprint := c.certificates.Authority()
	return fingerprint
}

// flags returns the serve flags that make this node reachable at ip.
func (c *addressChooser) flags(in api.Setup, ip string) (map[string]string, error) {
	chosen := map[string]string{}
	listen, port, _ := net.SplitHostPort(c.f.cfg.Raft) // already validated
	if dial.IsLoopback(listen) || c.f.chosen["raft"] != "" {
		if c.f.given("raft") {
			return nil, nodeerr.Refuse(nodeerr.Conflict, "other machines cannot reach this node, because it is started with --raft %s: remove that flag, or set it to :%s", c.f.cfg.Raft, port)
		}
		chosen["raft"] = ":" + port
	}
	if _, bound, err := net.SplitHostPort(c.node.Address()); err == nil {
		port = bound
	}
	if chosen["advertise-raft"] = net.JoinHostPort(ip, port); c.f.given("advertise-raft") {
		chosen["advertise-raft"] = c.f.cfg.AdvertiseRaft
	}
	host := cmp.Or(in.Host, ip)
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	if len(in.Proxies) > 0 { // the proxies serve HTTPS on the default port
		chosen["proxy"], chosen["allow-host"], chosen["advertise-http"] = strings.Join(in.Proxies, ","), strings.Trim(host, "[]"), dial.HTTPS+host
		return chosen, nil
	}
	if in.Port == 0 {
		in.Port = 443
	}
	chosen["https"], chosen["advertise-http"] = ":"+strconv.Itoa(in.Port), dial.URL(fmt.Sprintf("%s%s:%d", dial.HTTPS, host, in.Port))
	if chosen["https"] == c.f.https { // the node already listens there
		return chosen, nil
	}
	return chosen, portFree(in.Port)
}

// portFree returns an error if this node cannot listen on port.
func portFree(port int) error {
	l, err := net.Listen("tcp", fmt.Sprintf(":%d", port))
	switch {
	case err == nil:
		return l.Close()
	case errors.Is(err, syscall.EADDRINUSE):
		return nodeerr.Refuse(nodeerr.Conflict, "another program uses port %d: if that is a proxy such as Caddy or nginx, add --proxy 127.0.0.1, otherwise choose another port with --port 8443", port)
	case errors.Is(err, syscall.EACCES):
		return nodeerr.Refuse(nodeerr.Conflict, "the node may not use port %d: start it as a service, or choose another port with --port 8443", port)
	}
	return nodeerr.Refuse(nodeerr.Conflict, "port %d cannot be used: %v", port, nodeerr.Cause(err))
}

func isIP(host string) bool { _, err := netip.ParseAddr(host); return err == nil }

// ownIP returns the IP address at which peers reach this machine. It uses host if that is an IP address or resolves to this
// machine, and bestAddr otherwise. closed is a public address of host whose peer port is unreachable.
func (c *addressChooser) ownIP(ctx context.Context, host, port string) (ip, closed string, err error) {
	if isIP(host) {
		return host, "", nil
	}
	if host != "" && !strings.Contains(host, ".") {
		return "", "", nodeerr.Refuse(nodeerr.Invalid, "%s has no domain, so other machines may not find it: try %s.local, or leave out the name", host, host)
	}
	all, err := localAddrs()
	if err != nil {
		return "", "", err
	}
	best, ok := bestAddr(all)
	if !ok {
		return "", "", nodeerr.Refuse(nodeerr.Conflict, "this machine has no address that others can reach: connect it to a network, or give an address")
	}
	found, _ := net.LookupHost(host) // the DNS record may not exist yet
	for _, ip := range found {
		if slices.ContainsFunc(all, func(a localAddr) bool { return a.ip.String() == ip && !a.ip.IsLoopback() }) {
			return ip, "", nil
		}
	}
	for _, ip := range found {
		if https.IsPublic(ip) && !https.IsPublic(best.String()) {
			if c.reachesThisNode(ctx, best.String(), ip, port) {
				return ip, "", nil
			}
			closed = ip
		}
	}
	return best.String(), closed, nil
}

// reachesThisNode reports whether ip:port reaches this node even though no local interface has that address. Many cloud machines get
// their public address through NAT.
func (c *addressChooser) reachesThisNode(ctx context.Context, own, ip, port string) bool {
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
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	who, _, err := joining.Identify(ctx, net.JoinHostPort(ip, port))
	return err == nil && who.Folder == c.node.Cluster().Folder
}

// reexec re-executes this program with the same flags.
func reexec() error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("start again: %w", err)
	}
	return fmt.Errorf("start again: %w", syscall.Exec(program, os.Args, os.Environ()))
}
