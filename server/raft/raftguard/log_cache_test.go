package raftguard

import (
	"runtime"
	"testing"
	"weak"

	"github.com/hashicorp/raft"
)

// The cache returns the same entries as the log. It keeps no more than its limit, and no pointers to the entries, which are part
// of Raft's futures.
func TestLogCache(t *testing.T) {
	store := raft.NewInmemStore()
	c := NewLogCache(store)

	// Store more than the cache holds. Odd entries are large, and even entries have one byte.
	const logs, size = 3 * cachedLogs, 64 << 10
	data := make([]byte, size)
	var entries []weak.Pointer[raft.Log]
	for i := uint64(1); i <= logs; i += 2 {
		large := &raft.Log{Index: i, Term: 1, Data: data}
		small := &raft.Log{Index: i + 1, Term: 1, Data: data[:1]}
		if err := c.StoreLogs([]*raft.Log{large, small}); err != nil {
			t.Fatal(err)
		}
		entries = append(entries, weak.Make(large))
	}

	// Delete all but the last ten from the store. An earlier entry that is still found comes from the cache.
	store.DeleteRange(1, logs-10)
	found, foundBytes := 0, 0
	for i := range uint64(logs - 10) {
		var l raft.Log
		if c.GetLog(i+1, &l) == nil {
			found++
			foundBytes += len(l.Data)
		}
	}
	nearlyFull := foundBytes >= cachedBytes-11*size // allows for the last ten, and one that did not fit
	if found == 0 || found > cachedLogs || foundBytes > cachedBytes || !nearlyFull {
		t.Errorf("%d entries with %d bytes are cached", found, foundBytes)
	}

	// The cache finds the last entry, and no entry that is missing or was deleted through it.
	var l raft.Log
	if err := c.GetLog(logs, &l); err != nil || l.Index != logs || len(l.Data) != 1 {
		t.Errorf("the last entry: %+v, %v", l, err)
	}
	if err := c.GetLog(0, &l); err == nil {
		t.Error("there is an entry 0")
	}
	if err := c.DeleteRange(logs-5, logs); err != nil {
		t.Fatal(err)
	}
	if err := c.GetLog(logs, &l); err == nil {
		t.Error("a deleted entry is still there")
	}

	// The cache alone keeps none of the original entries alive.
	store.DeleteRange(1, logs) // the store keeps pointers itself
	runtime.GC()
	for _, e := range entries {
		if e.Value() != nil {
			t.Fatal("an entry is still reachable")
		}
	}
	runtime.KeepAlive(c)
}
