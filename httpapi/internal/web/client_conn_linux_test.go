package web

import (
	"errors"
	"net"
	"os"
	"testing"
	"time"
)

// The time of the last data says something about a blocked write only while data waits in the socket.
func TestLastSentIsKnownWhileDataWaits(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	conn, err := net.Dial("tcp", listener.Addr().String()) // nobody reads from the other end
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, known := lastSent(conn); known {
		t.Error("the time is known although no data waits")
	}

	began := time.Now()
	chunk := make([]byte, StreamChunk)
	for err == nil {
		_ = conn.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
		_, err = conn.Write(chunk)
	}
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal(err)
	}
	const kernelTick = 10 * time.Millisecond
	if ago, known := lastSent(conn); !known || ago > time.Since(began)+kernelTick {
		t.Errorf("got %v and known=%t, want a known time since the first write", ago, known)
	}
}
