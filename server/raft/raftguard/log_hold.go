package raftguard

import (
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Raft truncates its log while a follower receives a snapshot. If the entries after the snapshot are gone when the
// follower needs them, it is sent the next snapshot, and so on for as long as clients write faster than it receives.
//
// LogHold delays log truncation while a follower installs a snapshot, and while it catches up from the log.
//
// Tests: TestSnapshotInstallDelaysTruncation, TestDistantFollowerNeedsOneSnapshot_Slow, TestLogHoldIsBounded.
type LogHold struct {
	mu     sync.Mutex
	open   int                  // snapshots that are being sent
	behind map[string]time.Time // when each node that is still catching up last made progress
}

// HoldFor is how long the log is held for a node that makes no progress.
const HoldFor = time.Minute

// Snapshots returns a store that holds the log from the moment a snapshot is opened until it is closed.
func (h *LogHold) Snapshots(store raft.SnapshotStore) raft.SnapshotStore { return heldStore{store, h} }

type heldStore struct {
	raft.SnapshotStore
	hold *LogHold
}

func (s heldStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.hold.add(1)
	meta, rc, err := s.SnapshotStore.Open(id)
	if err != nil {
		s.hold.add(-1)
		return nil, nil, err
	}
	return meta, &heldSnapshot{rc, sync.OnceFunc(func() { s.hold.add(-1) })}, nil
}

type heldSnapshot struct {
	io.ReadCloser
	done func()
}

func (s *heldSnapshot) Close() error {
	defer s.done()
	return s.ReadCloser.Close()
}

func (h *LogHold) add(n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.open += n
}

// Installed records that a node has installed a snapshot or received entries, and needs those after them.
func (h *LogHold) Installed(node string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.behind == nil {
		h.behind = map[string]time.Time{}
	}
	h.behind[node] = time.Now()
}

// CaughtUp records that a node has all entries that the log held.
func (h *LogHold) CaughtUp(node string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.behind, node)
}

// Active reports whether the log must not be truncated now.
func (h *LogHold) Active() bool { return h.ActiveFor(func(string) bool { return true }) }

// ActiveFor is Active, but ignores the nodes that are catching up unless counts returns true for them.
func (h *LogHold) ActiveFor(counts func(node string) bool) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.behind, func(_ string, since time.Time) bool { return time.Since(since) >= HoldFor })
	return h.open > 0 || slices.ContainsFunc(slices.Collect(maps.Keys(h.behind)), counts)
}
