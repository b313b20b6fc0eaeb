package peer

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

// Node a calls node b. The call is answered only if both are in one cluster, b is the node that a expects, and b admits
// a. Otherwise the caller gets a refusal with the reason. named gives an identity in the cluster g.
func TestHandshake(t *testing.T) {
	cases := []struct {
		name    string
		caller  Identity
		called  Identity
		admit   *Refused // the called node's verdict on the caller; nil admits it
		dialled string   // the ID that the caller expects at the address
		reason  Reason
	}{
		{"welcome", named("a"), named("b"), nil, "b", Welcome},
		{"another cluster", Identity{ClusterID: "h", Node: "a"}, named("b"), nil, "b", OtherCluster},
		{"no cluster yet", named("a"), Identity{Node: "b"}, nil, "b", NotYet},
		{"the caller has none", Identity{Node: "a"}, named("b"), nil, "b", NotYet},
		{"another node at the address", named("a"), named("b"), nil, "c", Node},
		{"another folder", named("a"), named("b"), refuse(Folder, "known with another folder"), "b", Folder},
		{"removed", named("a"), named("b"), refuse(Removed, "was removed"), "b", Removed},
		{"stopping", named("a"), named("b"), refuse(Stopping, "is stopping"), "b", Stopping},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			b := openPort(t, c.called, func(cfg *Config) {
				cfg.Admit = func(context.Context, Identity, bool) *Refused { return c.admit }
			})
			refusals := make(chan *Refused, 1)
			a := openPort(t, c.caller, func(cfg *Config) { cfg.Refused = func(r *Refused) { refusals <- r } })
			const anyKind = 7 // b answers a call with its kind and its body
			got, err := clientFor(a, c.dialled, b).Call(t.Context(), anyKind, []byte("x"))

			if c.reason == Welcome {
				if err != nil || string(got) != "\x07x" {
					t.Fatalf("the call gave %q, %v, want its kind and body echoed", got, err)
				}
				return
			}

			refused, isRefusal := errors.AsType[*Refused](err)
			// A refused call was not sent. The caller's Refused callback gets the refusal too.
			if !isRefusal || refused.Reason != c.reason || refused.Detail == "" || Sent(err) {
				t.Fatalf("got %+v, sent %v, want an unsent call with the refusal %v", err, Sent(err), c.reason)
			}
			if c.caller.ClusterID != c.called.ClusterID { // but not if the refusal comes from outside the caller's cluster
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
	// Each case changes b's valid answer. Its folder ID must be that of the key in the TLS handshake.
	key, folder := newKey(t)
	welcome := hello{kind: byte(Welcome), from: named("b")}
	welcome.from.Folder = folder
	impostor := welcome
	_, impostor.from.Folder = newKey(t)
	removed := impostor
	removed.kind = byte(Removed)
	newcomer := impostor // it has made a new key since the TLS handshake, because it begins to join
	newcomer.from.ClusterID = ""
	other := welcome
	other.from.Node = "c"
	stranger := welcome
	stranger.from.ClusterID = "h"
	newer := welcome.encode()
	newer[len(magic)] = 9 // the protocol version

	cases := map[string]struct {
		answer []byte
		reason Reason // 0 for an error that is no refusal
	}{
		"another node":    {other.encode(), Node},
		"another key":     {impostor.encode(), UnknownKey},
		"begins to join":  {newcomer.encode(), NotYet},
		"forged removal":  {removed.encode(), UnknownKey},
		"another cluster": {stranger.encode(), OtherCluster},
		"another version": {newer, Version},
		"garbage":         {[]byte("HTTP/1.1 400 Bad Request\r\n\r\n"), 0},
		"nothing":         {nil, 0},
		"half":            {welcome.encode()[:12], 0},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			// A fake node reads the caller's hello, and sends the answer.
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

			a := openPort(t, named("a"), nil)
			a.Learn("b", Logged, l.Addr().String())
			_, err = a.Client("b").Call(t.Context(), 1, nil)
			refused, isRefusal := errors.AsType[*Refused](err)
			wrongReason := isRefusal && refused.Reason != c.reason
			if err == nil || isRefusal != (c.reason != 0) || wrongReason {
				t.Errorf("the call gave %v, want an error with the refusal %v", err, c.reason)
			}
		})
	}
}

// A connection that does not speak the protocol is closed without affecting others.
func TestMalformedHelloIsRejected(t *testing.T) {
	b := openPort(t, named("b"), nil)
	key, folder := newKey(t)
	a := named("a")
	a.Folder = folder
	valid := (&hello{kind: streamCalls, from: a, text: "b"}).encode()

	// The offsets of the fields of a hello, the first message on a connection. Its body is texts with their lengths.
	const versionAt, kindAt, lengthAt, bodyAt = len(magic), len(magic) + 1, len(magic) + 2, len(magic) + 4
	edit := func(f func(b []byte) []byte) []byte { return f(bytes.Clone(valid)) }
	cases := map[string]struct {
		sent     []byte
		answered bool // by a refusal
	}{
		"http":            {[]byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"), false},
		"zeros":           {make([]byte, 64), false},
		"another version": {edit(func(b []byte) []byte { b[versionAt] = 2; return b }), true},
		"another stream":  {edit(func(b []byte) []byte { b[kindAt] = 'x'; return b }), true},
		"too long": {edit(func(b []byte) []byte {
			binary.BigEndian.PutUint16(b[lengthAt:], maxHello+1)
			return b
		}), false},
		"texts too long": {edit(func(b []byte) []byte { b[bodyAt] = 0x7f; return b }), false},
		"something left": {append(edit(func(b []byte) []byte {
			binary.BigEndian.PutUint16(b[lengthAt:], uint16(len(b)-bodyAt+1))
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
				t.Fatalf("got the answer %q, want an answer: %v", got, c.answered)
			}
			if c.answered {
				if h, err := readHello(bytes.NewReader(got), maxHello); err != nil || Reason(h.kind) == Welcome || h.text == "" {
					t.Errorf("the answer is %+v, %v, want a refusal with a text", h, err)
				}
			}
		})
	}

	// The port still serves a real peer.
	if _, err := clientFor(openPort(t, named("a"), nil), "b", b).Call(t.Context(), 1, nil); err != nil {
		t.Errorf("after the strangers: %v", err)
	}
}

// The error of a failed call says whether the call was sent, and so whether the peer may have acted on it.
func TestCallOutcomes(t *testing.T) {
	const holdReply, echo = 1, 2       // the kinds of calls
	held := make(chan func([]byte), 1) // gets the reply function of a call that b leaves unanswered
	b := openPort(t, named("b"), func(cfg *Config) {
		cfg.Handle = func(_ Identity, kind uint8, body []byte, reply func([]byte)) {
			if kind == holdReply {
				held <- reply
				return
			}
			reply(body)
		}
	})
	lost := make(chan Identity, 1)
	a := openPort(t, named("a"), func(cfg *Config) { cfg.Lost = func(id Identity) { lost <- id } })
	client := clientFor(a, "b", b)

	// The context ends first, and the late reply is dropped.
	ctx, cancel := context.WithCancel(t.Context())
	late := make(chan func([]byte), 1)
	go func() { late <- <-held; cancel() }()
	if _, err := client.Call(ctx, holdReply, nil); !errors.Is(err, context.Canceled) || !Sent(err) {
		t.Errorf("got %v, sent %v, want a cancelled call that was sent", err, Sent(err))
	}
	replyLate := <-late
	replyLate([]byte("late"))
	if got, err := client.Call(t.Context(), echo, []byte("next")); err != nil || string(got) != "next" {
		t.Errorf("after a late reply: %q, %v", got, err)
	}
	if who, up := client.Peer(); who != b.cfg.Self() || !up {
		t.Errorf("peer %+v, up %v", who, up)
	}

	// The connection breaks while a call waits.
	go func() { <-held; b.Close() }()
	if _, err := client.Call(t.Context(), holdReply, nil); !errors.Is(err, ErrBroken) || !Sent(err) {
		t.Errorf("got %v, sent %v, want ErrBroken for a call that was sent", err, Sent(err))
	}
	if id := <-lost; id != b.cfg.Self() {
		t.Errorf("lost %+v", id)
	}

	// Nobody listens any more.
	if _, err := client.Call(t.Context(), echo, nil); err == nil || Sent(err) {
		t.Errorf("got %v, sent %v, want a failed call that was not sent", err, Sent(err))
	}

	// Forgetting the peer closes its client.
	a.Forget("b")
	if _, err := client.Call(t.Context(), echo, nil); !errors.Is(err, net.ErrClosed) || Sent(err) {
		t.Errorf("got %v, sent %v, want ErrClosed for a call that was not sent", err, Sent(err))
	}
}

// A port that is closed under load leaves no goroutine behind.
func TestCloseUnderLoad(t *testing.T) {
	before := runtime.NumGoroutine()
	for range 5 {
		b, a := openPort(t, named("b"), nil), openPort(t, named("a"), nil)
		client := clientFor(a, "b", b)

		// Each caller calls until the port is closed. The first answer shows that the load has begun.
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

// Reading frames from any input never panics, and never returns more bytes than the input has. A frame is a length (4
// bytes), a call number (8), a kind (1) and a body.
func FuzzFrame(f *testing.F) {
	const call, kind = 1, 2
	frame := func(length uint32, kindAndBody ...byte) []byte { // length counts the bytes that follow it
		b := binary.BigEndian.AppendUint32(nil, length)
		b = binary.BigEndian.AppendUint64(b, call)
		return append(b, kindAndBody...)
	}
	f.Add(frame(10, kind, 'x'))  // valid
	f.Add(frame(8))              // ends before its kind
	f.Add(frame(16<<20+1, kind)) // announces one byte more than the limit of 16 MiB
	f.Fuzz(func(t *testing.T, b []byte) {
		w := newWire(readOnly{Reader: bytes.NewReader(b)})
		for read := 0; ; {
			_, _, body, err := w.receive()
			if err != nil { // the input has ended, or is malformed
				return
			}
			read += frameHead + len(body)
			if read > len(b) {
				t.Fatalf("%d bytes out of %d", read, len(b))
			}
		}
	})
}
