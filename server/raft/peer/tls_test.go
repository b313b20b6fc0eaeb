package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"
)

// A node that was removed is refused, even if it tries to resume an earlier TLS session. The key of a resumed session would not
// be checked again.
func TestRemovedNodeResumesNoSession(t *testing.T) {
	var removed atomic.Bool
	b := openPort(t, named("b"), func(cfg *Config) {
		cfg.Admit = func(context.Context, Identity, bool) *Refused {
			if removed.Load() {
				return refuse(Removed, "node a was removed")
			}
			return nil
		}
	})

	// Unlike a real node, this caller offers to resume sessions.
	key, folder := newKey(t)
	cfg := tlsConfig(key)
	cfg.SessionTicketsDisabled = false
	cfg.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	cfg.ServerName = "b"
	from := named("a")
	from.Folder = folder

	// It connects twice, and is removed in between.
	for _, want := range []Reason{Welcome, Removed} {
		conn, err := tls.Dial("tcp", b.cfg.Self().Addr, cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := conn.Write((&hello{kind: streamCalls, from: from, text: "b"}).encode()); err != nil {
			t.Fatal(err)
		}

		h, err := readHello(conn, maxHello)
		if err != nil || Reason(h.kind) != want || conn.ConnectionState().DidResume {
			t.Errorf("want reason %d: %+v, %v, resumed %v", want, h, err, conn.ConnectionState().DidResume)
		}
		removed.Store(true)
	}
}

// A removal between the handshake and the first use of a stream ends that stream, too.
func TestRemovedDuringTheHandshake(t *testing.T) {
	b := openPort(t, named("b"), nil)
	asked := 0
	a := openPort(t, named("a"), func(cfg *Config) {
		cfg.Admit = func(context.Context, Identity, bool) *Refused {
			asked++
			if asked == 1 { // in the handshake; the second check follows it
				return nil
			}
			return refuse(Removed, "node b was removed")
		}
	})
	a.Learn("b", Logged, b.cfg.Self().Addr)
	_, err := a.RaftLayer().Dial("b", time.Minute)
	refused, isRefusal := errors.AsType[*Refused](err)
	if !isRefusal || refused.Reason != Removed {
		t.Errorf("dialling gave %v, want the refusal Removed", err)
	}
}

// Keys have no dates: nodes whose clocks are centuries apart talk to each other.
func TestKeysDoNotExpire(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	configInYear := func(year int) *tls.Config {
		key, _ := newKey(t)
		cfg := tlsConfig(key)
		cfg.Time = func() time.Time { return time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC) }
		return cfg
	}
	for _, years := range [][2]int{{1960, 2026}, {2026, 12000}} { // of the server and the client
		accepted := make(chan error, 1)
		go func() {
			conn, err := l.Accept()
			if err == nil {
				err = tls.Server(conn, configInYear(years[0])).Handshake()
			}
			accepted <- err
		}()
		conn, err := tls.Dial("tcp", l.Addr().String(), configInYear(years[1]))
		if err := errors.Join(err, <-accepted); err != nil {
			t.Errorf("the handshake between the years %d failed: %v", years, err)
			continue
		}
		conn.Close()
	}
}

// Pending handshakes are limited for each unknown host, and in total. At a limit, strangers replace each other, and
// never a caller from the host of a member.
func TestUnknownHostsDoNotEvictMembers(t *testing.T) {
	p := &Port{memberHosts: map[string]string{"member": "n1"}}
	call := func(host string) bool { // begins a handshake, and reports whether there was room
		conn, far := net.Pipe()
		t.Cleanup(func() { far.Close() })
		ok := p.makeRoom(host)
		if ok {
			p.pending = append(p.pending, pendingConn{conn, host})
		}
		return ok
	}
	count := func(host string) (n int) {
		for _, pending := range p.pending {
			if pending.host == host {
				n++
			}
		}
		return n
	}

	// The limit for one host applies only to strangers.
	for range 2 * maxPerHost {
		call("stranger")
		call("member")
	}
	if got := count("stranger"); got != maxPerHost || count("member") != 2*maxPerHost {
		t.Errorf("%d handshakes of one stranger and %d of a member", got, count("member"))
	}

	// Many different strangers fill the table, and evict no member.
	for i := range 2 * maxHandshakes {
		call(fmt.Sprint("stranger", i))
	}
	if len(p.pending) != maxHandshakes || count("member") != 2*maxPerHost {
		t.Errorf("%d handshakes, %d of a member", len(p.pending), count("member"))
	}

	// The member evicts all strangers. Then only the member finds room.
	for range maxHandshakes {
		if !call("member") {
			t.Fatal("strangers keep a member out")
		}
	}
	if call("stranger") || !call("member") || len(p.pending) != maxHandshakes {
		t.Errorf("a stranger replaced a member; %d handshakes", len(p.pending))
	}
}
