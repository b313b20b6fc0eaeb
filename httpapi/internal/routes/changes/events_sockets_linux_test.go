package changes

import (
	"io"
	"net"
	"testing"
	"time"

	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/web"
)

// What a stalled client can still read after it was cut off has waited in the sockets.
func TestStalledStreamLeavesLittleInItsSocket(t *testing.T) {
	w := apitest.NewWorld(t, func(c *web.Config) { c.StreamTimeout = 200 * time.Millisecond })
	writeLargeChanges(w, 20)
	conn := w.Dial()
	if err := conn.(*net.TCPConn).SetReadBuffer(64 << 10); err != nil {
		t.Fatal(err)
	}
	io.WriteString(conn, "GET /v1/events?since=0 HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
	feeds := &streams.Of(w.Srv).feeds
	apitest.WaitUntil(t, "the stream to begin", func() bool { return feeds.Followers() == 1 })
	apitest.WaitUntil(t, "the stream to be closed", func() bool { return feeds.Followers() == 0 })

	if waited, _ := io.Copy(io.Discard, conn); waited > 384<<10 {
		t.Errorf("%d bytes waited for the client, want little more than the 128 KiB of its own buffer", waited)
	}
}
