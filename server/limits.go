package server

import (
	"time"

	"todod/server/raft/consensus"
)

// The limits of a node, each with its reason. Those of Raft are in package consensus.
const (
	pingEvery = consensus.PingEvery
	downAfter = consensus.DownAfter

	// maxOwners bounds the owners cache, which is cleared when it is full.
	maxOwners = 10_000
	// restartGrace is how long a restart of Raft waits for this node's pending writes. That is enough for writes that can commit
	// without this node. The others need the restart first.
	restartGrace = consensus.ElectionTimeout / 2
	// duplicateFor is how long other nodes must report a second process of this node before it believes them. It is
	// longer than a hanging process counts as alive.
	duplicateFor = 2 * downAfter
	// joinEvery is how often a node repeats its request to join.
	joinEvery = 500 * time.Millisecond
	// maxRepairPause is the longest pause between two attempts to download a replica.
	maxRepairPause = 30 * time.Second
	// maxRereadPause is the longest pause before a node that gets no replica reads its own again, after a read error.
	maxRereadPause = 5 * time.Minute
	// maxBackups is the number of backups that a node makes and keeps for their readers at a time. Each takes as much
	// disk space as there is data, and a reader may be slow.
	maxBackups = 2
	// copyTimeout is how long copying the replica for another node may take, and how long the copy is kept unused.
	copyTimeout = time.Minute
	// unusedBackupFor is how long a staged backup is kept if no leader asks for it.
	unusedBackupFor = time.Hour
	// sweepRows is the number of rows of deleted lists that one command deletes.
	sweepRows = 1000
	// purgeEvery is how often a leader looks for expired trash and history, which are kept for days.
	purgeEvery = 10 * time.Minute
	// minRemoveDeadAfter leaves time for a restart or a quick reboot, because a removed node cannot return.
	minRemoveDeadAfter = 30 * time.Second
)
