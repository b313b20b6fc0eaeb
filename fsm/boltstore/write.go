package boltstore

import "fmt"

// Rows returns the newest rows for the applier, between Begin and Commit.
func (s *Store) Rows() Rows {
	return Rows{live: s.live, frozen: s.image.Load().frozen, applier: s}
}

// fileRows returns the rows in the file for the applier. The transaction is opened on demand and lives until Commit. A
// longer one would delay a flush that grows the file.
func (s *Store) fileRows() *fileRows {
	if s.tx == nil {
		tx, err := s.db.Begin(false)
		if err != nil {
			panic(storageError{fmt.Errorf("read the replica: %w: %w", err, ErrStorage)})
		}
		s.tx, s.inFile = tx, newFileRows(tx.Bucket(rowsBucket))
		s.inFile.found = &s.found
	}
	return s.inFile
}

// Put stores a row built with NewRow.
func (s *Store) Put(key string, row []byte) {
	row = Seal(key, row)
	old, replaced := s.set(key, row)
	if !replaced { // otherwise the hash of the row in the lower layers was already subtracted
		old = s.Rows().rawBelowLive(key)
		mustUnseal(key, old) // subtracting a damaged row would look like a difference between nodes
	}
	if old != nil {
		s.head.Set -= Hash(key, old)
	}
	s.resized(key, len(old), len(row))
}

func (s *Store) resized(key string, from, to int) {
	if s.OnResize != nil {
		s.OnResize(key, from, to)
	}
}

// Insert is Put for a row that does not exist, which saves a lookup.
func (s *Store) Insert(key string, row []byte) {
	row = Seal(key, row)
	s.set(key, row)
	s.resized(key, 0, len(row))
}

// set stores a sealed row and returns the previous live row. For a tombstone, old is nil and replaced is true.
func (s *Store) set(key string, row []byte) (old []byte, replaced bool) {
	s.head.Set += Hash(key, row)
	old, replaced = s.live.Set(key, row)
	s.dirtyBytes += len(row)
	if replaced {
		s.dirtyBytes -= len(old)
	} else {
		s.dirtyBytes += len(key)
	}
	return old, replaced
}

// Delete deletes a row if it exists.
func (s *Store) Delete(key string) {
	rows := s.Rows()
	old := rows.Raw(key)
	if old == nil {
		return
	}
	if !rows.InMemory(key) {
		s.deleted.note(old)
	}

	mustUnseal(key, old)
	s.head.Set -= Hash(key, old)
	s.DeleteCounted(key)
	s.resized(key, len(old), 0)
}

// DeleteCounted deletes a row whose hash the caller has subtracted from Head.Set.
func (s *Store) DeleteCounted(key string) {
	old, replaced := s.live.Set(key, nil)
	s.dirtyBytes -= len(old)
	if !replaced {
		s.dirtyBytes += len(key)
	}
}

// PutCounted stores a sealed row whose hash the caller has added to Head.Set. Only BeforeFlush may call it.
func (s *Store) PutCounted(key string, row []byte) { s.live.Set(key, row) }

// Waiting calls visit for the unflushed rows, nil for deleted ones, and returns their size in bytes as the store counts
// it.
func (s *Store) Waiting(visit func(key string, row []byte) bool) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.live.Scan(visit)
	return s.dirtyBytes
}
