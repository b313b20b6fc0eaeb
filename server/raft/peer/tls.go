package peer

import (
	"crypto/tls"

	"todod/server/datadir/nodekey"
)

// Protocol is the ALPN name of peer connections. The client port, which --join names, uses it to hand them to this package.
const Protocol = "todod"

// tlsConfig returns the TLS configuration for both sides. Certificates only carry the nodes' keys, so their names, dates and
// signers are not checked. TLS proves possession of the key, and this package's handshake compares it with the member's known
// key. Session tickets are disabled, because a resumed session does not prove the key again.
func tlsConfig(key tls.Certificate) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		NextProtos:         []string{Protocol},
		Certificates:       []tls.Certificate{key},
		ClientAuth:         tls.RequireAnyClientCert,
		InsecureSkipVerify: true, SessionTicketsDisabled: true, DynamicRecordSizingDisabled: true,
	}
}

// TLS returns the TLS configuration for Protocol connections on the client port.
func (p *Port) TLS() *tls.Config { return p.tls.Load() }

// SetKey makes new connections use another key than Config.Key.
func (p *Port) SetKey(key tls.Certificate) { p.tls.Store(tlsConfig(key)) }

// Accept takes over a Protocol connection from the client port.
func (p *Port) Accept(conn *tls.Conn) { p.admit(secureConn{conn}) }

type secureConn struct{ *tls.Conn }

// Close closes the connection without sending close_notify, which can block tls.Conn.Close for 5 s. The alert is not needed,
// because frames and Raft messages carry their lengths.
func (c secureConn) Close() error { return c.NetConn().Close() }

// peerKeyHash returns the hash of the peer's public key. Call it after the TLS handshake.
func (c secureConn) peerKeyHash() string { return nodekey.ID(c.ConnectionState().PeerCertificates[0]) }
