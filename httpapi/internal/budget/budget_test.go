package budget

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"todod/server"
	"todod/server/nodeerr"
)

const (
	mib        = 1 << 20
	writeChunk = 64 << 10
)

// withDisk returns a budget whose files may be written, and withFullDisk one whose files may not.
func withDisk(t *testing.T, sizes Sizes) *Budget { return withRoom(t, sizes, nil) }
func withFullDisk(t *testing.T, sizes Sizes) *Budget {
	return withRoom(t, sizes, nodeerr.Refuse(nodeerr.DiskFull, "the disk is full"))
}

func withRoom(t *testing.T, sizes Sizes, writeErr error) *Budget {
	dir := t.TempDir()
	return New(sizes, func() (*server.Spool, error) { return server.NewSpool(dir, func(int64) error { return writeErr }) })
}

// pipeClient is a client at the other end of a pipe.
type pipeClient struct {
	reader *io.PipeReader
	writer *io.PipeWriter
	result chan error // of its request

	kernelSends      bool // its connection sends data, although no write returns
	ignoresInterrupt bool // as a blocked connection of HTTP/2 does
}

func newPipeClient() *pipeClient {
	reader, writer := io.Pipe()
	return &pipeClient{reader: reader, writer: writer, result: make(chan error, 1)}
}

func (c *pipeClient) LastSent() (time.Duration, bool) { return 0, c.kernelSends }
func (c *pipeClient) Disconnect()                     { c.reader.Close() }

func (c *pipeClient) Interrupt() {
	if !c.ignoresInterrupt {
		c.Disconnect()
	}
}

// serve parks an answer for the client, and delivers it in the background.
func (c *pipeClient) serve(t *testing.T, b *Budget, answer []byte) *pipeClient {
	t.Helper()
	share := b.NewShare(c)
	if err := share.Park(t.Context(), answer); err != nil {
		t.Fatalf("park an answer: %v", err)
	}
	go func() {
		defer share.Close()
		c.result <- share.Deliver(c.writer, writeChunk)
		c.writer.Close()
	}()
	synctest.Wait()
	return c
}

// wantRest reads the rest of the answer, and checks that its request has succeeded.
func (c *pipeClient) wantRest(t *testing.T, want []byte) {
	t.Helper()
	got, _ := io.ReadAll(c.reader)
	if err := <-c.result; err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %d bytes and %v, want the %d bytes of the answer", len(got), err, len(want))
	}
	synctest.Wait()
}

func (c *pipeClient) wantEvicted(t *testing.T) {
	t.Helper()
	if err := <-c.result; !errors.Is(err, ErrEvicted) {
		t.Errorf("the stalled request ended with %v, want ErrEvicted", err)
	}
}

func filled(letter byte, size int) []byte { return bytes.Repeat([]byte{letter}, size) }

func wantParked(t *testing.T, b *Budget, wantMemory, wantDisk int64) {
	t.Helper()
	if inMemory, onDisk := b.Parked(); inMemory != wantMemory || onDisk != wantDisk {
		t.Errorf("%d bytes are in memory and %d on disk, want %d and %d", inMemory, onDisk, wantMemory, wantDisk)
	}
}

func wantFull(t *testing.T, b *Budget, size int) {
	t.Helper()
	if err := b.NewShare(nil).Park(t.Context(), filled('x', size)); !errors.Is(err, ErrFull) {
		t.Errorf("parking gave %v, want ErrFull", err)
	}
}

func TestSizesFollowTheMemoryLimit(t *testing.T) {
	for limit, want := range map[int64]int64{
		192 * mib:     48 * mib,
		math.MaxInt64: 48 * mib, // no limit
		1 * mib:       Large,    // one request always fits
		64 << 30:      256 * mib,
	} {
		if got := SizesFor(limit).Work; got != want {
			t.Errorf("a limit of %d gives %d bytes for work, want %d", limit, got, want)
		}
	}
}

func TestLightReservationPassesLargeOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := withDisk(t, Sizes{Work: Large})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		holder := b.NewShare(nil)
		if err := holder.Reserve(ctx, 10*Large); err != nil {
			t.Fatalf("a request that is alone and larger than the budget got %v", err)
		}
		if err := holder.Reserve(ctx, Large); err != nil {
			t.Errorf("a second reservation of the same request gave %v, want it to do nothing", err)
		}

		from := &lender{free: Light + 1}
		if err := b.NewShare(nil).ReserveLight(ctx, Light+1, from); !errors.Is(err, ErrFull) {
			t.Errorf("a second large request got %v, want ErrFull", err)
		}
		light := b.NewShare(nil)
		if err := light.ReserveLight(ctx, Light, from); err != nil {
			t.Errorf("a light request got %v", err)
		}
		if err := b.NewShare(nil).ReserveLight(ctx, Light, from); !errors.Is(err, ErrFull) {
			t.Errorf("a light request that could not borrow got %v, want ErrFull", err)
		}
		light.Close()
		if from.free != Light+1 {
			t.Errorf("the lender has %d bytes, want all of them back", from.free)
		}

		holder.Close()
		if err := b.NewShare(nil).Reserve(t.Context(), Large); err != nil {
			t.Errorf("after the first has ended, a large request got %v", err)
		}
	})
}

type lender struct{ free int64 }

func (l *lender) Borrow(size int64) bool {
	if size > l.free {
		return false
	}
	l.free -= size
	return true
}

func (l *lender) Release(size int64) { l.free += size }

func TestAnswersWaitInMemoryAndThenInBoundedFiles(t *testing.T) {
	for name, sizes := range map[string]Sizes{
		"bytes": {Memory: mib, Disk: 2 * mib, Files: 100},
		"files": {Memory: mib, Disk: 100 * mib, Files: 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := withDisk(t, sizes)
				clients := map[byte]*pipeClient{}
				for _, letter := range []byte("abc") {
					clients[letter] = newPipeClient().serve(t, b, filled(letter, mib))
				}
				wantParked(t, b, mib, 2*mib)
				wantFull(t, b, mib)

				for letter, c := range clients {
					c.wantRest(t, filled(letter, mib))
				}
				wantParked(t, b, 0, 0)
				if b.files != 0 {
					t.Errorf("%d files are still counted", b.files)
				}
			})
		})
	}
}

func TestRequestThatIsAloneFitsWithAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := withFullDisk(t, Sizes{Memory: 1, Disk: 10 * mib, Files: 10})
		newPipeClient().serve(t, b, filled('a', mib)).wantRest(t, filled('a', mib))

		share := b.NewShare(nil)
		if err := errors.Join(share.Pin(t.Context(), mib), share.Park(t.Context(), filled('a', mib))); err != nil {
			t.Errorf("a request with pinned memory got %v", err)
		}
		wantFull(t, b, mib)
		share.Close()
		wantParked(t, b, 0, 0)
	})
}

// The buffer of a small answer returns to a pool, where another account may fill it.
func TestSmallAnswerIsCopied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pooled := filled('a', Small)
		c := newPipeClient().serve(t, withDisk(t, Sizes{}), pooled)
		copy(pooled, filled('b', Small))
		c.wantRest(t, filled('a', Small))
	})
}

func TestClientThatHasStalledLongestIsEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := withFullDisk(t, Sizes{Memory: 4 * mib, Disk: 10 * mib, Files: 10})
		answer := filled('a', mib)
		reading := newPipeClient().serve(t, b, answer)
		behindBuffer := newPipeClient()
		behindBuffer.kernelSends = true
		behindBuffer.serve(t, b, answer)
		time.Sleep(time.Minute)
		stalledFirst := newPipeClient().serve(t, b, answer)
		time.Sleep(time.Minute)
		stalledLater := newPipeClient().serve(t, b, answer)
		time.Sleep(time.Minute)
		_, _ = io.CopyN(io.Discard, reading.reader, writeChunk)
		synctest.Wait()

		newcomers := []*pipeClient{newPipeClient().serve(t, b, answer)}
		stalledFirst.wantEvicted(t)
		if len(stalledLater.result) > 0 {
			t.Error("two clients were evicted for the room of one")
		}
		newcomers = append(newcomers, newPipeClient().serve(t, b, answer))
		stalledLater.wantEvicted(t)

		// All others have made progress within StallLimit.
		time.Sleep(StallLimit - time.Millisecond)
		wantFull(t, b, mib)
		reading.wantRest(t, answer[writeChunk:])
		for _, c := range append(newcomers, behindBuffer) {
			c.wantRest(t, answer)
		}
		wantParked(t, b, 0, 0)
	})
}

func TestConnectionIsClosedIfAnInterruptHasNoEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := withFullDisk(t, Sizes{Memory: mib})
		blocked := newPipeClient()
		blocked.ignoresInterrupt = true
		blocked.serve(t, b, filled('a', mib))
		time.Sleep(StallLimit)

		newPipeClient().serve(t, b, filled('b', mib)).wantRest(t, filled('b', mib))
		blocked.wantEvicted(t)
	})
}

func TestBodiesWaitInMemoryAndInFiles(t *testing.T) {
	b := withDisk(t, Sizes{Memory: mib, Disk: mib, Files: 1})
	shares := map[byte]*Share{}
	for _, letter := range []byte("ab") {
		shares[letter] = b.NewShare(nil)
		tooLong := bytes.NewReader(filled(letter, 2*mib))
		if size, err := shares[letter].Receive(t.Context(), []byte("head"), tooLong, mib); size != mib || err != nil {
			t.Fatalf("received %d bytes and %v, want the limit of %d", size, err, mib)
		}
	}
	wantParked(t, b, mib, mib)

	for letter, share := range shares {
		want := append([]byte("head"), filled(letter, mib-len("head"))...)
		if got, err := share.Take(); err != nil || !bytes.Equal(got, want) {
			t.Errorf("the body of %c has %d bytes and %v, want what was sent", letter, len(got), err)
		}
	}
	wantParked(t, b, 0, 0)
}

func TestStalledSenderIsEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := withFullDisk(t, Sizes{Memory: mib})
		sender := newPipeClient()
		sender.kernelSends = true // what the node sends says nothing about a body
		go func() {
			share := b.NewShare(sender)
			defer share.Close()
			_, err := share.Receive(t.Context(), nil, sender.reader, mib)
			sender.result <- err
		}()
		time.Sleep(StallLimit)

		newPipeClient().serve(t, b, filled('a', mib)).wantRest(t, filled('a', mib))
		sender.wantEvicted(t)
	})
}
