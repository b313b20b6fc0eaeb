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
	b := port(t, named("b"), func(cfg *Config) {
		cfg.Admit = func(context.Context, Identity, bool) *Refused {
			if removed.Load() {
				return refuse(Removed, "node a was removed")
			}
			return nil
		}
	})
	key, folder := newKey(t)
	cfg := tlsConfig(key)
	cfg.SessionTicketsDisabled, cfg.ClientSessionCache, cfg.ServerName = false, tls.NewLRUClientSessionCache(1), "b"
	from := named("a")
	from.Folder = folder
	for _, want := range []Reason{Welcome, Removed} {
		conn, err := tls.Dial("tcp", b.cfg.Self().Addr, cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := conn.Write((&hello{kind: streamCalls, from: from, text: "b"}).encode()); err != nil {
			t.Fatal(err)
		}
		if h, err := readHello(conn, maxHello); err != nil || Reason(h.kind) != want || conn.ConnectionState().DidResume {
			t.Errorf("want reason %d: %+v, %v, resumed %v", want, h, err, conn.ConnectionState().DidResume)
		}
		removed.Store(true)
	}
}

// A removal between the handshake and the first use of a stream ends that stream, too.
func TestRemovedDuringTheHandshake(t *testing.T) {
	b := port(t, named("b"), nil)
	asked := 0
	a := port(t, named("a"), func(cfg *Config) {
		cfg.Admit = func(context.Context, Identity, bool) *Refused {
			if asked++; asked == 1 {
				return nil
			}
			return refuse(Removed, "node b was removed")
		}
	})
	a.Learn("b", Logged, b.cfg.Self().Addr)
	var refused *Refused
	if _, err := a.RaftLayer().Dial("b", time.Minute); !errors.As(err, &refused) || refused.Reason != Removed {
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
	at := func(year int) *tls.Config {
		key, _ := newKey(t)
		cfg := tlsConfig(key)
		cfg.Time = func() time.Time { return time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC) }
		return cfg
	}
	for _, years := range [][2]int{{1960, 2026}, {2026, 12000}} {
		called := make(chan error, 1)
		go func() {
			conn, err := l.Accept()
			if err == nil {
				err = tls.Server(conn, at(years[0])).Handshake()
			}
			called <- err
		}()
		conn, err := tls.Dial("tcp", l.Addr().String(), at(years[1]))
		if err := errors.Join(err, <-called); err != nil {
			t.Errorf("the handshake between the years %d failed: %v", years, err)
			continue
		}
		conn.Close()
	}
}

// Strangers replace each other, and never a caller from the host of a member.
func TestUnknownHostsDoNotEvictMembers(t *testing.T) {
	p := &Port{memberHosts: map[string]string{"member": "n1"}}
	call := func(host string) bool {
		conn, far := net.Pipe()
		t.Cleanup(func() { far.Close() })
		ok := p.makeRoom(host)
		if ok {
			p.pending = append(p.pending, pendingConn{conn, host})
		}
		return ok
	}
	count := func(host string) (n int) {
		for _, g := range p.pending {
			if g.host == host {
				n++
			}
		}
		return n
	}
	for range 2 * maxPerHost {
		call("stranger")
		call("member")
	}
	if got := count("stranger"); got != maxPerHost || count("member") != 2*maxPerHost {
		t.Errorf("%d handshakes of one stranger and %d of a member", got, count("member"))
	}
	for i := range 2 * maxHandshakes {
		call(fmt.Sprint("stranger", i))
	}
	if len(p.pending) != maxHandshakes || count("member") != 2*maxPerHost {
		t.Errorf("%d handshakes, %d of a member", len(p.pending), count("member"))
	}
	for range maxHandshakes {
		if !call("member") {
			t.Fatal("strangers keep a member out")
		}
	}
	if call("stranger") || !call("member") || len(p.pending) != maxHandshakes {
		t.Errorf("a stranger replaced a member; %d handshakes", len(p.pending))
	}
}
