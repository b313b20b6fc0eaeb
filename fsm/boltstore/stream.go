package boltstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"syscall"

	bolt "go.etcd.io/bbolt"
)

// Stream returns a reader of the whole file as a transaction sees it. Closing the reader ends the transaction. A disk
// error fails the store.
func (s *Store) Stream(tx *bolt.Tx) io.ReadCloser {
	pr, pw := io.Pipe()
	f := &stream{pr, make(chan struct{})}
	stop := context.AfterFunc(s.streams.Load(), func() { f.CloseWithError(errReplacing) })
	go func() {
		defer close(f.done)
		_, err := tx.WriteTo(pw)
		tx.Rollback()
		stop()
		var errno syscall.Errno
		if errors.As(err, &errno) && !Exhausted(err) { // any other error comes from the reader
			err = s.Fail(fmt.Errorf("send the replica: %w: %w", err, readFailure(errno)))
		}
		pw.CloseWithError(err)
	}()
	return f
}

type stream struct {
	*io.PipeReader
	done chan struct{}
}

func (f *stream) Close() error {
	err := f.PipeReader.Close()
	<-f.done
	return err
}

// streams is cancelled when the file is about to be replaced. Replace waits for readers, so a stream to a partitioned
// node could otherwise block it, and all new reads, for minutes.
type streams struct {
	context.Context
	abort context.CancelFunc
}

func newStreams() *streams {
	ctx, abort := context.WithCancel(context.Background())
	return &streams{ctx, abort}
}
