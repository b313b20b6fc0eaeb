// Package events keeps the recent cluster events that a node observed.
package events

import (
	"slices"
	"sync"
	"time"

	"todod/server/datadir/diskmeter"
)

// Event is something that happened to the cluster, as this node saw it.
type Event struct {
	Seq  uint64 // counts up from 1 since this node started
	Type string // see NodeDown and the constants after it
	Node string // the node concerned; for leader_changed the new leader, "" for none
	Term uint64
	Time time.Time

	// Only VoteGranted and the types after it have these fields.
	Peer        string // the other node
	First, Last uint64 // the log entries concerned; a snapshot has no First
	EntryTerm   uint64 // the term of the entry Last
}

// The types of event.
const (
	NodeDown      = "node_down"
	NodeUp        = "node_up"
	LeaderChanged = "leader_changed"
	MemberAdded   = "member_added"
	MemberRemoved = "member_removed"
	BackupMade    = "backup_made"   // by this node's schedule
	BackupFailed  = "backup_failed" // the first failure in a row
	Diverged      = "diverged"      // a node's data differs from the cluster's; the node is "" if nobody knows whose data is right
	SnapshotLoop  = "snapshot_loop" // a node is sent snapshots over and over
	Agreed        = "agreed"        // a majority has the same data again
	NodeDead      = "node_dead"     // a node was down for --remove-dead-after; the leader removes it

	VoteGranted       = "vote_granted"       // this node voted for Peer, which may be itself
	EntriesDropped    = "entries_dropped"    // this node deleted uncommitted entries that conflict with the leader's log
	SnapshotSent      = "snapshot_sent"      // Peer has received this node's snapshot
	SnapshotInstalled = "snapshot_installed" // this node replaced its replica and its log with the snapshot of Peer
)

// Disk returns the event for a change of a node's disk: disk_ok, disk_slow, disk_low or disk_stalled.
func Disk(s diskmeter.State) string { return "disk_" + string(s) }

// maxEvents is how many events a node keeps.
const maxEvents = 1000

// Log holds the events that a node saw since it started. Its methods may be called concurrently.
type Log struct {
	mu   sync.Mutex
	last uint64
	kept []Event
	more chan struct{} // closed when the next event comes
}

// New returns an empty log.
func New() *Log { return &Log{more: make(chan struct{})} }

// Add adds an event.
func (e *Log) Add(typ, node string, term uint64, now time.Time) {
	e.Append(Event{Type: typ, Node: node, Term: term, Time: now})
}

// Append adds an event, and gives it the next number.
func (e *Log) Append(event Event) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.last++
	event.Seq, event.Time = e.last, event.Time.UTC()
	e.kept = append(e.kept, event)
	if len(e.kept) > maxEvents {
		e.kept = slices.Clone(e.kept[len(e.kept)-maxEvents/2:])
	}
	close(e.more)
	e.more = make(chan struct{})
}

// Since returns the events after seq that are still kept, or a channel that is closed when there is one.
func (e *Log) Since(seq uint64) ([]Event, <-chan struct{}) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if seq > e.last { // from an earlier run of the process
		seq = 0
	}
	if seq == e.last {
		return nil, e.more
	}
	at := max(0, int(seq)+1-int(e.kept[0].Seq))
	return slices.Clone(e.kept[at:]), nil
}

// Last returns the number of the newest event, 0 if there is none.
func (e *Log) Last() uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.last
}
