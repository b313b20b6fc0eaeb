package https

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3"
	"github.com/mholt/acmez/v3/acme"
)

// Config selects the source of a node's certificates.
type Config struct {
	CertFile, KeyFile string // in PEM; both or none
	ACME              string // URL of an ACME directory; Let's Encrypt by default
	ACMERoots         string // file with root certificates for the ACME server; the system roots by default
	DNSCommand        string // program that adds and deletes the TXT records of challenges; none by default
	Logger            *slog.Logger

	Clock interface{ Now() time.Time } // the machine's clock; nil for time.Now
}

// Certificates chooses the certificate for each connection.
type Certificates struct {
	cfg Config

	mu              sync.Mutex
	fromFile        *tls.Certificate
	loadedModTimes  [2]time.Time // modification times of the files at the last load
	checkedAt       time.Time
	selfSignedCert  *tls.Certificate // until the cluster has an authority
	permittedCert   *tls.Certificate // from the authority, for the names inside its constraints
	unpermittedCert *tls.Certificate // from the authority, for the other names

	roots    *x509.CertPool
	client   *acme.Client           // for the requests that certmagic does not make
	host     atomic.Pointer[string] // the advertised host of this node
	orders   atomic.Pointer[orders] // nil if this node gets no certificates by ACME
	node     atomic.Pointer[Node]
	parsedCA atomic.Pointer[authority]
	last     atomic.Pointer[shared] // see lastShared
}

// reloadInterval is the minimum time between checks for changed files.
const reloadInterval = time.Second

// New returns the certificates of a node. It fails if a configured file is unreadable or the key does not match.
func New(cfg Config) (*Certificates, error) {
	c := &Certificates{cfg: cfg}
	if cfg.ACMERoots != "" {
		var err error
		if c.roots, err = readRoots(cfg.ACMERoots); err != nil {
			return nil, err
		}
	}
	c.client = &acme.Client{Directory: cmp.Or(cfg.ACME, certmagic.LetsEncryptProductionCA), UserAgent: "todod",
		HTTPClient: &http.Client{Transport: &http.Transport{
			Proxy:             http.ProxyFromEnvironment,
			DisableKeepAlives: true,
			TLSClientConfig:   &tls.Config{RootCAs: c.roots},
		}}}
	if cfg.CertFile == "" {
		return c, nil
	}
	return c, c.load()
}

// TLS returns the configuration for a listener.
func (c *Certificates) TLS() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1", acmez.ACMETLS1Protocol}, GetCertificate: c.get}
}

// Run obtains and renews the certificates for host until ctx ends. port is the HTTPS port, or 0 if a proxy terminates TLS.
func (c *Certificates) Run(ctx context.Context, host string, port int) {
	c.setHost(host, port)
	c.maintain(ctx)
}

// Start is Run in a goroutine. When it returns, connections get the certificates that the replica holds for host.
func (c *Certificates) Start(ctx context.Context, host string, port int) {
	c.setHost(host, port)
	go c.maintain(ctx)
}

func (c *Certificates) setHost(host string, port int) {
	c.host.Store(&host)
	if port != 0 && c.cfg.CertFile == "" {
		c.orders.Store(newOrders(c, *c.node.Load(), port))
	}
}

// maintain runs until ctx ends. It makes sure that the cluster has a CA. On a node that uses ACME, it also revokes
// the keys from stolen disks and renews the public certificates.
func (c *Certificates) maintain(ctx context.Context) {
	for {
		pause := renewalInterval
		if c.Prepare(ctx) != nil { // there may be no leader yet
			pause = time.Second
		} else if o := c.orders.Load(); o != nil {
			o.revokeExposed(ctx)
			o.renew(ctx)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// Status returns the state of this node's externally issued certificates.
func (c *Certificates) Status() []Status {
	if c.cfg.CertFile != "" {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.reload()
		leaf := c.fromFile.Leaf
		return []Status{{Host: cmp.Or(strings.Join(leaf.DNSNames, " "), leaf.Subject.CommonName), Ends: leaf.NotAfter, due: isDue(leaf)}}
	}
	if o := c.orders.Load(); o != nil {
		return o.status()
	}
	return nil
}

// Due counts the externally issued certificates that are missing or have less than a third of their lifetime left.
func (c *Certificates) Due() (n int) {
	for _, s := range c.Status() {
		if s.due {
			n++
		}
	}
	return n
}

// TrustedAt reports whether this node has a publicly trusted certificate for a host. It assumes that a certificate file
// is trusted.
func (c *Certificates) TrustedAt(host string) bool {
	if o := c.orders.Load(); o != nil {
		cert := o.find(host)
		return cert != nil && c.now().Before(cert.Leaf.NotAfter)
	}
	return c.cfg.CertFile != ""
}

// Use gives access to the secrets of the cluster. Until then, only the certificate files are available.
func (c *Certificates) Use(node Node) { c.node.Store(&node) }

// get chooses the certificate for a handshake: one from ACME, or else the configured file, or else one from the
// cluster's CA.
func (c *Certificates) get(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if o := c.orders.Load(); o != nil {
		if cert, err := o.answer(hello); cert != nil || err != nil {
			return cert, err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cfg.CertFile != "" {
		c.reload()
		return c.fromFile, nil
	}
	return c.fromClusterCA(hello)
}

// reload rereads the files if either has changed. If certificate and key do not match, it keeps the old pair, because one file is
// probably still being written.
func (c *Certificates) reload() {
	if time.Since(c.checkedAt) < reloadInterval {
		return
	}
	c.checkedAt = time.Now()
	if times, err := c.modTimes(); err != nil || times == c.loadedModTimes {
		return
	}
	if err := c.load(); err != nil {
		c.cfg.Logger.Warn("the new certificate is not used", "err", err)
		return
	}
	c.cfg.Logger.Info("loaded a new certificate", "ends", c.fromFile.Leaf.NotAfter)
}

func (c *Certificates) load() error {
	times, err := c.modTimes()
	if err != nil {
		return fmt.Errorf("the certificate cannot be read: %w", withUser(err))
	}
	pair, err := tls.LoadX509KeyPair(c.cfg.CertFile, c.cfg.KeyFile)
	if err != nil {
		return fmt.Errorf("the certificate cannot be used: %w", withUser(err))
	}
	c.fromFile, c.loadedModTimes = &pair, times
	return nil
}

func (c *Certificates) modTimes() (at [2]time.Time, err error) {
	for i, name := range []string{c.cfg.CertFile, c.cfg.KeyFile} {
		info, err := os.Stat(name)
		if err != nil {
			return at, err
		}
		at[i] = info.ModTime()
	}
	return at, nil
}

// withUser keeps the path in an error about permissions, and adds the user of this process. Any other error gives only its cause.
func withUser(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: copy it to a place where user %d may read it", err, os.Geteuid())
	}
	return withoutPath(err)
}

// withoutPath returns the error without the path of a file.
func withoutPath(err error) error {
	if file, ok := errors.AsType[*fs.PathError](err); ok {
		return file.Err
	}
	return err
}

// selfSigned returns a self-signed certificate, which provides encryption but no authentication.
func (c *Certificates) selfSigned() (*tls.Certificate, error) {
	now := c.now()
	if c.selfSignedCert != nil && isFresh(c.selfSignedCert.Leaf, now) {
		return c.selfSignedCert, nil
	}
	leaf, key, der, err := sign(leafTemplate(now), nil)
	if err == nil {
		c.selfSignedCert = &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
	}
	return c.selfSignedCert, err
}
