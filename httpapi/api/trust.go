package api

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"net"
	"time"
)

// handshakeTLS performs the TLS handshake with a node. authority is its pin from Options.Authorities, or "" for the system roots.
func handshakeTLS(ctx context.Context, conn net.Conn, addr, authority string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		conn.Close()
		return nil, err
	}
	cfg := &tls.Config{ServerName: host, NextProtos: []string{"http/1.1"}, MinVersion: tls.VersionTLS12}
	if authority != "" {
		cfg.InsecureSkipVerify = true // VerifyConnection does it
		cfg.VerifyConnection = func(state tls.ConnectionState) error { return checkChain(state.PeerCertificates, host, authority) }
	}
	c := tls.Client(conn, cfg)
	ctx, cancel := context.WithTimeout(ctx, 3*dialTimeout)
	defer cancel()
	if err := c.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return c, nil
}

// errOtherAuthority indicates a different cluster or a man in the middle.
var errOtherAuthority = errors.New(
	"its certificate is not the one that you trusted when you signed in: if the cluster was set up again, sign in with a new link")

// checkChain accepts a certificate for host that the pinned CA signed. It also accepts the system roots, because the node may
// have obtained a public certificate since. It ignores the CA's name constraints, because the pin covers only this node.
func checkChain(chain []*x509.Certificate, host, pinnedSHA256 string) error {
	leaf := chain[0]
	intermediates := x509.NewCertPool()
	for _, issuer := range chain[1:] {
		intermediates.AddCert(issuer)
		sum := sha256.Sum256(issuer.Raw)
		now := time.Now()
		isPinned := hex.EncodeToString(sum[:]) == pinnedSHA256
		validNow := now.After(leaf.NotBefore) && now.Before(leaf.NotAfter)
		if isPinned && leaf.CheckSignatureFrom(issuer) == nil && validNow {
			return leaf.VerifyHostname(host)
		}
	}
	if _, err := leaf.Verify(x509.VerifyOptions{DNSName: host, Intermediates: intermediates}); err != nil {
		return errOtherAuthority
	}
	return nil
}
