package boltstore

import (
	"errors"
	"fmt"
	"sync"

	bolt "go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"
)

// maxPooled limits the idle read transactions. More are open only when views wait for a processor, and then the cost of
// beginning one matters little.
const maxPooled = 64

// readPool reuses the read transactions of closed views, because beginning one costs as much as reading an entry or
// two. All pooled transactions see the same file at the same flush. The pool is empty during a flush, because open
// transactions keep bolt from reusing pages and from growing the memory map.
type readPool struct {
	mu    sync.Mutex
	db    *bolt.DB // nil: none are kept
	flush uint64
	free  []*fileRows
}

// take returns a pooled transaction that matches an image, nil if there is none.
func (p *readPool) take(img *image) *fileRows {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := len(p.free) - 1
	if last < 0 || p.db != img.db || p.flush != img.baseFlush {
		return nil
	}
	f := p.free[last]
	p.free = p.free[:last]
	return f
}

// put returns the transaction of a closed view to the pool, or ends it if it cannot be pooled.
func (p *readPool) put(f *fileRows) {
	tx := f.bucket.Tx()
	p.mu.Lock()
	kept := p.db == tx.DB() && p.flush == f.flush && len(p.free) < maxPooled
	if kept {
		p.free = append(p.free, f)
	}
	p.mu.Unlock()
	if !kept {
		tx.Rollback()
	}
}

// keepOnly sets the file and the flush whose transactions are kept from now on, and ends all others in the pool.
func (p *readPool) keepOnly(db *bolt.DB, flush uint64) {
	p.mu.Lock()
	if p.db == db && p.flush == flush {
		p.mu.Unlock()
		return
	}
	old := p.free
	p.db, p.flush, p.free = db, flush, nil
	p.mu.Unlock()
	for _, f := range old {
		f.bucket.Tx().Rollback()
	}
}

// View returns the rows of the newest state and its Meta, which must not be changed. Release the rows soon. A damaged
// file fails the store.
// A state has an image of the rows in memory, over the file as it was after flush number baseFlush. The image's frozen
// rows are those that the next flush is writing, and its live rows are newer still.
func (s *Store) View() (Rows, Meta, error) {
	img, err := s.newest()
	if err != nil {
		return Rows{}, nil, err
	}

	if f := s.readers.take(img); f != nil { // reuse a pooled transaction
		f.overdue = img.overdue // the context that tells the reader when to release the rows
		return Rows{live: img.live, frozen: img.frozen, inFile: f}, img.meta, nil
	}

	for {
		tx, img, err := s.beginRead()
		if err != nil {
			return Rows{}, nil, err
		}

		bucket, fileFlush, err := flushOf(tx)
		// The file must match the rows in memory. It may be one flush ahead, which only duplicates the frozen rows.
		hasFrozenRows := img.frozen != nil && fileFlush == img.baseFlush+1
		matches := fileFlush == img.baseFlush || hasFrozenRows
		if err == nil && matches {
			f := newFileRows(bucket)
			f.flush = fileFlush
			f.overdue = img.overdue
			return Rows{live: img.live, frozen: img.frozen, inFile: f}, img.meta, nil
		}

		// Either a flush finished after the image was loaded, so a newer image exists, or the flush counter is damaged
		// and no image will ever match.
		if err == nil {
			err = readMeta(tx, img.meta.Clone()) // the meta row's checksum tells which; if it is right, try again
		}
		tx.Rollback()
		if err != nil {
			return Rows{}, nil, s.Fail(err)
		}
	}
}

// Release ends the use of rows that View returned. It does nothing for zero Rows.
func (s *Store) Release(r Rows) {
	if r.inFile != nil {
		s.readers.put(r.inFile)
	}
}

// newest returns the newest image, unless the store failed.
func (s *Store) newest() (*image, error) {
	if err := s.Err(); err != nil {
		return nil, err
	}
	return s.image.Load(), nil
}

// beginRead opens a read transaction on the file of the newest published state, and returns that state too.
// If Replace has closed the file, it waits for the new one.
func (s *Store) beginRead() (*bolt.Tx, *image, error) {
	for {
		img, err := s.newest()
		if err != nil {
			return nil, nil, err
		}
		tx, err := img.db.Begin(false)
		if errors.Is(err, berrors.ErrDatabaseNotOpen) && s.awaitReplacement(img) {
			continue
		}
		if err != nil {
			return nil, nil, fmt.Errorf("read the replica: %w", err)
		}
		return tx, img, nil
	}
}

// awaitReplacement waits for the Replace that closed the image's file. It returns false if the store was closed.
func (s *Store) awaitReplacement(img *image) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.image.Load().db != img.db
}

// Durable returns the Meta that the file holds. Damage fails the store.
func (s *Store) Durable() (Meta, error) {
	tx, img, err := s.beginRead()
	if err != nil {
		return nil, err
	}
	defer tx.Rollback()
	m := img.meta.Clone()
	if err := readMeta(tx, m); err != nil {
		return nil, s.Fail(err)
	}
	return m, nil
}
