package httpapi

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"strings"

	"todod/fsm"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/server"
)

// ParseProxy returns the addresses that a value of --proxy stands for: one address, or a network such as 10.0.0.0/8.
func ParseProxy(text string) (netip.Prefix, error) {
	if ip, err := netip.ParseAddr(text); err == nil {
		ip = ip.Unmap().WithZone("")
		return netip.PrefixFrom(ip, ip.BitLen()), nil
	}
	network, err := netip.ParsePrefix(text)
	if err != nil {
		return network, errors.New("must be an IP address or a network such as 10.0.0.0/8")
	}
	return network, nil
}

// arrival is how a request reached this node.
type arrival struct {
	loopback     bool // at an address that only this machine reaches
	secure       bool // by HTTPS
	trustedProxy bool // from a proxy that the operator named
	forwarded    bool // it has a forwarding header
}

func (g *guard) arrival(r *http.Request) arrival {
	a := arrival{loopback: isLoopback(r), secure: r.TLS != nil, forwarded: isProxied(r.Header)}
	remoteHTTP := !a.loopback && !a.secure
	if a.forwarded || remoteHTTP { // a proxy matters for no other request
		a.trustedProxy = g.isProxy(remoteIP(r))
	}
	return a
}

// refuse returns an error unless this table allows the request:
//
//	loopback                                 HTTP and HTTPS
//	another address                          HTTPS. Without accounts, only probes are answered
//	another address, from a named proxy      HTTP too
//	another address, --insecure, no accounts HTTP too, and everything is answered
func (a arrival) refuse(r *http.Request, hasAccounts, insecure bool) error {
	insecure = insecure && !hasAccounts // --insecure has no effect once there are accounts
	switch {
	// This case is first, because the advice to use HTTPS would name the proxy's own address.
	case a.isUnknownProxy(r, hasAccounts, insecure):
		return problem.New(api.CodeForbidden, "a proxy that this node does not know sent the request: "+
			"run 'todod setup --proxy %s NAME', or start the node with --proxy %[1]s. %s", remoteIP(r), fixedAddressAdvice)
	case a.needsHTTPS(insecure):
		return problem.New(api.CodeInvalid, "this address speaks HTTPS: use https://%s", r.Host)
	case isProbe(r): // a health check: /livez or /readyz
		return nil
	case !a.loopback && !hasAccounts && !insecure:
		return problem.New(api.CodeForbidden, "this node has no accounts yet: run 'todod user add NAME' in its container, "+
			"or run 'todod setup' or 'todod join' on its machine")
	}
	return nil
}

const fixedAddressAdvice = "A proxy in a container needs a fixed address first: see 'In containers' in install.md of the manual"

// needsHTTPS reports whether the request used HTTP where only HTTPS is allowed.
func (a arrival) needsHTTPS(insecure bool) bool {
	return !a.loopback && !a.secure && !a.trustedProxy && !insecure
}

// isUnknownProxy reports whether a request is refused because the operator has not named its proxy. The clients of such a proxy
// would share one address, so one client that guesses passwords would lock them all out.
func (a arrival) isUnknownProxy(r *http.Request, hasAccounts, insecure bool) bool {
	if !a.forwarded || a.trustedProxy || isProbe(r) {
		return false
	}
	return hasAccounts || a.needsHTTPS(insecure)
}

// unknownProxyLogger returns a function that logs the refusal of a proxy, at a bounded rate.
func unknownProxyLogger(cfg *Config) func(netip.Addr) {
	var limit logLimit
	return func(proxy netip.Addr) {
		if limit.allows(cfg.Now()) {
			cfg.Logger.Warn("refused a request from an unknown proxy: if it is yours, name it with --proxy. "+fixedAddressAdvice,
				"proxy", proxy)
		}
	}
}

// remoteIP returns the address at the other end of the connection.
func remoteIP(r *http.Request) netip.Addr {
	addr, _ := netip.ParseAddrPort(r.RemoteAddr) // a Unix socket has none
	return addr.Addr().Unmap().WithZone("")
}

func (g *guard) isProxy(ip netip.Addr) bool {
	for _, network := range g.proxies {
		if network.Contains(ip) {
			return true
		}
	}
	return g.isClusterProxy != nil && g.isClusterProxy(ip)
}

// clientIP returns the address of the client. Behind named proxies it is the last address in X-Forwarded-For that is not such a
// proxy. Earlier addresses may be forged.
func (g *guard) clientIP(r *http.Request) netip.Addr {
	client := remoteIP(r)
	hops := strings.Split(strings.Join(r.Header["X-Forwarded-For"], ","), ",")
	for i := len(hops) - 1; i >= 0 && g.isProxy(client); i-- {
		hop := strings.TrimSpace(hops[i])
		if host, _, err := net.SplitHostPort(hop); err == nil { // some proxies add the port
			hop = host
		}
		ip, err := netip.ParseAddr(strings.Trim(hop, "[]"))
		if err != nil {
			break
		}
		client = ip.Unmap().WithZone("")
	}
	return client
}

// hasAccounts reports whether this node's replica has accounts. It fails at a node without the data.
func (s *Server) hasAccounts() (bool, error) {
	r, err := s.node.Read(context.Background(), server.ReadOptions{Level: server.Stale, Principal: fsm.Root})
	if err != nil {
		return false, err
	}
	defer r.Close()
	return r.HasAccounts(), nil
}
