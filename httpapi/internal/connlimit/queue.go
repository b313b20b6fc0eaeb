package connlimit

import "time"

// queue is a list of holds, the oldest first. Unlike container/list, it allocates nothing. The lock of Requests guards it.
type queue struct{ first, last *Hold }

// push appends a hold that is in no queue.
func (q *queue) push(h *Hold) {
	h.queue = q
	h.since = time.Now()
	h.prev = q.last
	if q.last == nil {
		q.first = h
	} else {
		q.last.next = h
	}
	q.last = h
}

// unqueue takes a hold out of its queue, if it is in one.
func (h *Hold) unqueue() {
	q := h.queue
	if q == nil {
		return
	}
	if h.prev == nil {
		q.first = h.next
	} else {
		h.prev.next = h.next
	}
	if h.next == nil {
		q.last = h.prev
	} else {
		h.next.prev = h.prev
	}
	h.queue, h.prev, h.next = nil, nil, nil
}

// oldest returns the first hold if it has waited for at least minAge, or else nil.
func (q *queue) oldest(minAge time.Duration) *Hold {
	if q.first == nil || time.Since(q.first.since) < minAge {
		return nil
	}
	return q.first
}
