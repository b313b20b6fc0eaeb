// Package budget bounds the memory that the large requests of a node hold together.
//
// A request reserves memory while the node decodes, writes or builds for it. While it waits for its client, it has no
// reservation. Its body or answer is then parked, in a little memory or else in a temporary file.
//
// No wait can form a cycle. A request reserves once, and holds no scan slot while it waits for that. Parking waits only
// for a request that it has just interrupted. Forwarded writes arrive at the Raft port, and reserve nothing there.
package budget

import (
	"context"
	"errors"
	"math"
	"sync"

	"golang.org/x/sync/semaphore"

	"todod/server"
)

// The sizes of requests, in bytes.
const (
	// Small is how much a body, a page or an answer may hold outside the budget.
	Small = 64 << 10
	// Large is the reservation for a body of 1 MiB or a page of 2 MiB, with their copies.
	Large = 8 << 20
	// Light is the largest reservation that ReserveLight borrows.
	Light = 2 << 20
)

const (
	// usualLimit stands in for the memory limit of a process that has none. A node sets it in a container of 256 MiB.
	usualLimit = 192 << 20
	// maxWork is enough for 32 large requests at once. More would only wait for a processor.
	maxWork = 256 << 20
	// maxDisk and maxFiles bound the temporary files. A node keeps some hundred file descriptors free of connections.
	maxDisk, maxFiles = 512 << 20, 256
)

// Sizes are the parts of a Budget.
type Sizes struct {
	Work   int64 // bytes for reservations
	Memory int64 // bytes that may be parked in memory
	Disk   int64 // bytes that may be parked in files
	Files  int   // number of those files
}

// SizesFor returns the sizes for Go's memory limit, which is math.MaxInt64 if there is none. They add up to less than
// half of it, because the rest of the node and the garbage collector need room too.
func SizesFor(memoryLimit int64) Sizes {
	if memoryLimit == math.MaxInt64 {
		memoryLimit = usualLimit
	}
	work := min(max(memoryLimit/4, Large), maxWork)
	return Sizes{Work: work, Memory: work / 3, Disk: maxDisk, Files: maxFiles}
}

// ErrFull refuses a request for which the budget has no room.
var ErrFull = errors.New("too many large requests are running")

// Budget is the memory and the temporary files that large requests share. It is safe for concurrent use.
type Budget struct {
	sizes   Sizes
	work    *semaphore.Weighted
	newFile func() (*server.Spool, error)

	mu       sync.Mutex
	inMemory int64 // parked bytes
	onDisk   int64
	files    int
	blocked  map[*Share]blockedCall
}

// New returns a Budget that parks in the files from newFile.
func New(sizes Sizes, newFile func() (*server.Spool, error)) *Budget {
	return &Budget{
		sizes:   sizes,
		work:    semaphore.NewWeighted(sizes.Work),
		newFile: newFile,
		blocked: map[*Share]blockedCall{},
	}
}

// Parked returns how many bytes are parked in memory and in files.
func (b *Budget) Parked() (inMemory, onDisk int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.inMemory, b.onDisk
}

// Share is the part of a Budget that one request holds: at most one reservation, and one parked body or answer.
// One goroutine uses it, and closes it when the request ends.
type Share struct {
	budget *Budget
	client Client

	source   interface{ Release(size int64) } // of the reservation; nil without one
	reserved int64

	data     []byte        // the parked bytes, unless they are in file
	file     *server.Spool // nil for none
	inMemory int64         // what data counts in budget.inMemory
	onDisk   int64         // what file counts in budget.onDisk
	pinned   int64         // see Pin

	ended chan struct{} // is made when the share is evicted, and closed by Close; guarded by budget.mu
}

// NewShare returns an empty Share for a request of a client.
func (b *Budget) NewShare(client Client) *Share { return &Share{budget: b, client: client} }

// Reserve waits for size bytes, or for the whole budget if that is less. Requests get their turn in order of arrival.
// It does nothing if the share has a reservation, and returns ErrFull if ctx ends first.
func (s *Share) Reserve(ctx context.Context, size int64) error {
	if s.HasReservation() {
		return nil
	}
	size = min(size, s.budget.sizes.Work)
	if s.budget.work.Acquire(ctx, size) != nil {
		return ErrFull
	}
	s.source = s.budget.work
	s.reserved = size
	return nil
}

// Lender has memory outside the budget.
type Lender interface {
	// Borrow takes size bytes without waiting, and reports whether it could.
	Borrow(size int64) bool
	// Release gives them back.
	Release(size int64)
}

// ReserveLight is Reserve, but first tries to borrow up to Light bytes, so that it need not wait behind large requests.
func (s *Share) ReserveLight(ctx context.Context, size int64, from Lender) error {
	if s.HasReservation() || size > Light || !from.Borrow(size) {
		return s.Reserve(ctx, size)
	}
	s.source = from
	s.reserved = size
	return nil
}

// HasReservation reports whether the share has a reservation. It is false for nil.
func (s *Share) HasReservation() bool { return s != nil && s.source != nil }

// Release ends the reservation, if there is one. s may be nil.
func (s *Share) Release() {
	if s.HasReservation() {
		s.source.Release(s.reserved)
		s.source = nil
	}
}

// Close gives back all that the share holds, and deletes its file.
func (s *Share) Close() {
	s.Release()
	s.discard()

	b := s.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	b.inMemory -= s.pinned
	s.pinned = 0
	if s.ended != nil {
		close(s.ended)
		s.ended = nil
	}
}
