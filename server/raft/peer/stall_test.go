package peer

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// pipeClient returns a client and the far end of its connection.
func pipeClient(t *testing.T) (c *Client, far net.Conn) {
	near, far := net.Pipe()
	t.Cleanup(func() { far.Close() })
	conn := newCallConn(near, named("b"))
	go conn.read()
	return &Client{conn: conn, closed: true}, far // closed prevents a redial
}

// readCalls reads calls until the connection ends and puts their numbers into a channel.
func readCalls(far net.Conn) <-chan uint64 {
	calls := make(chan uint64, 100)
	go func() {
		defer close(calls)
		for w := newWire(far); ; {
			call, _, _, err := w.receive()
			if err != nil {
				return
			}
			calls <- call
		}
	}()
	return calls
}

// keepPinging makes unanswered calls with a one-second timeout until the test ends.
func keepPinging(t *testing.T, c *Client) {
	done := make(chan struct{})
	t.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		for t.Context().Err() == nil {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			_, _ = c.Call(ctx, 4, nil)
			cancel()
			time.Sleep(250 * time.Millisecond)
		}
	}()
}

// A long reply that trickles in over a slow link counts as activity. Calls that time out behind it do not close the stream.
func TestSlowReplyKeepsStreamOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, far := pipeClient(t)
		calls := readCalls(far)
		const bodySize = 50_000
		got := make(chan error, 1)
		go func() {
			b, err := c.Call(context.Background(), 1, nil)
			if err == nil && len(b) != bodySize {
				err = errors.New("cut short")
			}
			got <- err
		}()

		// The reply is one frame: its length, the number of the call, a kind and the body.
		reply := binary.BigEndian.AppendUint32(nil, bodySize+frameHead-lengthSize)
		reply = append(binary.BigEndian.AppendUint64(reply, <-calls), 0)
		reply = append(reply, make([]byte, bodySize)...)

		// Send it in small pieces, while pings with a timeout of one second get no answer.
		keepPinging(t, c)
		for len(reply) > 0 { // 5 seconds
			n := min(1000, len(reply))
			if _, err := far.Write(reply[:n]); err != nil {
				t.Fatalf("%d bytes before the end: %v", len(reply), err)
			}
			reply = reply[n:]
			time.Sleep(100 * time.Millisecond)
		}
		if err := <-got; err != nil {
			t.Error(err)
		}
	})
}

// On a silent connection, the first call that times out closes the connection. The other pending calls then fail.
func TestStalledStreamIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, far := pipeClient(t)
		readCalls(far)
		time.Sleep(time.Millisecond) // connecting also counts as activity
		keepPinging(t, c)
		began := time.Now()
		if _, err := c.Call(context.Background(), 1, nil); !errors.Is(err, ErrBroken) || !Sent(err) {
			t.Errorf("got %v, sent %v, want ErrBroken for a call that was sent", err, Sent(err))
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("closed after %s", took)
		}
	})
}

// A call with a very short deadline does not close the stream.
func TestShortDeadlineKeepsStreamOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, far := pipeClient(t)
		readCalls(far)
		for range 100 {
			ctx, cancel := context.WithTimeout(context.Background(), stallTimeout/2)
			if _, err := c.Call(ctx, 1, nil); !errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("the call gave %v, want DeadlineExceeded", err)
			}
			cancel()
		}
		if !c.conn.alive() {
			t.Error("the stream was closed")
		}
	})
}

// A write on a Raft stream fails after streamTimeout if the peer reads nothing, as when its machine has vanished. The
// limit applies to each write, so a slow peer keeps its stream.
func TestBlockedWriteTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe() // unbuffered, so a write blocks until the far end reads
		defer far.Close()
		d := &dialled{Conn: near, port: &Port{}} // the stream as Raft gets it from a dial

		// Writes succeed while the peer reads each just before the timeout.
		go func() {
			for range 10 {
				time.Sleep(streamTimeout - time.Second)
				if _, err := far.Read(make([]byte, 1)); err != nil {
					t.Error(err)
				}
			}
		}()
		for range 10 {
			if _, err := d.Write([]byte{1}); err != nil {
				t.Fatal(err)
			}
		}

		// The peer reads no more. The next write times out, and closes the stream.
		began := time.Now()
		if n, err := d.Write([]byte{1}); err == nil {
			t.Errorf("wrote %d bytes, want a timeout", n)
		}
		if took := time.Since(began); took != streamTimeout {
			t.Errorf("the write failed after %s, want %s", took, streamTimeout)
		}
		if _, err := far.Read(make([]byte, 1)); err == nil {
			t.Error("the stream is still open")
		}
	})
}

// A download takes as long as its reply keeps arriving, and ends after streamTimeout of silence.
func TestDownloadFollowsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bulk, far := pipeClient(t)
		c, calls := &Client{bulk: bulk}, readCalls(far)

		// Each byte of the reply arrives just before the timeout.
		const bodySize = 10
		go func() {
			reply := binary.BigEndian.AppendUint32(nil, bodySize+frameHead-lengthSize)
			reply = binary.BigEndian.AppendUint64(reply, <-calls) // the number of the call
			reply = append(reply, make([]byte, 1+bodySize)...)    // the kind and the body
			for _, b := range reply {
				time.Sleep(streamTimeout - time.Second)
				_, _ = far.Write([]byte{b}) // Download reports a failure
			}
		}()
		if b, err := c.Download(t.Context(), 1, nil); err != nil || len(b) != bodySize {
			t.Fatalf("%d bytes, %v", len(b), err)
		}

		// The second download gets no reply.
		time.Sleep(time.Second)
		began := time.Now()
		if _, err := c.Download(t.Context(), 1, nil); err == nil || time.Since(began) != streamTimeout {
			t.Errorf("without a reply: %v after %v", err, time.Since(began))
		}
	})
}

// A peer that hangs gets one window of a large write, which then fails as a blocked one does.
func TestPacedWriteToHungPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, far := pipeClient(t)
		c.port = &Port{ctx: t.Context()}
		readCalls(far)
		began := time.Now()
		n, err := c.writePaced(t.Context(), nil, make([]byte, 1<<20), func(b []byte) (int, error) { return len(b), nil })
		if took := time.Since(began); !errors.Is(err, errNoProgress) || n != firstWindow || took != streamTimeout {
			t.Errorf("wrote %d bytes in %v: %v", n, took, err)
		}
	})
}
