// Package nodekey generates the keys with which nodes authenticate each other. A node's folder ID is the hash of its public key,
// so the members' rows in the replicated state determine which keys belong to the cluster. There is no certificate authority, and
// keys never expire.
package nodekey

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base32"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"time"
)

// New returns a new private key with a self-signed certificate, as PEM. TLS requires a certificate, but its names and dates are
// ignored.
func New() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make the node's key: %w", err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		NotBefore:    time.Unix(0, 0),
		NotAfter:     time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC),
	}
	cert, err1 := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, err2 := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(err1, err2); err != nil {
		return nil, fmt.Errorf("make the node's key: %w", err)
	}
	b := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})
	return append(b, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})...), nil
}

// Parse decodes the output of New.
func Parse(b []byte) (cert tls.Certificate, id string, err error) {
	if cert, err = tls.X509KeyPair(b, b); err != nil {
		return cert, "", fmt.Errorf("read the node's key: %w", err)
	}
	return cert, ID(cert.Leaf), nil
}

// ID returns the hash of the public key in a certificate: 52 characters of A-Z and 2-7.
func ID(cert *x509.Certificate) string {
	sum := sha256.Sum256(cert.RawSubjectPublicKeyInfo)
	return base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(sum[:])
}
