package raftguard

import (
	"sync"

	"github.com/hashicorp/raft"

	"todod/server/raft/raftlog"
)

// raft.LogCache keeps pointers to log entries and has no limit in bytes. The entries of a leader are part of Raft's futures, so
// it also keeps the results of the last writes: 100 MB after an import, for as long as nobody writes. LogCache keeps copies of
// the entries, up to cachedBytes.
//
// Test: TestLogCache.

const (
	// cachedLogs and cachedBytes bound the cache. Followers that lag further are served from disk.
	cachedLogs  = 512
	cachedBytes = 8 << 20
)

// LogCache is a log whose newest entries are also in memory.
type LogCache struct {
	raft.LogStore
	mu     sync.RWMutex
	recent [cachedLogs]raft.Log // by index
	bytes  int
}

// NewLogCache returns a cache of a log.
func NewLogCache(log raft.LogStore) *LogCache { return &LogCache{LogStore: log} }

// IsMonotonic implements raft.MonotonicLogStore.
func (c *LogCache) IsMonotonic() bool { return (*raftlog.Log)(nil).IsMonotonic() }

// GetLog implements raft.LogStore.
func (c *LogCache) GetLog(index uint64, log *raft.Log) error {
	c.mu.RLock()
	cached := c.recent[index%cachedLogs]
	c.mu.RUnlock()
	if cached.Index == index && index != 0 {
		*log = cached
		return nil
	}
	return c.LogStore.GetLog(index, log)
}

// StoreLog implements raft.LogStore.
func (c *LogCache) StoreLog(log *raft.Log) error { return c.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore. It also caches the entries, and evicts the oldest ones beyond cachedBytes.
func (c *LogCache) StoreLogs(logs []*raft.Log) error {
	if err := c.LogStore.StoreLogs(logs); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	last := uint64(0)
	for _, log := range logs {
		c.put(log.Index, *log)
		last = log.Index
	}
	for oldest := last + 1; c.bytes > cachedBytes; oldest++ { // in the ring, the oldest slot follows the newest
		c.put(oldest, raft.Log{})
	}
	return nil
}

func (c *LogCache) put(index uint64, log raft.Log) {
	at := &c.recent[index%cachedLogs]
	c.bytes += len(log.Data) - len(at.Data)
	*at = log
}

// DeleteRange implements raft.LogStore.
func (c *LogCache) DeleteRange(first, last uint64) error {
	c.mu.Lock()
	clear(c.recent[:])
	c.bytes = 0
	c.mu.Unlock()
	return c.LogStore.DeleteRange(first, last)
}
