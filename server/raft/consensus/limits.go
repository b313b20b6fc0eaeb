package consensus

import "time"

// The timing of a cluster.
const (
	// ElectionTimeout is the heartbeat and lease timeout, and the shortest timeout of a candidate (election_time.go).
	// Shorter values cause needless elections on small, busy machines.
	ElectionTimeout = 500 * time.Millisecond
	// PingEvery is how often a node pings each other one. Twice as often costs an idle cluster a fifth more CPU, and a
	// dead node is noticed by its streams anyway.
	PingEvery = 500 * time.Millisecond
	// DownAfter is how long a node may be silent before it counts as down.
	DownAfter = 2 * time.Second
	// lateElection is how long a requested transfer waits for its result after it has resumed the writes.
	// On fast disks, the whole wait is below the default timeout of a request.
	lateElection = 3 * time.Second
)

// The limits of a group, each with its reason.
const (
	// maxForwardQueue is how many commands may wait at a follower before it answers 503. The leader uses pipeline.MaxWaiting.
	maxForwardQueue = 2048
	// maxForwards is the number of batches that a follower sends to the leader at a time.
	maxForwards = 4
	// maxSlowForwards is that number on a slow disk, where a write that waits for a free call misses a whole commit.
	// The further batches have up to maxSlowForwardBytes, so that they cannot fill a narrow link.
	maxSlowForwards     = 64
	maxSlowForwardBytes = 16 << 10
	// maxForwardBytes bounds a forwarded batch, and maxForwardOps its answer: each operation is answered with an entry
	// of up to 4 KB, and a frame between peers holds 16 MiB.
	maxForwardBytes = 512 << 10
	maxForwardOps   = 2000

	// commitTimeout is how soon after the last write a leader sends its commit index. The timer also runs while idle, so
	// a shorter one costs CPU. Reads and event streams do not wait for it; see commitCatchUp and commitPoll.
	commitTimeout = 75 * time.Millisecond
	// trailingLogs entries stay in the log after a snapshot, so that a node that was away for a moment needs no
	// snapshot. Long entries are bounded by trailingBytes, down to minTrailingLogs entries.
	// See fsm/machine/snapshot.go for why not 0.
	trailingLogs    = 1024
	trailingBytes   = 16 << 20
	minTrailingLogs = 16
	// snapshotEntries or snapshotBytes of log since the last snapshot trigger a new one.
	snapshotEntries = 8192
	snapshotBytes   = 32 << 20
	// maxHeldLog is how far the log may grow while a node gets a snapshot and the entries after it.
	maxHeldLog = 8 * snapshotBytes
	// compactEvery is how often the log size is checked. It is short, so that even a short-lived node truncates its log.
	compactEvery = 250 * time.Millisecond

	// readTimeout is how long a linearizable read tries to confirm a leader. The API promises an answer within 1.5 s.
	readTimeout = 1400 * time.Millisecond
	// maxClockOffset is how far a clock may be off the median of the voters, and still agree with it. A time server keeps
	// clocks within a fraction of that.
	maxClockOffset = 10 * time.Second
	// maxRevsAhead is how far above the newest rev a read may ask for one that is still to come.
	maxRevsAhead = 10_000

	// markTimeout is how long a node polls the others for their hashes at a mark. Lagging nodes reach the mark late.
	markTimeout = 10 * time.Second
	markPause   = 250 * time.Millisecond
	// maxReported bounds the stored hashes of others for marks that this node has not reached.
	maxReported = 1024
	// upgradeEvery is how often the leader checks whether every member supports a higher version of the cluster.
	upgradeEvery = time.Second
	// cleanEvery is how often a leader with --remove-dead-after checks for dead members.
	cleanEvery = time.Second
	// raiseTimeout is how long the first leader of a new cluster waits for the versions of its members.
	raiseTimeout = 3 * time.Second
)

const (
	// maxAppendEntries is the number of entries in one message to a follower.
	maxAppendEntries = 64
	// snapshotSilence is how long a snapshot stream may be silent: long enough for TCP to send a lost segment three
	// times, and as long as a node may be silent before it counts as down.
	snapshotSilence = DownAfter
	// transportTimeout bounds one Raft RPC.
	transportTimeout = 10 * time.Second
	// pingAgain is the pause after the first unanswered ping. It doubles up to PingEvery.
	pingAgain = 2 * time.Millisecond
	// roundPause is the pause between attempts to find or confirm a leader.
	roundPause = 5 * time.Millisecond
	// nearTimeout is how long a read waits for the nearest follower before the leader asks all.
	nearTimeout = 20 * time.Millisecond
	// promoteEvery is how often the leader checks whether a new member has caught up.
	promoteEvery = 25 * time.Millisecond
	// The survivors of a dead leader are asked every pollEvery, for pollTimeout at most, and for pollGrace more once a
	// majority has agreed. A candidate waits rankPause for each better log. A much shorter pause lets two candidates run
	// at once under load, and their split vote costs seconds.
	pollEvery   = 5 * time.Millisecond
	pollTimeout = 300 * time.Millisecond
	pollGrace   = 5 * time.Millisecond
	rankPause   = 200 * time.Millisecond
	// pollFirst is the first pause, which doubles up to pollEvery. Survivors usually notice an exit under 1 ms apart.
	pollFirst = 500 * time.Microsecond
	// A follower probes a leader that has sent nothing for suspectAfter while a request waits. The probe may take probeRoundTrips
	// of the slowest recent pings, and at least minProbeWait: a busy machine can hold up a healthy process for over 100 ms.
	suspectAfter    = 50 * time.Millisecond
	minProbeWait    = 200 * time.Millisecond
	probeRoundTrips = 4
	silenceTick     = 20 * time.Millisecond
	// slowTripPings is the number of pings after which a slow one counts for about a third.
	slowTripPings = 64
	// hangingWrite is the age of a peer's pending write from which this node probes its own disk often.
	hangingWrite = 500 * time.Millisecond
	// freshWithin is shorter than the stall threshold by more than the probe and ping intervals. A peer's write that is this
	// recent therefore began after the local stall.
	freshWithin = 2 * time.Second
	// disconnectTimeout is how long a node whose disk is stalled may take to close its connections.
	disconnectTimeout = 100 * time.Millisecond
	// transferPause is the pause between attempts to give up leadership.
	transferPause = time.Second
	// closeTimeout is how long a stopping node waits for its last proposals.
	closeTimeout = 2 * time.Second
)
