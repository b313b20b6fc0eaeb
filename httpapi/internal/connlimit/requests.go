package connlimit

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"todod/httpapi/internal/budget"
)

// refusalBytes is the memory of a request that is only being refused, without its header.
const refusalBytes = 16 << 10

// Client is the sender of a request. Its methods are called from other goroutines until Leave, and must not block.
type Client interface {
	// StopReading makes the reads of the body fail.
	StopReading()
	// Disconnect closes the connection.
	Disconnect()
}

// Requests bounds the bytes that the requests in progress hold together. Nothing waits for room. At the bound, the longest
// unfinished header or body is evicted, a stranger's first. Without one, the new request is refused.
//
// Strangers may hold half of the bound, and unfinished headers an eighth. The first eighth goes to callers that were not
// checked. So a quarter always remains for people. It is safe for concurrent use.
type Requests struct {
	max           int64
	used          atomic.Int64 // changes only under mu
	headersAtLock atomic.Int64 // bytes of unfinished headers that wait for mu

	mu        sync.Mutex
	strangers int64 // their part of used
	headers   int64 // the part of used for unfinished headers
	refusals  int64 // bytes of refused requests, which are not in used

	unfinishedHeaders queue
	strangersBodies   queue
	peoplesBodies     queue
	unreadAnswers     queue
}

// Hold is the room of one request. The request sets the exported fields before Enter or Refuse, and calls Leave in any case.
type Hold struct {
	Client      Client
	HeaderBytes int64
	IsStranger  bool
	IsPerson    bool // neither is set if the caller was not checked
	IsExempt    bool // it is never evicted

	evicted atomic.Bool

	// The lock of Requests guards the rest.
	size       int64
	part       *int64 // Requests.strangers, Requests.headers or nil
	isRefused  bool
	queue      *queue // nil unless the request waits for its client
	prev, next *Hold
	since      time.Time // when it joined the queue
}

// Evicted reports whether the request has lost its room, and so must be refused.
func (h *Hold) Evicted() bool { return h.evicted.Load() }

// ChecksCallers reports whether Enter must know if a caller is a stranger.
func (r *Requests) ChecksCallers() bool { return r.used.Load() > r.max/8 }

// Used returns how many bytes the requests in progress hold.
func (r *Requests) Used() int64 { return r.used.Load() }

// Enter takes room for a request's header and for size more bytes. It reports false if there is none.
func (r *Requests) Enter(h *Hold, size int64) bool {
	size += h.HeaderBytes
	r.mu.Lock()
	defer r.mu.Unlock()

	for h.IsStranger && r.strangers+size > r.max/2 {
		if !r.evict(r.longestOfStrangers()) {
			return false
		}
	}
	for r.used.Load()+size > r.max {
		victim := cmp.Or(r.unfinishedHeaders.oldest(grace), r.longestOfStrangers(), r.peoplesBodies.first)
		if !r.evict(victim) {
			return false
		}
	}

	if h.IsStranger {
		h.part = &r.strangers
	}
	r.resize(h, size)
	return true
}

// longestOfStrangers returns a stalled answer, or else the longest unfinished body of a stranger, or nil. The caller holds mu.
func (r *Requests) longestOfStrangers() *Hold {
	return cmp.Or(r.unreadAnswers.oldest(budget.StallLimit), r.strangersBodies.first)
}

// evict frees the room of a hold that waits for its client. It reports false for nil. The caller holds mu.
func (r *Requests) evict(h *Hold) bool {
	if h == nil {
		return false
	}
	h.evicted.Store(true)
	if h.queue == &r.strangersBodies || h.queue == &r.peoplesBodies {
		h.Client.StopReading()
	} else {
		h.Client.Disconnect()
	}
	r.release(h)
	return true
}

// resize sets the bytes that a hold counts. The caller holds mu.
func (r *Requests) resize(h *Hold, size int64) {
	growth := size - h.size
	h.size = size
	if h.isRefused {
		r.refusals += growth
		return
	}
	r.used.Add(growth)
	if h.part != nil {
		*h.part += growth
	}
}

// release gives back all that a hold has. The caller holds mu.
func (r *Requests) release(h *Hold) {
	h.unqueue()
	r.resize(h, 0)
	h.part = nil
}

// Refuse counts a request without room while it is answered, because its client may never read. It reports false if
// the refusals hold as much as the bound. The request must then end without an answer.
func (r *Requests) Refuse(h *Hold) bool {
	size := h.HeaderBytes + refusalBytes
	r.mu.Lock()
	defer r.mu.Unlock()
	r.release(h)
	if r.refusals+size > r.max {
		r.evict(r.unreadAnswers.oldest(budget.StallLimit)) // makes room for later refusals
		return false
	}
	h.isRefused = true
	r.resize(h, size)
	return true
}

// Trust counts the request of a supposed stranger as that of a person.
func (r *Requests) Trust(h *Hold) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h.part != nil {
		*h.part -= h.size
	}
	h.part = nil
	h.IsStranger = false
	h.IsPerson = true
}

// AwaitBody lets a request be evicted until EndWait.
func (r *Requests) AwaitBody(h *Hold) {
	if h.IsStranger {
		r.await(h, &r.strangersBodies)
	} else {
		r.await(h, &r.peoplesBodies)
	}
}

// AwaitReader lets a stranger be disconnected until EndWait, once the answer has waited for budget.StallLimit.
func (r *Requests) AwaitReader(h *Hold) {
	if !h.IsPerson {
		r.await(h, &r.unreadAnswers)
	}
}

func (r *Requests) await(h *Hold, q *queue) {
	if h.IsExempt {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	h.unqueue()
	q.push(h)
}

// EndWait says that a request no longer waits for its client.
func (r *Requests) EndWait(h *Hold) {
	r.mu.Lock()
	defer r.mu.Unlock()
	h.unqueue()
}

// KeepHeader gives back the room of a request except that of its header. It is for event streams, which are counted.
func (r *Requests) KeepHeader(h *Hold) {
	r.mu.Lock()
	defer r.mu.Unlock()
	h.unqueue()
	r.resize(h, min(h.size, h.HeaderBytes))
}

// Leave gives back the room of a request.
func (r *Requests) Leave(h *Hold) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.release(h)
}

// Borrow takes size more bytes for a running request, if half of the bound stays free. Release gives them back.
func (r *Requests) Borrow(size int64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.used.Load()+size > r.max/2 {
		return false
	}
	r.used.Add(size)
	return true
}

// Release gives back bytes of Borrow.
func (r *Requests) Release(size int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.used.Add(-size)
}

// growHeader counts size bytes for an unfinished header. It evicts the longest unfinished headers beyond their part of the
// bound, but never this one. The caller holds mu.
func (r *Requests) growHeader(h *Hold, size int64) {
	if h.queue == nil {
		h.part = &r.headers
		r.unfinishedHeaders.push(h)
	}
	r.resize(h, size)

	for r.headers > r.max/8 {
		victim := r.unfinishedHeaders.first
		if victim == h {
			victim = h.next
		}
		if !r.evict(victim) {
			return
		}
	}
}

// dropStranger disconnects the longest unfinished body of a stranger, or a stalled answer. It reports whether it has done so,
// or can do so within grace.
func (r *Requests) dropStranger() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	victim := cmp.Or(r.unreadAnswers.oldest(budget.StallLimit), r.strangersBodies.oldest(grace))
	if victim == nil {
		return r.strangersBodies.first != nil
	}
	victim.Client.Disconnect()
	victim.evicted.Store(true)
	r.release(victim)
	return true
}
