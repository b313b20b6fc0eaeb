package calls

import (
	"context"
	"errors"
	"io"
	"time"
)

const (
	// PartBytes is the size of the parts in which a file is sent. Both nodes count on it: never change it.
	PartBytes = 256 << 10
	// maxWindow is the most parts that are requested at once. They are 14 MB a second at a round trip of 300 ms.
	maxWindow = 16
	// windowTime is how long a part may take before the window shrinks. Other replies on its connection wait about as long.
	windowTime = time.Second
)

// ErrNoPart is returned when a peer answers with less or more than a part, as it does once it has dropped the file.
var ErrNoPart = errors.New("the download broke off")

// ReadPart returns the part of a file that begins at an offset, or nil if the file cannot be read.
func ReadPart(file io.ReaderAt, at int64) []byte {
	b := make([]byte, PartBytes)
	n, err := file.ReadAt(b, at)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil
	}
	return b[:n]
}

// File reads a file of a peer. It requests a window of parts ahead, so that a long round trip does not limit its rate.
// It must not be used concurrently.
type File struct {
	ctx      context.Context
	size     int64
	fetch    func(ctx context.Context, offset int64) ([]byte, error)
	progress func(received int64)

	window    int
	requested int64       // bytes
	received  int64       // bytes
	pending   []chan part // in the order of the file
	unread    []byte
	err       error // a later part must not follow a missing one
}

// part is the answer to one request.
type part struct {
	data []byte
	took time.Duration
	err  error
}

// OpenFile returns a reader of size bytes. fetch asks the peer for ReadPart, and is called concurrently. progress is called
// after each part. Cancel ctx to end the requests that are still under way.
func OpenFile(
	ctx context.Context,
	size int64,
	fetch func(ctx context.Context, offset int64) ([]byte, error),
	progress func(received int64),
) *File {
	return &File{ctx: ctx, size: size, fetch: fetch, progress: progress, window: 1}
}

// Read implements io.Reader. It fails with ErrNoPart, or with the error of fetch.
func (f *File) Read(b []byte) (int, error) {
	if len(f.unread) == 0 && f.err == nil {
		f.err = f.receivePart()
	}

	n := copy(b, f.unread)
	f.unread = f.unread[n:]
	return n, f.err
}

// receivePart waits for the next part, and resizes the window by the time that it took.
func (f *File) receivePart() error {
	if f.received >= f.size {
		return io.EOF
	}

	f.fillWindow()
	next := <-f.pending[0]
	f.pending = f.pending[1:]
	if next.err != nil {
		return next.err
	}
	if int64(len(next.data)) != min(PartBytes, f.size-f.received) {
		return ErrNoPart
	}

	if next.took < windowTime {
		f.window = min(f.window+1, maxWindow)
	} else {
		f.window = max(f.window-1, 1)
	}

	f.unread = next.data
	f.received += int64(len(next.data))
	f.progress(f.received)
	return nil
}

func (f *File) fillWindow() {
	for len(f.pending) < f.window && f.requested < f.size {
		offset := f.requested
		answer := make(chan part, 1)
		go func() {
			began := time.Now()
			data, err := f.fetch(f.ctx, offset)
			answer <- part{data, time.Since(began), err}
		}()

		f.pending = append(f.pending, answer)
		f.requested += PartBytes
	}
}
