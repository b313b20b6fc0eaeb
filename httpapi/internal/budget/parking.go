package budget

import (
	"bytes"
	"context"
	"io"
	"slices"
)

// fileChunk is the buffer that a request holds while it sends a file to a slow client.
const fileChunk = 32 << 10

// Park takes over an answer until Deliver. It copies a small one, which needs no room and may lie in a pooled buffer.
// The caller must not reuse a larger one. The error is ErrFull.
func (s *Share) Park(ctx context.Context, answer []byte) error {
	if len(answer) <= Small {
		s.data = bytes.Clone(answer)
		return nil
	}
	return s.findRoom(ctx, func() bool {
		if s.takeMemory(int64(cap(answer)), &s.inMemory) {
			s.data = answer
			return true
		}
		return s.takeFile(int64(len(answer)), answer)
	})
}

// Keep takes over an answer that Park has refused, but that must be delivered. Only the reservation covers it.
func (s *Share) Keep(answer []byte) { s.data = answer }

// Pin counts size bytes as parked in memory until Close. It is for data that a request needs between the parts of its
// answer. The error is ErrFull.
func (s *Share) Pin(ctx context.Context, size int64) error {
	return s.findRoom(ctx, func() bool { return s.takeMemory(size, &s.pinned) })
}

// Deliver writes the parked answer to w, and frees its room. Each chunk of chunkSize bytes shows that the client makes
// progress. The error is ErrEvicted, or that of w or the file.
func (s *Share) Deliver(w io.Writer, chunkSize int) error {
	defer s.discard()
	to := watchedWriter{s, w}
	if s.file != nil {
		_, err := io.CopyBuffer(to, s.file.Reader(), make([]byte, min(chunkSize, fileChunk)))
		return err
	}
	for chunk := range slices.Chunk(s.data, chunkSize) {
		if _, err := to.Write(chunk); err != nil {
			return err
		}
	}
	return nil
}

// Receive parks a body of at most maxSize bytes until Take, and returns its size. head is the part that has arrived.
// The error is ErrFull, ErrEvicted, that of rest, or the *nodeerr.Error of the file.
func (s *Share) Receive(ctx context.Context, head []byte, rest io.Reader, maxSize int64) (int64, error) {
	err := s.findRoom(ctx, func() bool { return s.takeMemory(maxSize, &s.inMemory) || s.takeFile(maxSize, head) })
	if err != nil {
		return 0, err
	}

	from := watchedReader{s, io.LimitReader(rest, maxSize-int64(len(head)))}
	if s.file != nil {
		n, err := io.Copy(s.file, from)
		return int64(len(head)) + n, err
	}
	body := bytes.NewBuffer(make([]byte, 0, maxSize+bytes.MinRead)) // ReadFrom never has to grow it
	body.Write(head)
	_, err = body.ReadFrom(from)
	s.data = body.Bytes()
	return int64(body.Len()), err
}

// Take returns the body that Receive has parked, and frees its room. The caller needs a reservation for it.
func (s *Share) Take() ([]byte, error) {
	defer s.discard()
	if s.file == nil {
		return s.data, nil
	}
	from := s.file.Reader()
	body := make([]byte, from.Size())
	_, err := io.ReadFull(from, body)
	return body, err
}

// findRoom calls take until it succeeds, and evicts a stalled client after each failure.
func (s *Share) findRoom(ctx context.Context, take func() bool) error {
	for !take() {
		ended := s.budget.evict()
		if ended == nil {
			return ErrFull
		}
		select {
		case <-ended:
		case <-ctx.Done():
			return ErrFull
		}
	}
	return nil
}

// takeMemory adds size to the parked bytes and to the share's counter, if it fits. A request that is alone always fits,
// because the disk may be full.
func (s *Share) takeMemory(size int64, counter *int64) bool {
	b := s.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	isAlone := b.inMemory == s.pinned
	if b.inMemory+size > b.sizes.Memory && !isAlone {
		return false
	}
	b.inMemory += size
	*counter += size
	return true
}

// takeFile opens a file for size bytes, and writes the first of them. It reports false if the budget or the disk has
// no room.
func (s *Share) takeFile(size int64, first []byte) bool {
	if !s.takeDisk(size) {
		return false
	}
	var err error
	if s.file, err = s.budget.newFile(); err == nil {
		_, err = s.file.Write(first)
	}
	if err != nil {
		s.discard()
	}
	return err == nil
}

func (s *Share) takeDisk(size int64) bool {
	b := s.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.onDisk+size > b.sizes.Disk || b.files == b.sizes.Files {
		return false
	}
	b.onDisk += size
	b.files++
	s.onDisk = size
	return true
}

// discard drops the parked body or answer, and frees its room.
func (s *Share) discard() {
	if s.file != nil {
		s.file.Close()
	}
	s.file = nil
	s.data = nil

	b := s.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if s.onDisk > 0 {
		b.files--
	}
	b.onDisk -= s.onDisk
	b.inMemory -= s.inMemory
	s.onDisk, s.inMemory = 0, 0
}
