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
	"math/big"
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
}

// caKey names the secret that holds the cluster's CA certificate and key in PEM.
const caKey = "ca"

const (
	caLasts   = 20 * 365 * 24 * time.Hour // outlives the devices that trust it
	leafLasts = 90 * 24 * time.Hour
)

// privateDomains and privateNetworks are the name constraints of the cluster's CA. Extending them would require installing a new
// CA certificate on every device.
var (
	privateDomains  = []string{"lan", "local", "home", "home.arpa", "internal", "fritz.box", "localhost"}
	privateNetworks = []string{"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "169.254.0.0/16", "100.64.0.0/10", "127.0.0.0/8", "fc00::/7", "fe80::/10", "::1/128"}
)

// IsPublic reports whether a host name or IP address can get a publicly trusted certificate. Names without a domain cannot.
func IsPublic(host string) bool {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.IsGlobalUnicast() && !slices.ContainsFunc(privateNetworks, func(n string) bool { return netip.MustParsePrefix(n).Contains(ip.Unmap()) })
	}
	return strings.Contains(host, ".") && !slices.ContainsFunc(privateDomains, func(d string) bool { return host == d || strings.HasSuffix(host, "."+d) })
}

// authority is the cluster's own certificate authority. It signs for private names and addresses.
type authority struct {
	pem  string // as stored
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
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
	}, caLasts, nil)
	if err != nil {
		return "", err
	}
	secret, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return "", err
	}
	return string(append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: secret})...)), nil
}

func parseAuthority(text string) (*authority, error) {
	pair, err := tls.X509KeyPair([]byte(text), []byte(text))
	if err != nil {
		return nil, err
	}
	key, ok := pair.PrivateKey.(*ecdsa.PrivateKey)
	if !ok {
		return nil, errors.New("the key of the cluster's authority has another type")
	}
	return &authority{text, pair.Leaf, key}, nil
}

// issue returns a certificate for names and addresses.
func (a *authority) issue(names []string, ips []net.IP) (*tls.Certificate, error) {
	leaf, key, der, err := sign(&x509.Certificate{Subject: pkix.Name{CommonName: "todod"}, DNSNames: names, IPAddresses: ips,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}, leafLasts, a)
	return &tls.Certificate{Certificate: [][]byte{der, a.cert.Raw}, PrivateKey: key, Leaf: leaf}, err
}

// sign creates a certificate with a new key. If by is nil, the certificate is self-signed.
func sign(template *x509.Certificate, lasts time.Duration, by *authority) (cert *x509.Certificate, key *ecdsa.PrivateKey, der []byte, err error) {
	if key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		return nil, nil, nil, err
	}
	if template.SerialNumber, err = rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127)); err != nil {
		return nil, nil, nil, err
	}
	now := time.Now()
	template.NotBefore, template.NotAfter = now.Add(-time.Hour), now.Add(lasts) // allow for clock skew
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
	s := c.shared()
	if s.authority == nil {
		return "", ""
	}
	sum := sha256.Sum256(s.cert.Raw)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.cert.Raw})), hex.EncodeToString(sum[:])
}

// shared is the replicated TLS state: the CA, which may be nil, and the host names of the cluster.
type shared struct {
	*authority
	names []string
}

// shared reads that state from the local replica. Running 'todod setup' on any node changes it.
func (c *Certificates) shared() (s shared) {
	node := c.node.Load()
	if node == nil {
		return s
	}
	r, err := (*node).Read(context.Background(), server.ReadOptions{Level: server.Stale, Principal: fsm.Root})
	if err != nil {
		return s
	}
	defer r.Close()
	if names, ok := r.Secret(fsm.SecretNames, 0); ok {
		s.names = strings.Split(strings.Clone(names.Value), ",")
	}
	stored, ok := r.Secret(caKey, 0)
	if !ok {
		return s
	}
	if s.authority = c.signer.Load(); s.authority != nil && s.pem == stored.Value {
		return s
	}
	if s.authority, err = parseAuthority(strings.Clone(stored.Value)); err != nil {
		c.cfg.Logger.Error("the cluster's certificate authority cannot be used", "err", err)
		return s
	}
	c.signer.Store(s.authority)
	return s
}

// Prepare creates the cluster's CA if there is none. On success, the local replica has the CA.
func (c *Certificates) Prepare(ctx context.Context) error {
	for c.shared().authority == nil {
		node := *c.node.Load()
		r, err := node.Read(ctx, server.ReadOptions{Level: server.Linearizable, Principal: fsm.Root})
		if err != nil {
			return err
		}
		_, has := r.Secret(caKey, 0)
		r.Close()
		if has {
			return nil
		}
		text, err := newAuthority()
		if err != nil {
			return err
		}
		if _, err = node.SetSecret(ctx, fsm.SetSecret{Key: caKey, Value: text, Compare: true}); err != nil { // another node may have been faster
			return err
		}
	}
	return nil
}

// AddName adds a host name or an address that people use for the cluster.
func (c *Certificates) AddName(ctx context.Context, name string) error {
	name = strings.ToLower(strings.TrimSuffix(name, "."))
	for {
		// The read is linearizable, so the loop repeats only if another write came in between.
		node := *c.node.Load()
		r, err := node.Read(ctx, server.ReadOptions{Level: server.Linearizable, Principal: fsm.Root})
		if err != nil {
			return err
		}
		names, _ := r.Secret(fsm.SecretNames, 0)
		old := strings.Clone(names.Value)
		r.Close()
		if slices.Contains(strings.Split(old, ","), name) {
			return nil
		}
		done, err := node.SetSecret(ctx, fsm.SetSecret{Key: fsm.SecretNames, Value: strings.TrimPrefix(old+","+name, ","), Compare: true, Old: old})
		if done || err != nil {
			return err
		}
	}
}

// Names returns the names and addresses that people use for the cluster, as far as this node knows.
func (c *Certificates) Names() []string { return c.shared().names }

// fromClusterCA returns a certificate from the cluster's CA for a connection. Its names come from the settings, never from a client.
// Private and public names get separate certificates, because a public name violates the CA's name constraints.
func (c *Certificates) fromClusterCA(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	s := c.shared()
	if s.authority == nil {
		return c.selfSigned()
	}
	ip := localIP(hello.Conn)
	host := strings.ToLower(hello.ServerName)
	if !slices.Contains(s.names, host) {
		host = ip.String()
	}
	public := IsPublic(host)
	names := slices.DeleteFunc(append([]string{"localhost"}, s.names...), func(name string) bool { return isIP(name) || IsPublic(name) != public })
	var ips []net.IP // local addresses that clients have connected to
	old := c.issued[public]
	if old != nil {
		ips = old.Leaf.IPAddresses
	}
	known := IsPublic(ip.String()) != public || slices.ContainsFunc(ips, ip.Equal)
	if known && old != nil && s.signed(old) && slices.Equal(old.Leaf.DNSNames, names) {
		return old, nil
	}
	if !known {
		ips = append(slices.Clip(ips), ip)
	}
	cert, err := s.issue(names, ips)
	if err == nil {
		c.issued[public] = cert
	}
	return cert, err
}

// signed reports whether the authority signed a certificate that has more than a third of its time left.
func (a *authority) signed(cert *tls.Certificate) bool {
	return bytes.Equal(cert.Certificate[1], a.cert.Raw) && time.Until(cert.Leaf.NotAfter) > leafLasts/3
}

func isIP(host string) bool { _, err := netip.ParseAddr(host); return err == nil }

// localIP returns the address of this machine that the client connected to.
func localIP(conn net.Conn) net.IP {
	if tcp, ok := conn.LocalAddr().(*net.TCPAddr); ok {
		return tcp.IP
	}
	return nil
}
