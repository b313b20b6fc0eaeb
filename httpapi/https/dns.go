package https

import (
	"context"
	"crypto/rand"
	"net/netip"
	"time"

	"github.com/mholt/acmez/v3/acme"

	"todod/server"
)

// providerTimeout bounds one change of a DNS record.
const providerTimeout = 30 * time.Second

// DNSTime returns how much longer an order takes at most by DNS-01: a node adds a record, waits, and deletes it.
func DNSTime(wait time.Duration) time.Duration { return wait + 2*providerTimeout }

// solver answers DNS-01 challenges (RFC 8555, section 8.4). It waits for a fixed time and asks no resolver. A resolver at home may
// answer for the name itself, or remember that the record was missing.
type solver struct {
	server.DNS
	token   string
	program string // of --dns-command
}

// solverFor returns the solver for a host, or nil if the host is validated on port 443.
func (c *Certificates) solverFor(host string) (s *solver) {
	readLocal(*c.node.Load(), func(r *server.Reading) {
		if d, token := r.DNS(); d.Name != "" && d.Name == host {
			s = &solver{d, token, c.cfg.DNSCommand}
		}
	})
	return s
}

// extraTime returns what a solver adds to the locks of an order. s may be nil.
func (s *solver) extraTime() time.Duration {
	if s == nil {
		return 0
	}
	return DNSTime(s.DNS.Wait)
}

// orderTime is extraTime without the deletion of the record, which may begin when the order has timed out.
func (s *solver) orderTime() time.Duration { return max(0, s.extraTime()-providerTimeout) }

// runsHere reports whether this node has what the provider needs.
func (s *solver) runsHere() bool { return s.Provider != server.DNSCommand || s.program != "" }

// checkToken fails if the cluster has lost the token.
func (s *solver) checkToken() error {
	if s.HasToken && s.token == "" {
		return providerError(
			"the DNS token was deleted after a theft: revoke it at the provider, then run 'sudo todod setup --dns " + s.Provider + "'")
	}
	return nil
}

// Present implements acmez.Solver.
func (s *solver) Present(ctx context.Context, c acme.Challenge) error {
	return s.changeTXT(ctx, present, c.DNS01KeyAuthorization())
}

// Wait implements acmez.Waiter.
func (s *solver) Wait(ctx context.Context, _ acme.Challenge) error {
	select {
	case <-time.After(s.DNS.Wait):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// CleanUp implements acmez.Solver. It also works after the order has timed out.
func (s *solver) CleanUp(ctx context.Context, c acme.Challenge) error {
	return s.changeTXT(context.WithoutCancel(ctx), cleanup, c.DNS01KeyAuthorization())
}

// PointName sets the A record of a name at its provider, and returns the setting with the name's zone. An empty token stands for the
// stored one. A program cannot set that record, so it adds and deletes a TXT record as a test. The cluster is not changed. An error
// is a sentence for the operator, without the token.
func (c *Certificates) PointName(ctx context.Context, setting server.DNS, token string, ip netip.Addr) (server.DNS, error) {
	provider := &solver{setting, token, c.cfg.DNSCommand}
	stored := c.solverFor(setting.Name)
	wantsStoredToken := token == "" && setting.HasToken
	if wantsStoredToken && stored != nil && stored.Provider == setting.Provider {
		provider.token = stored.token
	}
	if err := provider.checkToken(); err != nil {
		return setting, err
	}
	if setting.Provider != server.DNSCommand { // Cloudflare or DuckDNS
		err := provider.setAddress(ctx, ip)
		return provider.DNS, err
	}
	// The provider is the operator's program (--dns-command), which handles only TXT records. Test it with a random one.
	if !provider.runsHere() {
		return setting, providerError("this node has no program for DNS records: set TODOD_DNS_COMMAND in /etc/todod.env, and restart todod")
	}
	value := rand.Text()
	if err := provider.changeTXT(ctx, present, value); err != nil {
		return setting, err
	}
	return setting, provider.changeTXT(context.WithoutCancel(ctx), cleanup, value)
}
