package pipeline

import "time"

const (
	// MaxProcesses is the number of live list processes. One takes 3.4 KB, so 100,000 of them would take 337 MB.
	MaxProcesses = 20_000
	// MaxMailbox is the number of commands that may wait at one list before it answers 429.
	MaxMailbox = 1024
	// MaxWaiting is the number of commands that may wait for the proposer, over all lists, before the node answers 503. It
	// is less than a second of work for three small machines. A caller prefers an immediate refusal to a longer wait.
	MaxWaiting = 4096
	// MaxWaitingBytes bounds the same in bytes. A command may have 1 MiB.
	MaxWaitingBytes = 64 << 20
	// maxEntryBytes bounds the commands in one log entry. Raft counts entries, not bytes, and sends many of them together. A
	// larger command gets its own entry.
	maxEntryBytes = 128 << 10
	// An entry with commands on lists may have maxLargeEntryBytes, as a single value may. Otherwise a few large values would
	// pay for a commit of their own. That holds only while entries commit at fastCommit bytes a second, because on a slow
	// link small writes would time out behind such entries.
	maxLargeEntryBytes = 512 << 10
	fastCommit         = 2 << 20
	// largeCommand is the size above which a command waits in the queue of large commands.
	// An edit of a to-do with the longest notes is smaller.
	largeCommand = 32 << 10
	// maxProposals is the number of log entries that wait for their commit at a time. With more of them batches are smaller
	// and throughput is lower, because a commit costs the same whatever it carries.
	maxProposals = 2
	// proposeTimeout is how long Raft may take to accept a proposal. Raft accepts none during a sync, so this is
	// longer than a disk may stall.
	proposeTimeout = 5 * time.Second
)
