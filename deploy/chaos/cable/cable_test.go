package cable

import (
	"io"
	"net"
	"os"
	"runtime"
	"testing"
	"time"

	"todod/deploy/need"
)

// Both ends are in this process, so the order in which the proxies ask for the pid decides which node dials: one has a pid,
// the other has none.
func pair(t *testing.T) (c *Net, dial func() net.Conn, accepted <-chan net.Conn) {
	t.Helper()
	if runtime.GOOS != "linux" {
		need.Skip(t, need.Linux())
	}
	c = New()
	t.Cleanup(c.Close)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	if _, err := c.Plug("a", "127.0.0.1:0", "127.0.0.1:1", os.Getpid); err != nil {
		t.Fatal(err)
	}
	addr, err := c.Plug("b", "127.0.0.1:0", l.Addr().String(), func() int { return 0 })
	if err != nil {
		t.Fatal(err)
	}
	conns := make(chan net.Conn, 10)
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			conns <- conn
		}
	}()
	return c, func() net.Conn {
		t.Helper()
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		return conn
	}, conns
}

func send(t *testing.T, conn net.Conn, text string) {
	t.Helper()
	if _, err := conn.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
}

// wantRead expects to read want before the timeout. If want is "", nothing may arrive.
func wantRead(t *testing.T, conn net.Conn, most time.Duration, want string) {
	t.Helper()
	conn.SetReadDeadline(time.Now().Add(most))
	b := make([]byte, 100)
	n, err := conn.Read(b)
	if string(b[:n]) != want || want != "" && err != nil {
		t.Fatalf("got %q (%v), want %q", b[:n], err, want)
	}
}

const soon, never = 20 * time.Second, 100 * time.Millisecond

// A cut blocks one direction only and resets nothing. After it is healed, everything that was sent arrives, the end of the
// connection included.
func TestCutOneWay(t *testing.T) {
	c, dial, accepted := pair(t)
	a := dial()
	send(t, a, "1")
	b := <-accepted
	wantRead(t, b, soon, "1")
	c.Set("a", "b", Link{Cut: true})
	send(t, a, "2")
	send(t, b, "3")
	wantRead(t, a, soon, "3")
	wantRead(t, b, never, "")
	a.Close()
	wantRead(t, b, never, "")
	c.Heal()
	wantRead(t, b, soon, "2")
	b.SetReadDeadline(time.Now().Add(soon))
	if _, err := b.Read(make([]byte, 1)); err != io.EOF {
		t.Errorf("after the peer closed: got %v, want EOF", err)
	}
}

func TestDelay(t *testing.T) {
	c, dial, accepted := pair(t)
	a := dial()
	send(t, a, "1")
	b := <-accepted
	wantRead(t, b, soon, "1")
	c.Set("a", "b", Link{Delay: 150 * time.Millisecond})
	began := time.Now()
	send(t, a, "2")
	wantRead(t, b, soon, "2")
	if took := time.Since(began); took < 150*time.Millisecond {
		t.Errorf("a delay of 150 ms took %v", took)
	}
	send(t, b, "3")
	wantRead(t, a, soon, "3")
}

// A short message on another connection waits behind a long one. The way back has no limit.
func TestRateIsShared(t *testing.T) {
	c, dial, accepted := pair(t)
	var near, far [2]net.Conn
	for i := range near {
		near[i] = dial()
		send(t, near[i], "1")
		far[i] = <-accepted
		wantRead(t, far[i], soon, "1")
	}
	c.Set("a", "b", Link{Rate: 100_000})
	began := time.Now()
	send(t, near[0], string(make([]byte, 50_000)))
	if _, err := io.ReadFull(far[0], make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	send(t, far[1], "2")
	wantRead(t, near[1], soon, "2")
	send(t, near[1], "3")
	wantRead(t, far[1], soon, "3")
	if took := time.Since(began); took < 300*time.Millisecond { // the first read of the proxy has more than 30,000 bytes
		t.Errorf("a message passed 50,000 bytes at 100,000 a second in %v", took)
	}
	if _, err := io.ReadFull(far[0], make([]byte, 49_999)); err != nil || time.Since(began) < 500*time.Millisecond {
		t.Errorf("after %v: %v", time.Since(began), err)
	}
}

func TestResetAndPull(t *testing.T) {
	c, dial, accepted := pair(t)
	a := dial()
	send(t, a, "1")
	b := <-accepted
	wantRead(t, b, soon, "1")
	c.Reset("b")
	for _, conn := range []net.Conn{a, b} {
		conn.SetReadDeadline(time.Now().Add(soon))
		if _, err := conn.Read(make([]byte, 1)); err == nil {
			t.Error("a connection outlives its reset")
		}
	}
	addr := a.RemoteAddr().String()
	c.Pull("b")
	if conn, err := net.Dial("tcp", addr); err == nil {
		conn.Close()
		t.Error("dial succeeded after Pull")
	}
	if err := c.Push("b"); err != nil {
		t.Fatal(err)
	}
	again := dial()
	send(t, again, "4")
	wantRead(t, <-accepted, soon, "4")
}
