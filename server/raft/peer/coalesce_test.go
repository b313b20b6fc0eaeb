package peer

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"testing"
)

// countingConn counts the writes to a connection, and fails them on request.
type countingConn struct {
	net.Conn
	writes int
	err    error
}

func (c *countingConn) Write(b []byte) (int, error) {
	c.writes++
	if c.err != nil {
		return 0, c.err
	}
	return c.Conn.Write(b)
}

// dialedPair returns the dialing end of a TLS connection with its socket, and a function that returns all that has
// arrived when the connection ends.
func dialedPair(t *testing.T) (conn secureConn, socket *countingConn, arrived func() []byte) {
	near, far := net.Pipe()
	t.Cleanup(func() { near.Close() })
	key, _ := newKey(t)
	received := make(chan []byte, 1)
	go func() {
		all, _ := io.ReadAll(tls.Server(far, tlsConfig(key)))
		received <- all
	}()

	socket = &countingConn{Conn: near}
	conn = secureConn{tls.Client(&coalescingConn{Conn: socket}, tlsConfig(key))}
	if err := conn.Handshake(); err != nil {
		t.Fatal(err)
	}
	return conn, socket, func() []byte { return <-received }
}

func TestLongWriteTakesOneSystemCall(t *testing.T) {
	conn, socket, arrived := dialedPair(t)
	var sent []byte
	for i, size := range []int{1, 500_000, tlsRecord + 1, 100, maxPiece} {
		message := bytes.Repeat([]byte{byte(i)}, size)
		socket.writes = 0
		if n, err := conn.Write(message); n != size || err != nil || socket.writes != 1 {
			t.Errorf("a write of %d bytes gave %d, %v in %d calls, want one call", size, n, err, socket.writes)
		}
		sent = append(sent, message...)
	}

	conn.Close()
	if got := arrived(); !bytes.Equal(got, sent) {
		t.Errorf("%d bytes arrived, which differ from the %d that were sent", len(got), len(sent))
	}
}

// Nothing may follow the records that were lost.
func TestFailedLongWriteEndsTheConnection(t *testing.T) {
	conn, socket, arrived := dialedPair(t)
	timeout := errors.New("a timeout")
	socket.err = timeout
	if _, err := conn.Write(make([]byte, maxPiece)); !errors.Is(err, timeout) {
		t.Errorf("the write gave %v, want the socket's error", err)
	}

	socket.err = nil
	if _, err := conn.Write([]byte("next")); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("the next write gave %v, want a closed connection", err)
	}
	if got := arrived(); len(got) > 0 {
		t.Errorf("%d bytes arrived, want none", len(got))
	}
}
