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

// connected returns a client and the far end of its connection.
func connected(t *testing.T) (c *Client, far net.Conn) {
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

// ping makes unanswered calls with a one-second timeout until the test ends.
func ping(t *testing.T, c *Client) {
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
		c, far := connected(t)
		calls := readCalls(far)
		got := make(chan error, 1)
		go func() {
			b, err := c.Call(context.Background(), 1, nil)
			if err == nil && len(b) != 50_000 {
				err = errors.New("cut short")
			}
			got <- err
		}()
		reply := binary.BigEndian.AppendUint32(nil, 50_000+frameHead-4)
		reply = append(binary.BigEndian.AppendUint64(reply, <-calls), 0)
		reply = append(reply, make([]byte, 50_000)...)
		ping(t, c)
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
		c, far := connected(t)
		readCalls(far)
		time.Sleep(time.Millisecond) // connecting also counts as activity
		ping(t, c)
		began := time.Now()
		if _, err := c.Call(context.Background(), 1, nil); !errors.Is(err, ErrBroken) || !Sent(err) {
			t.Errorf("%v, sent %v", err, Sent(err))
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("closed after %s", took)
		}
	})
}

// A call with a very short deadline does not close the stream.
func TestShortDeadlineKeepsStreamOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, far := connected(t)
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

// A Raft write to a vanished machine fails after streamTimeout, whatever its size.
func TestBlockedWriteTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer far.Close()
		d := &dialled{Conn: near, port: &Port{}}
		go func() {
			for range 10 {
				time.Sleep(streamTimeout - time.Second) // slow, and alive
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
		began := time.Now()
		if n, err := d.Write([]byte{1}); err == nil {
			t.Errorf("wrote %d bytes, want a timeout", n)
		}
		if took := time.Since(began); took != streamTimeout {
			t.Errorf("closed after %s", took)
		}
		if _, err := far.Read(make([]byte, 1)); err == nil {
			t.Error("the stream is still open")
		}
	})
}

// A download takes as long as its reply keeps arriving, and ends after streamTimeout of silence.
func TestDownloadFollowsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bulk, far := connected(t)
		c, calls := &Client{bulk: bulk}, readCalls(far)
		go func() {
			reply := binary.BigEndian.AppendUint32(nil, 10+frameHead-4)
			for _, b := range append(binary.BigEndian.AppendUint64(reply, <-calls), make([]byte, 1+10)...) {
				time.Sleep(streamTimeout - time.Second)
				_, _ = far.Write([]byte{b}) // Download reports a failure
			}
		}()
		if b, err := c.Download(t.Context(), 1, nil); err != nil || len(b) != 10 {
			t.Fatalf("%d bytes, %v", len(b), err)
		}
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
		c, far := connected(t)
		c.port = &Port{ctx: t.Context()}
		readCalls(far)
		began := time.Now()
		n, err := c.writePaced(t.Context(), nil, make([]byte, 1<<20), func(b []byte) (int, error) { return len(b), nil })
		if took := time.Since(began); !errors.Is(err, errNoProgress) || n != firstWindow || took != streamTimeout {
			t.Errorf("wrote %d bytes in %v: %v", n, took, err)
		}
	})
}
