package serve

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"todod/httpapi"
	"todod/httpapi/https"
	"todod/server"
	"todod/server/dial"
	"todod/server/nodeerr"
	"todod/server/raft/peer"
)

// ports holds the listeners for clients: --http, --https and the admin socket.
type ports struct {
	http, https net.Listener // https is nil without --https
	socket      net.Listener // nil without an admin socket
	all         []net.Listener
	node        atomic.Pointer[server.Node] // nil until the node is open

	certificates *https.Certificates
}

// openPorts listens on --http and --https. Both accept HTTP and HTTPS. Package httpapi decides which a client may use.
func openPorts(f *serveFlags, log *slog.Logger) (*ports, error) {
	certificates, err := https.New(https.Config{
		CertFile:   f.cert,
		KeyFile:    f.key,
		ACME:       f.acmeURL,
		ACMERoots:  f.acmeCA,
		DNSCommand: f.dnsCommand,
		Logger:     log,
		Clock:      wallClock{},
	})
	if err != nil {
		return nil, err
	}

	p := &ports{certificates: certificates}
	for _, port := range []struct {
		flag, addr string
		to         *net.Listener
	}{{"--http", f.http, &p.http}, {"--https", f.https, &p.https}} {
		if port.addr == "" {
			continue
		}

		l, err := listen(port.flag, port.addr)
		if err != nil {
			p.close()
			return nil, err
		}

		dial.WarnLoopback(log, port.flag, port.addr, l.Addr())
		*port.to = https.Listen(l, certificates.TLS(), p.joinProtocol())
		p.all = append(p.all, *port.to)
	}
	return p, nil
}

// joinProtocol returns the protocol that hands connections from joining peers to the node.
func (p *ports) joinProtocol() https.Protocol {
	return https.Protocol{Name: peer.Protocol, TLS: func() *tls.Config {
		if node := p.node.Load(); node != nil {
			return node.PeerTLS()
		}
		return nil // the handshake fails, and the other node asks again
	}, Take: func(conn *tls.Conn) { p.node.Load().AcceptPeer(conn) }}
}

func (p *ports) close() {
	for _, l := range p.all {
		_ = l.Close() // the server may have closed it
	}
}

// CloseSocket stops accepting connections on the admin socket. Open ones stay.
func (p *ports) CloseSocket() {
	if p.socket != nil {
		_ = p.socket.Close()
	}
}

// serve serves on all listeners. The channel receives each listener's final error.
func (p *ports) serve(web *http.Server) <-chan error {
	failed := make(chan error, len(p.all))
	for _, l := range p.all {
		go func() {
			if err := web.Serve(l); !errors.Is(err, net.ErrClosed) { // see CloseSocket
				failed <- err
			}
		}()
	}
	return failed
}

// advertised returns the address that is advertised to clients by default.
func (p *ports) advertised(f *serveFlags) string {
	if p.https != nil {
		return dial.HTTPS + strings.TrimSuffix(dial.Advertised(f.https, p.https.Addr()), ":443")
	}
	addr := dial.Advertised(f.http, p.http.Addr())
	if tcp, ok := p.http.Addr().(*net.TCPAddr); f.insecure || ok && tcp.IP.IsLoopback() {
		return addr
	}
	return dial.HTTPS + strings.TrimSuffix(addr, ":443")
}

// Local returns the address at which programs on this machine reach --http.
func (p *ports) Local() string {
	addr := p.http.Addr().(*net.TCPAddr)
	if addr.IP.IsUnspecified() {
		return fmt.Sprintf("127.0.0.1:%d", addr.Port)
	}
	return addr.String()
}

// renewCertificates obtains and renews the certificates for the advertised address until ctx ends.
func (p *ports) renewCertificates(ctx context.Context, addr string) {
	if !strings.HasPrefix(addr, dial.HTTPS) {
		return
	}
	host, _, err := net.SplitHostPort(dial.HostPort(addr))
	port := 0
	if p.https != nil && err == nil {
		port = p.https.Addr().(*net.TCPAddr).Port
	}
	p.certificates.Start(ctx, host, port)
}

// proxyNetworks parses the values of --proxy, which check has validated.
func (f *serveFlags) proxyNetworks() (networks []netip.Prefix) {
	for _, text := range f.proxies {
		if network, err := httpapi.ParseProxy(text); err == nil {
			networks = append(networks, network)
		}
	}
	return networks
}

// listen listens on a TCP address. It rewords common errors so that they name the flag which gave the address.
func listen(flag, addr string) (net.Listener, error) {
	l, err := net.Listen("tcp", addr)
	if err == nil {
		return l, nil
	}
	_, isDNSError := errors.AsType[*net.DNSError](err)
	errno, isErrno := errors.AsType[syscall.Errno](err)
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, errors.New(flag + " " + addr + " is in use by another process: stop it, or give another address")
	case isDNSError:
		return nil, errors.New(flag + " " + addr + " has a host name that cannot be resolved: give another address")
	case isErrno:
		return nil, errors.New(flag + " " + addr + " cannot be listened on: " + errno.Error())
	}
	return nil, err
}

// openSocket listens on the admin socket. If the file system has no sockets, it only warns, unless --socket was given.
func (p *ports) openSocket(f *serveFlags, id string, log *slog.Logger) error {
	path := cmp.Or(f.socket, filepath.Join(f.cfg.Data, id, "admin.sock"))
	l, err := dial.ListenSocket(path)
	switch {
	case err == nil:
		p.socket = l
		p.all = append(p.all, l)
	case errors.Is(err, syscall.EADDRINUSE):
		return errors.New("--socket " + path + " is in use by another process: stop it, or give another file")
	case f.socket != "":
		return fmt.Errorf("--socket %s cannot be listened on: %w", path, nodeerr.Cause(err))
	default:
		log.Warn(
			"there is no admin socket, because the data folder cannot hold one: name another place with --socket",
			"err",
			nodeerr.Cause(err),
		)
	}
	return nil
}

// wallClock is MachineClock as a value.
type wallClock struct{}

func (wallClock) Now() time.Time { return MachineClock() }
