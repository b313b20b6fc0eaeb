package boltstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"

	bolt "go.etcd.io/bbolt"
)

// Stream returns a reader of the whole file as a transaction sees it. Closing the reader ends the transaction. A disk
// error other than a bad block fails the store.
func (s *Store) Stream(tx *bolt.Tx) io.ReadCloser {
	pipeReader, pipeWriter := io.Pipe()
	reader := &stream{pipeReader, make(chan struct{})}
	// Replace waits for all transactions, so it aborts the stream.
	stopWatching := context.AfterFunc(s.streams.Load(), func() { reader.CloseWithError(errReplacing) })
	go func() {
		defer close(reader.done)
		written, err := tx.WriteTo(pipeWriter)
		if errors.Is(err, syscall.EIO) { // a bad block, which does no harm in a free page
			err = copyAroundBadPages(pipeWriter, tx, written)
		}
		tx.Rollback()
		stopWatching()
		_, isErrno := errors.AsType[syscall.Errno](err)
		// An errno means a disk failure, unless memory or file descriptors ran out. Other errors come from the reader.
		if isErrno && !Exhausted(err) {
			err = s.Fail(fmt.Errorf("send the replica: %w: %w", err, ErrStorage))
		}
		pipeWriter.CloseWithError(err)
	}()
	return reader
}

// copyAroundBadPages copies the file from an offset on, with zeros for each page that cannot be read. Such a page is free, or the
// check before the stream would have failed. The receiver checks the copy again.
func copyAroundBadPages(to io.Writer, tx *bolt.Tx, offset int64) error {
	f, err := os.Open(tx.DB().Path())
	if err != nil {
		return err
	}
	defer f.Close()
	const blockSize = 4096 // a page consists of whole blocks
	block := make([]byte, blockSize)
	for offset < tx.Size() {
		part := block[offset%blockSize:] // up to the next block boundary
		if _, err := f.ReadAt(part, offset); errors.Is(err, syscall.EIO) {
			clear(part)
		} else if err != nil {
			return err
		}
		if _, err := to.Write(part); err != nil {
			return err
		}
		offset += int64(len(part))
	}
	return nil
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
