package peer

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"todod/server/dial"
)

// A non-member may only open a join stream. It carries one question and one answer in the text fields of the hellos.

// joinTimeout bounds a request to join. The leader calls the new node back meanwhile, and commits two log entries.
const joinTimeout = 10 * time.Second

// maxAnswer bounds the answer, which names the members.
const maxAnswer = 1<<16 - 1

// Ask sends a question to the node at a peer or client address. question receives the connection's TLS channel binding. An empty
// question returns the node's identity, with the caller's IP address as the answer. Only the node's key is authenticated. The
// rest of the identity and the answer are not.
func (p *Port) Ask(
	ctx context.Context,
	addr string,
	question func(binding []byte) string,
) (who Identity, answer string, binding []byte, err error) {
	cfg := p.cfg
	cfg.Key = p.TLS().Certificates[0]
	return Ask(ctx, &cfg, addr, question)
}

// Ask sends one question to the node at addr over a new TLS connection, which needs no membership. It returns that
// node's identity, the answer, and the TLS channel binding that question received. cfg needs Lookup, Dial, Self and
// Key. See Port.Ask for what is authenticated.
func Ask(
	ctx context.Context,
	cfg *Config,
	addr string,
	question func(binding []byte) string,
) (who Identity, answer string, binding []byte, err error) {
	resolved, err := cfg.Lookup(ctx, addr)
	if err != nil {
		return who, "", nil, err
	}

	conn, err := dial.First(ctx, resolved, func(ctx context.Context, addr string) (secureConn, error) {
		raw, err := cfg.Dial(ctx, addr)
		if err != nil {
			return secureConn{}, err
		}
		conn := secureConn{tls.Client(raw, tlsConfig(cfg.Key))}
		if err := conn.HandshakeContext(ctx); err != nil {
			conn.Close()
			return secureConn{}, err
		}
		return conn, nil
	})
	if err != nil {
		return who, "", nil, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()

	if binding, err = conn.binding(); err != nil {
		return who, "", nil, err
	}
	if _, err = conn.Write((&hello{kind: streamJoin, from: cfg.Self(), text: question(binding)}).encode()); err != nil {
		return who, "", nil, err
	}

	reply, err := readHello(conn, maxAnswer)
	switch {
	case err != nil:
		return who, "", nil, cmp.Or(ctx.Err(), err) // the end of ctx closes the connection
	case reply.from.Folder != conn.peerKeyHash(): // a folder ID is the hash of the node's TLS key
		return who, "", nil, errors.New("another node answers in its place")
	}
	return reply.from, reply.text, binding, nil
}

// answerJoin answers the question of a node that is not admitted.
func (p *Port) answerJoin(conn secureConn, request *hello) error {
	if request.from.Folder != conn.peerKeyHash() { // a folder ID is the hash of the node's TLS key
		return refuse(UnknownKey, "the node that calls itself %s uses a different key than it claims", request.from.Node)
	}
	conn.SetDeadline(time.Now().Add(joinTimeout))
	ctx, cancel := context.WithTimeout(p.ctx, joinTimeout)
	defer cancel()
	answer := hello{kind: byte(Welcome), from: p.cfg.Self()}
	if request.text == "" { // an empty question asks for the caller's IP address
		answer.text, _, _ = net.SplitHostPort(conn.RemoteAddr().String())
	} else if p.cfg.Answer != nil {
		binding, err := conn.binding() // ties the proof of a secret to this TLS connection
		if err != nil {
			return err
		}
		answer.text = p.cfg.Answer(ctx, Question{From: request.from, Local: isLocal(conn), Binding: binding, Text: request.text})
	}
	_, err := conn.Write(answer.encode())
	return err
}

// Question is a request from a node that is not admitted.
type Question struct {
	From    Identity // only Folder, the hash of its key, is authenticated
	Local   bool     // it came from this machine, over loopback
	Binding []byte   // the connection's TLS channel binding
	Text    string
}

func isLocal(conn net.Conn) bool {
	for _, addr := range []net.Addr{conn.LocalAddr(), conn.RemoteAddr()} {
		host, _, err := net.SplitHostPort(addr.String())
		if err != nil || !dial.IsLoopback(host) {
			return false
		}
	}
	return true
}

func (c secureConn) binding() ([]byte, error) {
	state := c.ConnectionState()
	b, err := state.ExportKeyingMaterial("EXPORTER-todod-join", nil, 32)
	if err != nil {
		return nil, fmt.Errorf("bind a proof to the connection: %w", err)
	}
	return b, nil
}
