package peer

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"todod/deploy/need"
)

// dropPackets makes the kernel drop all packets that arrive for a TCP connection, like a firewall that has lost the
// connection's state. It attaches a socket filter (BPF) for that, and skips the test if the system does not permit it.
func dropPackets(t *testing.T, conn net.Conn) {
	t.Helper()
	raw, err := conn.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}

	// A filter returns how many bytes of a packet to keep. This one is the single instruction "return the constant 0".
	dropAll := []unix.SockFilter{{Code: unix.BPF_RET | unix.BPF_K}}
	program := &unix.SockFprog{Len: 1, Filter: &dropAll[0]}
	var attachErr error
	err = raw.Control(func(fd uintptr) {
		attachErr = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, program)
	})
	if errors.Is(attachErr, unix.EPERM) {
		need.Skip(t, need.Root())
	} else if err != nil || attachErr != nil {
		t.Fatalf("attaching the filter that drops packets failed: %v, %v", err, attachErr)
	}
}

// A connection with a dead path closes soon, whether idle or not. A connection whose peer merely does not read stays open.
func TestDeadPath(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for name, c := range map[string]struct{ sends, dies bool }{
		"sends":                              {sends: true, dies: true},
		"waits":                              {dies: true},
		"sends to a peer that does not read": {sends: true},
	} {
		t.Run(name, func(t *testing.T) {
			here, err := net.Dial("tcp", l.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			there, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { here.Close(); there.Close() })
			t.Parallel() // from here on they wait

			if err := watchPath(here); err != nil {
				t.Fatal(err)
			}
			if c.dies {
				dropPackets(t, there)
			}
			if c.sends {
				if _, err := io.WriteString(here, "x"); err != nil {
					t.Fatal(err)
				}
			}

			// The kernel ends a read on a dead path. On a live path, the read lasts until its own deadline.
			wait, want := time.Minute, error(syscall.ETIMEDOUT)
			if !c.dies {
				wait, want = 2*(probeEvery+pathTimeout), os.ErrDeadlineExceeded
			}
			here.SetReadDeadline(time.Now().Add(wait))
			_, err = here.Read(make([]byte, 1))
			if !errors.Is(err, want) {
				t.Errorf("the read ended with %v, want %v", err, want)
			}
		})
	}
}

// unsentBytes, by which large writes are paced, sees the bytes that wait in the TCP socket below a TLS connection.
func TestUnsentBytes(t *testing.T) {
	b, a := openPort(t, named("b"), nil), openPort(t, named("a"), nil)
	b.RaftLayer() // it accepts and reads nothing
	a.Learn("b", Logged, b.cfg.Self().Addr)
	stream, err := a.RaftLayer().Dial("b", time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	conn := newCallConn(stream.(*dialled).Conn, named("b")).Conn

	if n := unsentBytes(conn); n != 0 {
		t.Errorf("%d bytes before a write", n)
	}

	// b reads nothing, so bytes must pile up. If unsentBytes missed them, a write would block and fail the test.
	for unsentBytes(conn) == 0 {
		if _, err := conn.Write(make([]byte, minPiece)); err != nil {
			t.Fatal(err)
		}
	}
}

// Both ends of a TLS connection between peers set the TCP options with which the kernel detects a dead path.
func TestPathsAreWatchedBelowTLS(t *testing.T) {
	b, a := openPort(t, named("b"), nil), openPort(t, named("a"), nil)
	called := b.RaftLayer()
	a.Learn("b", Logged, b.cfg.Self().Addr)
	if _, err := a.RaftLayer().Dial("b", time.Minute); err != nil {
		t.Fatal(err)
	}
	if _, err := called.Accept(); err != nil {
		t.Fatal(err)
	}

	for _, p := range []*Port{a, b} {
		p.mu.Lock()
		defer p.mu.Unlock()
		if len(p.conns) != 1 {
			t.Fatalf("%d connections", len(p.conns))
		}
		for conn := range p.conns {
			socket := conn.(secureConn).NetConn()
			if dialed, ok := socket.(*coalescingConn); ok {
				socket = dialed.Conn
			}
			raw, err := socket.(syscall.Conn).SyscallConn()
			if err != nil {
				t.Fatal(err)
			}
			for _, o := range []struct{ level, name, want int }{
				{unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1},
				{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, int(probeEvery.Seconds())},
				{unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(pathTimeout.Milliseconds())},
			} {
				if err := raw.Control(func(fd uintptr) {
					if got, err := unix.GetsockoptInt(int(fd), o.level, o.name); err != nil || got != o.want {
						t.Errorf("option %d is %d (%v), want %d", o.name, got, err, o.want)
					}
				}); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}
