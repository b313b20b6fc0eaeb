package calls

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// testLink answers requests for parts through one queue.
type testLink struct {
	file     []byte
	partTime time.Duration // that a part needs to leave the queue
	trip     time.Duration

	mu           sync.Mutex
	emptyAt      time.Time
	longestQueue time.Duration
}

func (l *testLink) fetch(ctx context.Context, offset int64) ([]byte, error) {
	l.mu.Lock()
	queue := max(time.Until(l.emptyAt), 0) + l.partTime
	l.emptyAt = time.Now().Add(queue)
	l.longestQueue = max(l.longestQueue, queue)
	l.mu.Unlock()

	select {
	case <-time.After(queue + l.trip):
		return ReadPart(bytes.NewReader(l.file), offset), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (l *testLink) read(t *testing.T, size int) ([]byte, error) {
	return io.ReadAll(OpenFile(t.Context(), int64(size), l.fetch, func(int64) {}))
}

func randomFile(size int) []byte {
	file := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(file) // it never fails
	return file
}

func TestFileArrivesWhole(t *testing.T) {
	for _, size := range []int{0, 1, PartBytes - 1, PartBytes, PartBytes + 1, 20*PartBytes + 7} {
		synctest.Test(t, func(t *testing.T) {
			link := &testLink{file: randomFile(size), trip: time.Millisecond}
			got, err := link.read(t, size)
			if err != nil || !bytes.Equal(got, link.file) {
				t.Errorf("a file of %d bytes arrived changed, with %d bytes and the error %v", size, len(got), err)
			}
		})
	}
}

func TestFileOfAnotherSizeIsRefused(t *testing.T) {
	const size = 5*PartBytes + 7
	for _, sizeAtPeer := range []int{0, 2 * PartBytes, 2*PartBytes + 1, size - 1, size + 1} {
		synctest.Test(t, func(t *testing.T) {
			link := &testLink{file: randomFile(sizeAtPeer), trip: time.Millisecond}
			if _, err := link.read(t, size); !errors.Is(err, ErrNoPart) {
				t.Errorf("reading %d bytes of a file of %d gave %v, want ErrNoPart", size, sizeAtPeer, err)
			}
		})
	}
}

// A bufio.Reader reads on after an error that Peek has returned.
func TestFileEndsAtItsFirstError(t *testing.T) {
	errLost := errors.New("the connection broke")
	fetch := func(_ context.Context, offset int64) ([]byte, error) {
		if offset == PartBytes {
			return nil, errLost
		}
		return make([]byte, PartBytes), nil
	}
	file := OpenFile(t.Context(), 4*PartBytes, fetch, func(int64) {})

	for _, want := range []int{PartBytes, 0} {
		if got, err := io.ReadAll(file); len(got) != want || !errors.Is(err, errLost) {
			t.Errorf("read %d bytes and got %v, want %d bytes and the error of the second part", len(got), err, want)
		}
	}
}

// Other replies wait in the same queue. The window can double once before a part takes over a second, and concurrent requests
// can swap places. So the queue holds at most two seconds and a part. Parts that take over a second come one at a time.
func TestFileKeepsTheQueueShort(t *testing.T) {
	file := randomFile(40 * PartBytes)
	for partTime := 10 * time.Millisecond; partTime < 3*time.Second; partTime *= 2 {
		synctest.Test(t, func(t *testing.T) {
			link := &testLink{file: file, partTime: partTime, trip: 200 * time.Millisecond}
			if _, err := link.read(t, len(file)); err != nil {
				t.Fatal(err)
			}

			limit := 2*time.Second + partTime
			if partTime > time.Second {
				limit = partTime
			}
			if link.longestQueue > limit {
				t.Errorf("parts of %v made a queue of %v, want at most %v", partTime, link.longestQueue, limit)
			}
		})
	}
}
