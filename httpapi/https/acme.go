package https

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3"
	"github.com/mholt/acmez/v3/acme"
	"go.uber.org/zap"

	"todod/fsm"
	"todod/server"
)

const (
	// attemptTimeout bounds an attempt to get a certificate. It is shorter than lockTTL.
	attemptTimeout = 90 * time.Second
	// renewalInterval is how often a node checks for missing or expiring certificates.
	renewalInterval = 5 * time.Second
	// minRetry is the pause after an attempt that failed.
	minRetry = time.Minute
	// maxRetry is the longest pause after an authority refused. Let's Encrypt allows five such attempts an hour.
	maxRetry = time.Hour
)

// orders obtains publicly trusted certificates by ACME (RFC 8555). The CA validates a name with a TLS-ALPN challenge on port 443
// (RFC 8737), which the client ports answer.
type orders struct {
	c       *Certificates
	storage *storage
	names   *certmagic.Config
	ips     *certmagic.Config // Let's Encrypt uses a separate profile for IP addresses
	issuer  string            // the issuer's name in certmagic's storage keys

	retries map[string]*retry // by host

	mu     sync.Mutex
	found  map[string]storedCert
	failed map[string]string // why a host has no new certificate
}

// storedCert is a certificate from the replica.
type storedCert struct {
	chain string // as it is stored
	cert  *tls.Certificate
}

// newOrders connects certmagic to the secrets of the cluster.
func newOrders(c *Certificates, node Node, port int) *orders {
	o := &orders{c: c, storage: newStorage(node), found: map[string]storedCert{}, failed: map[string]string{}, retries: map[string]*retry{}}
	template := certmagic.ACMEIssuer{CA: cmp.Or(c.cfg.ACME, certmagic.LetsEncryptProductionCA), TrustedRoots: c.roots, Agreed: true, DisableHTTPChallenge: true,
		AltTLSALPNPort: port, Logger: zap.NewNop()}
	var cache *certmagic.Cache
	cache = certmagic.NewCache(certmagic.CacheOptions{Logger: zap.NewNop(),
		GetConfigForCert: func(certmagic.Certificate) (*certmagic.Config, error) {
			return certmagic.New(cache, certmagic.Config{}), nil
		}})
	for _, to := range []struct {
		cfg     **certmagic.Config
		profile string
	}{{&o.names, ""}, {&o.ips, "shortlived"}} {
		cfg := certmagic.New(cache, certmagic.Config{Storage: o.storage, Logger: zap.NewNop(), OCSP: certmagic.OCSPConfig{DisableStapling: true}})
		template.Profile = to.profile
		issuer := certmagic.NewACMEIssuer(cfg, template)
		cfg.Issuers = []certmagic.Issuer{nonInteractiveIssuer{issuer}}
		*to.cfg, o.issuer = cfg, issuer.IssuerKey()
	}
	return o
}

// nonInteractiveIssuer is an issuer that never asks for an e-mail address on standard input.
type nonInteractiveIssuer struct{ *certmagic.ACMEIssuer }

// PreCheck implements certmagic.PreChecker.
func (s nonInteractiveIssuer) PreCheck(ctx context.Context, names []string, _ bool) error {
	return s.ACMEIssuer.PreCheck(ctx, names, false)
}

// readRoots reads the root certificates for verifying the ACME server.
func readRoots(file string) (*x509.CertPool, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("the certificate of the ACME server cannot be read: %w", cause(err))
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, errors.New("the file for the ACME server has no certificate in PEM")
	}
	return roots, nil
}

// config returns the configuration for a name or an address.
func (o *orders) config(host string) *certmagic.Config {
	if isIP(host) {
		return o.ips
	}
	return o.names
}

// renew orders each certificate that is missing or due for renewal, unless its host is in backoff.
func (o *orders) renew(ctx context.Context) {
	if len(o.c.shared().names) == 0 { // nobody ran 'todod setup': this node is about to join a cluster
		return
	}
	for _, host := range o.c.publicHosts() {
		w := o.retries[host]
		if w == nil {
			w = &retry{}
			o.retries[host] = w
		}
		if cert := o.find(host); cert != nil && !due(cert.Leaf) || time.Now().Before(w.next) {
			continue
		}
		err := o.order(ctx, host)
		w.after(err)
		o.note(host, err)
	}
}

// note records the result of an order. It logs a success or a new error.
func (o *orders) note(host string, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	why := reason(err)
	switch {
	case why == "":
		o.c.cfg.Logger.Info("got a certificate", "name", host)
	case why != o.failed[host]:
		o.c.cfg.Logger.Warn("got no certificate, trying again", "name", host, "err", why)
	}
	o.failed[host] = why
}

// reason describes why an order failed. It returns "" for a nil error.
func reason(err error) string {
	var refused acme.Problem
	var lost *url.Error
	switch {
	case err == nil:
		return ""
	case errors.As(err, &refused):
		return "the ACME server refused it: " + refused.Detail
	case errors.As(err, &lost):
		return "the ACME server does not answer: " + lost.Err.Error()
	}
	return err.Error()
}

// Status is the state of a host's certificate.
type Status struct {
	Host  string
	Ends  time.Time // zero without a publicly trusted certificate
	Error string    // why the last order failed
	due   bool
}

func (o *orders) status() (all []Status) {
	for _, host := range o.c.publicHosts() {
		s := Status{Host: host, due: true}
		if cert := o.find(host); cert != nil {
			s.Ends, s.due = cert.Leaf.NotAfter, due(cert.Leaf)
		}
		o.mu.Lock()
		s.Error = o.failed[host]
		o.mu.Unlock()
		all = append(all, s)
	}
	return all
}

// due reports whether a certificate has less than a third of its lifetime left.
func due(leaf *x509.Certificate) bool {
	return time.Until(leaf.NotAfter) < leaf.NotAfter.Sub(leaf.NotBefore)/3
}

func (o *orders) order(ctx context.Context, host string) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	cfg := o.config(host)
	if err := cfg.ObtainCertSync(ctx, host); err != nil {
		return err
	}
	return cfg.RenewCertSync(ctx, host, false)
}

// retry is the backoff state of a host.
type retry struct {
	next  time.Time
	pause time.Duration
}

// after schedules the next attempt. Only a refusal increases the backoff, because only refusals count against rate limits.
func (r *retry) after(err error) {
	var refused acme.Problem
	switch {
	case err == nil:
		r.pause = 0
	case errors.As(err, &refused):
		r.pause = min(max(2*r.pause, minRetry), maxRetry)
	default:
		r.pause = minRetry
	}
	r.next = time.Now().Add(r.pause)
}

// find returns the certificate for a host in this node's replica, nil if there is none.
func (o *orders) find(host string) *tls.Certificate {
	r, err := o.storage.node.Read(context.Background(), server.ReadOptions{Level: server.Stale, Principal: fsm.Root})
	if err != nil {
		return nil
	}
	defer r.Close()
	chain, ok1 := r.Secret(acmePrefix+certmagic.StorageKeys.SiteCert(o.issuer, host), 0)
	key, ok2 := r.Secret(acmePrefix+certmagic.StorageKeys.SitePrivateKey(o.issuer, host), 0)
	if !ok1 || !ok2 {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	old := o.found[host]
	if old.chain == chain.Value {
		return old.cert
	}
	pair, err := tls.X509KeyPair([]byte(chain.Value), []byte(key.Value))
	if err != nil { // only one of chain and key has been updated so far
		return old.cert
	}
	o.found[host] = storedCert{strings.Clone(chain.Value), &pair}
	return &pair
}

// answer returns the challenge certificate or a publicly trusted certificate for a connection, or nil if there is none.
func (o *orders) answer(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if slices.Contains(hello.SupportedProtos, acmez.ACMETLS1Protocol) {
		return o.names.GetCertificate(hello)
	}
	hosts := o.c.publicHosts()
	if len(hosts) == 0 {
		return nil, nil
	}
	host := strings.ToLower(hello.ServerName)
	if !slices.Contains(hosts, host) { // browsers send no SNI for an IP address
		host = hosts[0]
	}
	cert := o.find(host)
	if cert == nil || time.Now().After(cert.Leaf.NotAfter) {
		return nil, nil
	}
	return cert, nil
}
