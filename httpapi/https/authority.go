package https

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"todod/fsm"
	"todod/server"
)

// Node stores the secrets of the cluster. *server.Node implements it.
type Node interface {
	Read(ctx context.Context, opt server.ReadOptions) (*server.Reading, error)
	SetSecret(ctx context.Context, s fsm.SetSecret) (done bool, err error)
	Now() time.Time // of the cluster
}

// caKey names the secret that holds the cluster's CA certificate and key in PEM.
const caKey = "ca"

// privateDomains and privateNetworks are the name constraints of a new CA. An existing CA keeps its own, because every
// device would have to install a new one.
var (
	privateDomains  = []string{"lan", "local", "home", "home.arpa", "internal", "fritz.box", "localhost", "ts.net"}
	privateNetworks = []string{
		"10.0.0.0/8",
		"172.16.0.0/12",
		"192.168.0.0/16",
		"169.254.0.0/16",
		"100.64.0.0/10",
		"127.0.0.0/8",
		"fc00::/7",
		"fe80::/10",
		"::1/128",
	}
)

// IsPublic reports whether a host name or IP address can get a publicly trusted certificate. Names without a domain cannot.
func IsPublic(host string) bool {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.IsGlobalUnicast() &&
			!slices.ContainsFunc(privateNetworks, func(n string) bool { return netip.MustParsePrefix(n).Contains(ip.Unmap()) })
	}
	return strings.Contains(host, ".") && !inDomains(host, privateDomains)
}

// authority is the cluster's own certificate authority. It signs for private names and addresses.
type authority struct {
	pem  string // as stored
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	// chain has the certificates that follow a leaf: cert, then the one that it replaced. See redate.
	chain [][]byte
}

// newAuthority generates a CA and returns its certificate and key in PEM.
func newAuthority() (string, error) {
	var networks []*net.IPNet
	for _, n := range privateNetworks {
		_, network, err := net.ParseCIDR(n)
		if err != nil {
			return "", err
		}
		networks = append(networks, network)
	}

	_, key, der, err := sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: "todod " + rand.Text()[:6]}, // distinguishes the CAs of different clusters
		IsCA:    true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
		PermittedDNSDomainsCritical: true, PermittedDNSDomains: privateDomains, PermittedIPRanges: networks,
		NotBefore: caBegins, NotAfter: caEnds,
	}, nil)
	if err != nil {
		return "", err
	}

	secret, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return "", err
	}
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	keyPEM := pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: secret})
	return string(append(certPEM, keyPEM...)), nil
}

// parseAuthority parses a stored CA: its ECDSA key and one or more certificates, all in one PEM text.
func parseAuthority(text string) (*authority, error) {
	pair, err := tls.X509KeyPair([]byte(text), []byte(text))
	if err != nil {
		return nil, err
	}
	key, ok := pair.PrivateKey.(*ecdsa.PrivateKey)
	if !ok {
		return nil, errors.New("the key of the cluster's authority has another type")
	}
	chain := pair.Certificate
	slices.Reverse(chain) // the newest is stored last
	cert, err := x509.ParseCertificate(chain[0])
	if err != nil {
		return nil, err
	}
	return &authority{text, cert, key, chain}, nil
}

// issue returns a certificate for names and addresses.
func (a *authority) issue(names []string, ips []net.IP, now time.Time) (*tls.Certificate, error) {
	template := leafTemplate(now)
	template.DNSNames, template.IPAddresses = names, ips
	leaf, key, der, err := sign(template, a)
	return &tls.Certificate{Certificate: append([][]byte{der}, a.chain...), PrivateKey: key, Leaf: leaf}, err
}

// sign creates a certificate with a new key. If by is nil, the certificate is self-signed.
func sign(template *x509.Certificate, by *authority) (cert *x509.Certificate, key *ecdsa.PrivateKey, der []byte, err error) {
	if key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		return nil, nil, nil, err
	}
	parent, signer := template, key
	if by != nil {
		parent, signer = by.cert, by.key
	}
	if der, err = x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer); err != nil {
		return nil, nil, nil, err
	}
	cert, err = x509.ParseCertificate(der)
	return cert, key, der, err
}

// Authority returns the certificate of the cluster's authority in PEM, and its SHA-256 in hex. Both are "" if there is none.
func (c *Certificates) Authority() (certificate, fingerprint string) {
	s := c.readShared()
	if s.authority == nil {
		return "", ""
	}
	sum := sha256.Sum256(s.cert.Raw)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.cert.Raw})), hex.EncodeToString(sum[:])
}

// shared is the replicated TLS state: the CA, which may be nil, and the host names of the cluster.
type shared struct {
	*authority
	names   []string
	address server.ClusterAddress
	read    bool // the replica was open
}

// lastShared is readShared for a handshake. While the node stops or reopens its replica, it returns the last state read.
func (c *Certificates) lastShared() shared {
	s := c.readShared()
	if s.read {
		c.last.Store(&s)
	} else if last := c.last.Load(); last != nil {
		return *last
	}
	return s
}

// readShared reads the cluster's address, host names and CA from the local replica. Parts that are missing or
// unreadable stay zero. Running 'todod setup' on any node changes this state.
func (c *Certificates) readShared() (state shared) {
	node := c.node.Load()
	if node == nil { // the node has not started yet
		return state
	}

	replica, err := (*node).Read(context.Background(), server.ReadOptions{Level: server.Stale, Principal: fsm.Root})
	if err != nil {
		return state
	}
	defer replica.Close()

	state.address = replica.ClusterAddress()
	state.read = true // tells an empty state from a replica that could not be read
	if names, ok := replica.Secret(fsm.SecretNames, 0); ok {
		state.names = strings.Split(strings.Clone(names.Value), ",")
	}

	stored, ok := replica.Secret(caKey, 0)
	if !ok {
		return state
	}

	state.authority = c.parsedCA.Load()
	if state.authority != nil && state.pem == stored.Value { // unchanged since it was parsed
		return state
	}
	state.authority, err = parseAuthority(strings.Clone(stored.Value))
	if err != nil {
		c.cfg.Logger.Error("the cluster's certificate authority cannot be used", "err", err)
		return state
	}
	c.parsedCA.Store(state.authority)
	return state
}

// Prepare creates the cluster's CA if there is none, and repairs the dates that a wrong clock gave it.
// On success, the local replica has the CA.
func (c *Certificates) Prepare(ctx context.Context) error {
	for c.readShared().authority == nil {
		node := *c.node.Load()
		replica, err := node.Read(ctx, server.ReadOptions{Level: server.Linearizable, Principal: fsm.Root})
		if err != nil {
			return err
		}
		_, exists := replica.Secret(caKey, 0)
		replica.Close()
		if exists { // another node has created it
			return nil
		}
		caPEM, err := newAuthority()
		if err != nil {
			return err
		}
		// Compare stores the CA only if there is still none, because another node may have been faster.
		create := fsm.SetSecret{Key: caKey, Value: caPEM, Compare: true}
		if _, err = node.SetSecret(ctx, create); err != nil {
			return err
		}
	}
	return c.repairDates(ctx)
}

// permits reports whether a host name or IP address lies within the name constraints of this CA.
func (a *authority) permits(host string) bool {
	if isIP(host) {
		return !IsPublic(host)
	}
	return inDomains(host, a.cert.PermittedDNSDomains)
}

func inDomains(host string, domains []string) bool {
	return slices.ContainsFunc(domains, func(d string) bool { return host == d || strings.HasSuffix(host, "."+d) })
}

// Covers reports whether browsers can get a certificate for host that they accept. They cannot if it is private, but lies outside
// the name constraints of the cluster's CA.
func (c *Certificates) Covers(host string) bool {
	s := c.readShared()
	return c.cfg.CertFile != "" || IsPublic(host) || s.authority == nil || s.permits(host)
}

// fromClusterCA returns a certificate from the cluster's CA for a connection. Its names come from the settings, never from a client.
// Names outside the CA's constraints get a separate certificate, because one such name would invalidate all others.
func (c *Certificates) fromClusterCA(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	cluster := c.lastShared()
	now := c.now()
	if cluster.authority == nil { // this node knows no CA yet
		return c.selfSigned()
	}

	// The CA's name constraints permit only private domains and addresses. The requested host chooses the certificate.
	host := c.requestedHost(cluster, hello)
	outsideConstraints := !cluster.permits(host)

	var names []string
	var ips []net.IP // also the local addresses that clients have connected to before
	cacheSlot := &c.permittedCert
	if outsideConstraints {
		cacheSlot = &c.unpermittedCert
	}
	cached := *cacheSlot
	if cached != nil {
		ips = slices.Clip(cached.Leaf.IPAddresses)
	}
	for _, name := range withNames(nil, append(cluster.names, "localhost", c.ownHost(), host)...) {
		switch ip := net.ParseIP(name); {
		case cluster.permits(name) == outsideConstraints: // it belongs in the other certificate
		case ip == nil:
			names = append(names, name)
		case !slices.ContainsFunc(ips, ip.Equal):
			ips = append(ips, ip)
		}
	}

	// Reuse the cached certificate unless the CA or the names have changed. ips only grows, so its length tells.
	stillValid := cached != nil && cluster.signed(cached) && isFresh(cached.Leaf, now)
	if stillValid && slices.Equal(cached.Leaf.DNSNames, names) && len(cached.Leaf.IPAddresses) == len(ips) {
		return cached, nil
	}
	cert, err := cluster.issue(names, ips, now)
	if err == nil {
		*cacheSlot = cert
	}
	return cert, err
}

// signed reports whether the authority signed a certificate.
func (a *authority) signed(cert *tls.Certificate) bool {
	return bytes.Equal(cert.Certificate[1], a.cert.Raw)
}

func isIP(host string) bool { _, err := netip.ParseAddr(host); return err == nil }

// localIP returns the address of this machine that the client connected to.
func localIP(conn net.Conn) net.IP {
	if tcp, ok := conn.LocalAddr().(*net.TCPAddr); ok {
		return tcp.IP
	}
	return nil
}
