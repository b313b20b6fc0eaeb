package peer

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"net"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/server/dial"
	"todod/server/nodekey"
)

var quiet = slog.New(slog.NewTextHandler(io.Discard, nil))

// port opens a port on loopback. set adjusts its configuration.
func port(t *testing.T, self Identity, set func(*Config)) *Port {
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

// client returns a's client for node id, which a expects at the address of b.
func client(a *Port, id string, b *Port) *Client {
	a.Learn(id, Logged, b.cfg.Self().Addr)
	return a.Client(id)
}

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

func named(node string) Identity {
	return Identity{Group: "g", Node: node, Boot: "b-" + node}
}

// Each reason to refuse a peer, as the caller sees it.
func TestHandshake(t *testing.T) {
	cases := []struct {
		name   string
		caller Identity
		called Identity
		admit  *Refused
		want   string // the node that is called
		reason Reason
	}{
		{"welcome", named("a"), named("b"), nil, "b", Welcome},
		{"another cluster", Identity{Group: "h", Node: "a"}, named("b"), nil, "b", Group},
		{"no cluster yet", named("a"), Identity{Node: "b"}, nil, "b", NotYet},
		{"the caller has none", Identity{Node: "a"}, named("b"), nil, "b", NotYet},
		{"another node at the address", named("a"), named("b"), nil, "c", Node},
		{"another folder", named("a"), named("b"), refuse(Folder, "known with another folder"), "b", Folder},
		{"removed", named("a"), named("b"), refuse(Removed, "was removed"), "b", Removed},
		{"stopping", named("a"), named("b"), refuse(Stopping, "is stopping"), "b", Stopping},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			b := port(t, c.called, func(cfg *Config) { cfg.Admit = func(context.Context, Identity, bool) *Refused { return c.admit } })
			refusals := make(chan *Refused, 1)
			a := port(t, c.caller, func(cfg *Config) { cfg.Refused = func(r *Refused) { refusals <- r } })
			got, err := client(a, c.want, b).Call(t.Context(), 7, []byte("x"))
			if c.reason == Welcome {
				if err != nil || string(got) != "\x07x" {
					t.Fatalf("the call gave %q, %v, want its kind and body echoed", got, err)
				}
				return
			}
			var refused *Refused
			if !errors.As(err, &refused) || refused.Reason != c.reason || refused.Detail == "" || Sent(err) {
				t.Fatalf("%+v, sent %v", err, Sent(err))
			}
			if c.caller.Group != c.called.Group { // a non-member's refusal is ignored
				if len(refusals) > 0 {
					t.Errorf("unexpected refusal %+v", <-refusals)
				}
				return
			}
			if r := <-refusals; r.Reason != c.reason || r.By != b.cfg.Self() {
				t.Errorf("unexpected refusal %+v", r)
			}
		})
	}
}

// The dialer also verifies the answer, because another node may have taken over the address.
func TestHandshakeAnswers(t *testing.T) {
	key, folder := newKey(t)
	welcome := hello{kind: byte(Welcome), from: named("b")}
	welcome.from.Folder = folder
	impostor := welcome
	_, impostor.from.Folder = newKey(t)
	removed := impostor
	removed.kind = byte(Removed)
	newcomer := impostor // it has made a new key since the TLS handshake, because it begins to join
	newcomer.from.Group = ""
	other := welcome
	other.from.Node = "c"
	stranger := welcome
	stranger.from.Group = "h"
	newer := welcome.encode()
	newer[len(magic)] = 9
	cases := map[string]struct {
		answer []byte
		reason Reason
	}{
		"another node":    {other.encode(), Node},
		"another key":     {impostor.encode(), UnknownKey},
		"begins to join":  {newcomer.encode(), NotYet},
		"forged removal":  {removed.encode(), UnknownKey},
		"another cluster": {stranger.encode(), Group},
		"another version": {newer, Version},
		"garbage":         {[]byte("HTTP/1.1 400 Bad Request\r\n\r\n"), 0},
		"nothing":         {nil, 0},
		"half":            {welcome.encode()[:12], 0},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			go func() {
				if conn, err := l.Accept(); err == nil {
					conn = tls.Server(conn, tlsConfig(key))
					_, _ = readHello(conn, maxHello)
					_, _ = conn.Write(c.answer)
					conn.Close()
				}
			}()
			a := port(t, named("a"), nil)
			a.Learn("b", Logged, l.Addr().String())
			_, err = a.Client("b").Call(t.Context(), 1, nil)
			var refused *Refused
			if err == nil || errors.As(err, &refused) != (c.reason != 0) || refused != nil && refused.Reason != c.reason {
				t.Errorf("the call gave %v, want an error with the refusal %v", err, c.reason)
			}
		})
	}
}

// A connection that does not speak the protocol is closed without affecting others.
func TestMalformedHelloIsRejected(t *testing.T) {
	b := port(t, named("b"), nil)
	key, folder := newKey(t)
	a := named("a")
	a.Folder = folder
	valid := (&hello{kind: streamCalls, from: a, text: "b"}).encode()
	edit := func(f func(b []byte) []byte) []byte { return f(bytes.Clone(valid)) }
	cases := map[string]struct {
		sent     []byte
		answered bool // by a refusal
	}{
		"http":            {[]byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"), false},
		"zeros":           {make([]byte, 64), false},
		"another version": {edit(func(b []byte) []byte { b[len(magic)] = 2; return b }), true},
		"another stream":  {edit(func(b []byte) []byte { b[len(magic)+1] = 'x'; return b }), true},
		"too long": {edit(func(b []byte) []byte {
			binary.BigEndian.PutUint16(b[len(magic)+2:], maxHello+1)
			return b
		}), false},
		"texts too long": {edit(func(b []byte) []byte { b[len(magic)+4] = 0x7f; return b }), false},
		"something left": {append(edit(func(b []byte) []byte {
			binary.BigEndian.PutUint16(b[len(magic)+2:], uint16(len(b)-len(magic)-4+1))
			return b
		}), 0), false},
		"half, then closed": {valid[:9], false},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			conn, err := tls.Dial("tcp", b.cfg.Self().Addr, tlsConfig(key))
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if _, err := conn.Write(c.sent); err != nil {
				t.Fatal(err)
			}
			conn.CloseWrite()
			got, _ := io.ReadAll(conn) // a reset counts as closed
			if (len(got) > 0) != c.answered {
				t.Fatalf("answered %q", got)
			}
			if c.answered {
				if h, err := readHello(bytes.NewReader(got), maxHello); err != nil || Reason(h.kind) == Welcome || h.text == "" {
					t.Errorf("the answer is %+v, %v, want a refusal with a text", h, err)
				}
			}
		})
	}
	if _, err := client(port(t, named("a"), nil), "b", b).Call(t.Context(), 1, nil); err != nil {
		t.Errorf("after the strangers: %v", err)
	}
}

func TestCallOutcomes(t *testing.T) {
	held := make(chan func([]byte), 1)
	b := port(t, named("b"), func(cfg *Config) {
		cfg.Handle = func(_ Identity, kind uint8, body []byte, reply func([]byte)) {
			if kind == 1 {
				held <- reply
				return
			}
			reply(body)
		}
	})
	lost := make(chan Identity, 1)
	a := port(t, named("a"), func(cfg *Config) { cfg.Lost = func(id Identity) { lost <- id } })
	client := client(a, "b", b)

	// The context ends first, and the late reply is dropped.
	ctx, cancel := context.WithCancel(t.Context())
	late := make(chan func([]byte), 1)
	go func() { late <- <-held; cancel() }()
	if _, err := client.Call(ctx, 1, nil); !errors.Is(err, context.Canceled) || !Sent(err) {
		t.Errorf("%v, sent %v", err, Sent(err))
	}
	(<-late)([]byte("late"))
	if got, err := client.Call(t.Context(), 2, []byte("next")); err != nil || string(got) != "next" {
		t.Errorf("after a late reply: %q, %v", got, err)
	}
	if who, up := client.Peer(); who != b.cfg.Self() || !up {
		t.Errorf("peer %+v, up %v", who, up)
	}

	// The connection breaks while a call waits.
	go func() { <-held; b.Close() }()
	if _, err := client.Call(t.Context(), 1, nil); !errors.Is(err, ErrBroken) || !Sent(err) {
		t.Errorf("%v, sent %v", err, Sent(err))
	}
	if id := <-lost; id != b.cfg.Self() {
		t.Errorf("lost %+v", id)
	}
	// Nobody listens any more.
	if _, err := client.Call(t.Context(), 2, nil); err == nil || Sent(err) {
		t.Errorf("%v, sent %v", err, Sent(err))
	}
	a.Forget("b")
	if _, err := client.Call(t.Context(), 2, nil); !errors.Is(err, net.ErrClosed) || Sent(err) {
		t.Errorf("%v, sent %v", err, Sent(err))
	}
}

// A port that is closed under load leaves no goroutine behind.
func TestCloseUnderLoad(t *testing.T) {
	before := runtime.NumGoroutine()
	for range 5 {
		b, a := port(t, named("b"), nil), port(t, named("a"), nil)
		client := client(a, "b", b)
		var callers sync.WaitGroup
		answered := make(chan struct{}, 1)
		for range 32 {
			callers.Go(func() {
				for {
					if _, err := client.Call(t.Context(), 2, []byte(strings.Repeat("x", 1000))); err != nil {
						return
					}
					select {
					case answered <- struct{}{}:
					default:
					}
				}
			})
		}
		<-answered
		if err := a.Close(); err != nil {
			t.Error(err)
		}
		callers.Wait()
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	}
	deadline := time.After(5 * time.Second)
	for runtime.NumGoroutine() > before { // the runtime's timer goroutines exit by themselves
		select {
		case <-deadline:
			t.Fatalf("%d goroutines, %d before", runtime.NumGoroutine(), before)
		default:
			runtime.Gosched()
		}
	}
}

func FuzzHello(f *testing.F) {
	f.Add((&hello{kind: streamCalls, from: named("a"), text: "b"}).encode())
	f.Add((&hello{kind: byte(Removed), text: "node a was removed"}).encode())
	f.Add([]byte(magic))
	f.Fuzz(func(t *testing.T, b []byte) {
		h, err := readHello(bytes.NewReader(b), maxHello)
		if err != nil {
			return
		}
		again, err := readHello(bytes.NewReader(h.encode()), maxHello)
		if err != nil || *again != *h {
			t.Errorf("%+v became %+v, %v", h, again, err)
		}
	})
}

// readOnly is a connection that can only be read.
type readOnly struct {
	net.Conn
	io.Reader
}

func (r readOnly) Read(b []byte) (int, error) { return r.Reader.Read(b) }

func FuzzFrame(f *testing.F) {
	f.Add([]byte{0, 0, 0, 10, 0, 0, 0, 0, 0, 0, 0, 1, 2, 'x'})
	f.Add([]byte{0, 0, 0, 8, 0, 0, 0, 0, 0, 0, 0, 1})
	f.Add([]byte{1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 2})
	f.Fuzz(func(t *testing.T, b []byte) {
		w := newWire(readOnly{Reader: bytes.NewReader(b)})
		for read := 0; ; {
			_, _, body, err := w.receive()
			if err != nil {
				return
			}
			if read += frameHead + len(body); read > len(b) {
				t.Fatalf("%d bytes out of %d", read, len(b))
			}
		}
	})
}
