package search

import (
	"container/list"
	"sync"

	"todod/httpapi/internal/listindex"
)

// cacheBytes is the most memory that a Cache takes. It holds about 150,000 short to-dos.
const cacheBytes = 16 << 20

// Cache keeps the folded texts of lists in memory, so that a search need not read, decode and fold each entry. It takes at most
// 16 MiB, and drops the list that was searched longest ago. The zero value is ready, and it is safe for concurrent use.
type Cache struct {
	mu     sync.Mutex
	lists  map[listindex.Key]*list.Element
	recent list.List // of *cachedList, the latest search first
	size   int
	limit  int // in place of cacheBytes, for tests
}

// cachedList has the blocks of one state of a list, by ID. Entries that did not fit have no block. It never changes.
type cachedList struct {
	key      listindex.Key
	position listindex.Position
	blocks   []*block
	size     int
}

func (c *Cache) capacity() int {
	if c.limit > 0 {
		return c.limit
	}
	return cacheBytes
}

// get returns the cached state of a list, which may be empty.
func (c *Cache) get(key listindex.Key) *cachedList {
	c.mu.Lock()
	defer c.mu.Unlock()
	if found := c.lists[key]; found != nil {
		return found.Value.(*cachedList)
	}
	return &cachedList{}
}

// put stores the state of a list that was just searched, unless another search has stored a newer one. It evicts the
// least recently searched lists until the cache is within its capacity.
func (c *Cache) put(l *cachedList) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if old := c.lists[l.key]; old != nil {
		if old.Value.(*cachedList).position.After(l.position) {
			return
		}
		c.drop(old)
	}
	if len(l.blocks) == 0 { // no part of the list was cached
		return
	}

	if c.lists == nil {
		c.lists = map[listindex.Key]*list.Element{}
	}
	c.lists[l.key] = c.recent.PushFront(l)
	c.size += l.size
	for c.size > c.capacity() {
		c.drop(c.recent.Back())
	}
}

// drop removes a list. The caller holds mu.
func (c *Cache) drop(e *list.Element) {
	l := c.recent.Remove(e).(*cachedList)
	delete(c.lists, l.key)
	c.size -= l.size
}
