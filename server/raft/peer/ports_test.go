package peer

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"testing"

	"todod/server/datadir/nodekey"
	"todod/server/dial"
)

var quiet = slog.New(slog.NewTextHandler(io.Discard, nil))

// openPort opens a node's port for peers on loopback, and closes it when the test ends. The node has the identity self,
// with a new key and the folder ID that derives from that key. It admits every peer, and answers a call with the call's
// kind and body. If set is not nil, it adjusts the configuration first.
func openPort(t *testing.T, self Identity, set func(*Config)) *Port {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	self.Addr = l.Addr().String()
	key, folder := newKey(t)
	self.Folder = folder
	cfg := Config{Listener: l, Key: key, Log: quiet, Lookup: dial.Lookup,
		Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", addr)
		},
		Self:  func() Identity { return self },
		Admit: func(context.Context, Identity, bool) *Refused { return nil },
		Handle: func(_ Identity, kind uint8, body []byte, reply func([]byte)) {
			reply(append([]byte{kind}, body...))
		},
	}
	if set != nil {
		set(&cfg)
	}
	p := NewPort(cfg)
	t.Cleanup(func() { p.Close() })
	return p
}

// clientFor returns a's client for node id, which a expects at the address of b.
func clientFor(a *Port, id string, b *Port) *Client {
	a.Learn(id, Logged, b.cfg.Self().Addr)
	return a.Client(id)
}

// newKey returns a new node key, and the ID of the data folder, which is derived from the key.
func newKey(t *testing.T) (key tls.Certificate, folder string) {
	t.Helper()
	b, err := nodekey.New()
	if err == nil {
		key, folder, err = nodekey.Parse(b)
	}
	if err != nil {
		t.Fatal(err)
	}
	return key, folder
}

// named returns the identity of a node in the cluster g.
func named(node string) Identity {
	return Identity{ClusterID: "g", Node: node, Boot: "b-" + node}
}
