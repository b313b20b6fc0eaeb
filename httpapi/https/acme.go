package https

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3"
	"go.uber.org/zap"

	"todod/fsm"
	"todod/server"
)

// orders obtains publicly trusted certificates by ACME (RFC 8555). The CA validates a name with a TLS-ALPN challenge on port 443
// (RFC 8737), which the client ports answer. One name may be validated by DNS instead: see solver.
type orders struct {
	certs           *Certificates
	storage         *storage
	cache           *certmagic.Cache
	port            int
	issuer          string               // the issuer's name in certmagic's storage keys
	lastAttempt     map[string]time.Time // this node's last attempt for a host or an exposed key
	dnsOrderRunning atomic.Bool          // an attempt for the name that is validated by DNS is running

	mu     sync.Mutex
	parsed map[string]storedCert
}

// storedCert is a certificate from the replica.
type storedCert struct {
	chain string // as it is stored
	cert  *tls.Certificate
}

// newOrders connects certmagic to the secrets of the cluster.
func newOrders(c *Certificates, node Node, port int) *orders {
	o := &orders{certs: c, storage: newStorage(node), port: port, parsed: map[string]storedCert{}, lastAttempt: map[string]time.Time{}}
	o.cache = certmagic.NewCache(certmagic.CacheOptions{Logger: zap.NewNop(),
		GetConfigForCert: func(certmagic.Certificate) (*certmagic.Config, error) { return o.config("", nil), nil }})
	o.issuer = o.config("", nil).Issuers[0].IssuerKey()
	return o
}

// readRoots reads the root certificates for verifying the ACME server.
func readRoots(file string) (*x509.CertPool, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("the certificate of the ACME server cannot be read: %w", withoutPath(err))
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, errors.New("the file for the ACME server has no certificate in PEM")
	}
	return roots, nil
}

// config returns a new certmagic configuration, which orders the certificate for a host name or an IP address.
// dns answers the DNS-01 challenge, and is nil for a validation on port 443.
func (o *orders) config(host string, dns *solver) *certmagic.Config {
	template := certmagic.ACMEIssuer{
		CA:                   o.certs.client.Directory,
		TrustedRoots:         o.certs.roots,
		Agreed:               true,
		DisableHTTPChallenge: true,
		AltTLSALPNPort:       o.port,
		Logger:               zap.NewNop(),
	}
	if isIP(host) {
		template.Profile = "shortlived" // the only one in which Let's Encrypt signs IP addresses
	}
	if dns != nil {
		template.DNS01Solver = dns
	}
	cfg := certmagic.New(o.cache, certmagic.Config{
		Storage: o.storage.withLongerLocks(dns.extraTime()),
		Logger:  zap.NewNop(),
		OCSP:    certmagic.OCSPConfig{DisableStapling: true},
	})
	cfg.Issuers = []certmagic.Issuer{certmagic.NewACMEIssuer(cfg, template)}
	return cfg
}

// Status is the state of a host's certificate.
type Status struct {
	Host  string
	Ends  time.Time // zero without a publicly trusted certificate
	Error string    // why the last order failed

	due       bool // it is missing, or has less than a third of its lifetime left
	unrenewed bool // it needs an order, and the last one failed; that can happen before it is due
}

// status returns the state of the ACME certificate of each public host. A certificate is due if it is missing or has less
// than a third of its lifetime left.
func (o *orders) status() (all []Status) {
	for _, host := range o.certs.publicHosts() {
		plan, leaf := o.state(host) // the host's schedule, and its certificate or nil
		s := Status{Host: host, due: true}
		if leaf != nil {
			s.Ends, s.due = leaf.NotAfter, isDue(leaf)
		}
		if plan.needsOrder(leaf) { // the last order's error matters only while an order is needed
			s.Error = plan.Error
			s.unrenewed = plan.Error != ""
		}
		all = append(all, s)
	}
	return all
}

// find returns the certificate for a host in this node's replica, or nil if there is none. It caches the parsed
// certificate, and falls back on the cache while the stored one cannot be read.
func (o *orders) find(host string) *tls.Certificate {
	replica, err := o.storage.node.Read(context.Background(), server.ReadOptions{Level: server.Stale, Principal: fsm.Root})
	if err != nil { // the node stops or reopens its replica
		o.mu.Lock()
		defer o.mu.Unlock()
		return o.parsed[host].cert
	}
	defer replica.Close()

	// certmagic stores chain and key as two secrets. With the time 0, the replica's own time decides their expiry.
	chain, hasChain := replica.Secret(acmePrefix+certmagic.StorageKeys.SiteCert(o.issuer, host), 0)
	key, hasKey := replica.Secret(acmePrefix+certmagic.StorageKeys.SitePrivateKey(o.issuer, host), 0)
	if !hasChain || !hasKey {
		return nil
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	cached := o.parsed[host]
	if cached.chain == chain.Value {
		return cached.cert
	}

	pair, err := tls.X509KeyPair([]byte(chain.Value), []byte(key.Value))
	if err != nil { // only one of chain and key has been updated so far
		return cached.cert
	}
	o.parsed[host] = storedCert{strings.Clone(chain.Value), &pair}
	return &pair
}

// answer returns the challenge certificate or a publicly trusted certificate for a connection, or nil if there is none.
func (o *orders) answer(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if slices.Contains(hello.SupportedProtos, acmez.ACMETLS1Protocol) {
		return o.config("", nil).GetCertificate(hello)
	}
	cert := o.find(o.certs.requestedHost(o.certs.lastShared(), hello))
	if cert == nil || o.certs.now().After(cert.Leaf.NotAfter) {
		return nil, nil
	}
	return cert, nil
}
