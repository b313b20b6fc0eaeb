package consensus

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/datadir"
	"todod/server/events"
	"todod/server/internal/remedy"
	"todod/server/internal/tasks"
	"todod/server/nodeerr"
	"todod/server/raft/peer"
	"todod/server/raft/raftguard"
	"todod/server/raft/raftlog"
	"todod/server/raft/sendahead"
)

// Group is one node's part of a Raft cluster: Raft, the log, the replica, and the goroutines on top of them. Its methods may be
// called concurrently. Their errors are *nodeerr.Error, unless they say otherwise.
type Group struct {
	cfg     Config
	id      string
	log     *slog.Logger
	port    *peer.Port
	metrics *Metrics

	logs      *raftlog.Log
	cache     *raftguard.LogCache
	replica   *fsm.Replica
	applier   applyWatch
	transport *raftguard.Transport
	ahead     sendahead.Transport
	raft      *raft.Raft

	leadership        atomic.Pointer[Leadership] // nil unless this node leads and can accept writes
	shortcut          atomic.Pointer[shortcut]   // the last election that startElection began
	boot              string                     // ID of this run; each one opens its own client session
	started           atomic.Bool                // the field raft is set; Raft may vote before that
	warnedOfElections atomic.Bool                // the log has a warning about the present series of failed elections
	replaying         atomic.Bool                // see Replaying
	beganInOldCluster bool                       // the cluster was below Config.MinVersion at the start
	soleStart         atomic.Pointer[soleStart]  // nil unless this node has been the sole voter since its start
	snapshotsSent     snapshotCounter
	timeoutPeak       timeoutPeak
	logHold           raftguard.LogHold
	session           sessionNumbers
	openingSession    chan struct{} // held while the client session is being opened
	forwarder         *forwarder
	largeForwarder    *forwarder // takes the large commands, so that small ones never wait for a free call behind them
	peers             *peerHealth
	readiness         readiness
	readIndex         *readIndex
	catchUp           *commitCatchUp
	commitPoll        *commitPoll
	disk              *diskWatch
	divergence        *divergence

	leaderChange struct {
		sync.Mutex
		next   chan struct{} // closed when the leader, this node's leadership or the members change
		leader route
		ctx    context.Context // ends when leader is replaced
		cancel context.CancelFunc
	}
	ctx            context.Context
	cancel         context.CancelFunc
	leadershipDone chan struct{} // closed when manageLeadership has returned
	tasks          tasks.Group   // all other goroutines

	transferring chan struct{} // held while leadership is being transferred
	snapshotting chan struct{} // held while a snapshot is being taken
	reloading    sync.Mutex    // held while the settings of Raft are being changed
}

// Open opens the log and the replica. Start or Close must follow. A *nodeerr.Exit or a LostReplica says why the files cannot be used.
func Open(cfg Config) (*Group, error) {
	cfg.setDefaults()
	g := &Group{
		cfg:            cfg,
		id:             cfg.ID,
		log:            cfg.Log,
		port:           cfg.Port,
		metrics:        cfg.Metrics,
		boot:           rand.Text(),
		openingSession: make(chan struct{}, 1),
		transferring:   make(chan struct{}, 1),
		leadershipDone: make(chan struct{}),
		snapshotting:   make(chan struct{}, 1),
	}

	g.ctx, g.cancel = context.WithCancel(context.Background())
	g.leaderChange.next = make(chan struct{})
	g.leaderChange.ctx, g.leaderChange.cancel = context.WithCancel(g.ctx)

	g.forwarder = &forwarder{g: g}
	g.largeForwarder = &forwarder{g: g}
	g.readIndex = &readIndex{g: g}
	g.catchUp = &commitCatchUp{g: g, news: make(chan struct{}, 1)}
	g.commitPoll = &commitPoll{g: g, changed: make(chan struct{}, 1)}
	g.peers = newPeerHealth(g)
	g.readiness.g = g
	g.divergence = &divergence{g: g, wake: make(chan struct{}, 1), reported: map[reportKey]machine.Hash{}, lastMarkAt: time.Now()}

	if err := g.openFiles(); err != nil {
		return nil, err
	}
	g.beginReplay()
	if err := g.findOldCluster(); err != nil {
		return nil, errors.Join(err, g.replica.Abandon(), g.logs.Close(), g.disk.Close())
	}

	g.transport = raftguard.NewTransport(raftguard.Config{
		Context:         g.ctx,
		Stream:          checkedStreams{g.port.RaftLayer(), g},
		Timeout:         transportTimeout,
		ElectionTimeout: ElectionTimeout,
		SnapshotSilence: snapshotSilence,
		MaxEntries:      maxAppendEntries,
		Logger:          g.log,
		Log:             g.logs,
		Replica:         g.replica,
		HangUp:          g.port.HangUp,
		SnapshotSent:    g.onSnapshotSent,
		SnapshotLost:    g.countSnapshot,
		Behind:          g.logHold.Installed,
		CaughtUp:        g.logHold.CaughtUp,
		SnapshotArrived: g.reportSnapshot,
		Restart:         cfg.Restart,
		Contradicted:    g.onContradiction,
		Unguarded:       cfg.Simulation.Unguarded,
		Inbox:           cfg.Simulation.Inbox,
	})
	g.ahead.Transport = g.transport
	return g, nil
}

// Start starts Raft. If bootstrap is set and the files are empty, it first creates a cluster of one. Its error is a *nodeerr.Exit.
// Close must follow, also after an error.
func (g *Group) Start(bootstrap bool) error {
	if err := g.startRaft(bootstrap); err != nil {
		return err
	}
	go func() {
		defer close(g.leadershipDone)
		g.manageLeadership()
	}()

	observed := make(chan raft.Observation, 16)
	const blocking = false // Raft drops an observation if the channel is full
	g.raft.RegisterObserver(raft.NewObserver(observed, blocking, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	}))
	g.tasks.Go(func() { g.observe(observed) })
	g.tasks.Go(g.truncateLog)
	g.tasks.Go(g.peers.run)
	g.tasks.Go(g.commitPoll.run)
	g.tasks.Go(g.readiness.watch)
	g.tasks.Go(g.disk.watch)
	g.tasks.Go(g.divergence.watch)
	g.tasks.Go(g.scrub)
	g.tasks.Go(g.logWaitForUpgrade)
	g.tasks.Go(g.raiseLogFormat)
	return nil
}

// openFiles opens the disk watch, the log and the replica. After an error it closes what it has opened.
func (g *Group) openFiles() (err error) {
	if g.disk, err = newDiskWatch(g); err != nil {
		return nodeerr.StorageExit(err, "the data folder cannot be used")
	}
	defer func() {
		if err != nil {
			_ = g.disk.Close() // keep the first error
		}
	}()

	isMember := g.cfg.Folder.CurrentPhase() == datadir.Member
	g.logs, err = raftlog.Open(g.cfg.Folder.Dir, raftlog.Options{
		NoSync: g.cfg.Simulation.NoSync,
		Writes: g.disk.Writes(),
		Fatal:  g.cfg.StorageFailed,
		Stored: g.disk.recordSync,
		Voted:  g.disk.Wrote,
		Logger: g.log,
		Step:   g.crashPoint,
		Delay:  g.cfg.Simulation.Delay,
	})
	if err != nil {
		return raftlog.Exit(err)
	}
	defer func() {
		if err != nil {
			_ = g.logs.Close()
		}
	}()

	// The log must belong to this folder and this cluster. Only a node that is no member yet may begin a new log.
	if err := g.logs.Claim(g.cfg.Folder.State.Folder, g.cfg.ClusterID, !isMember); err != nil {
		return err
	}

	replicaMissing := isMember && !g.cfg.Folder.Has(datadir.ReplicaFile)
	if err := g.openReplica(replicaMissing); err != nil {
		if errors.Is(err, fsm.ErrCorrupt) {
			return LostReplica{datadir.ReplicaExit(err), err}
		}
		return datadir.ReplicaExit(err)
	}
	g.crashPoint("replica: open")

	g.shrinkReplica()
	if err := g.disk.WatchReplica(g.replica.Space); err != nil {
		return errors.Join(err, g.replica.Abandon())
	}
	// A crash during the installation of a snapshot may have left a log that does not continue the replica.
	if err := g.logs.ClearStale(g.replica.LastEntry()); err != nil {
		return errors.Join(raftlog.Exit(err), g.replica.Abandon())
	}
	if err := g.cfg.Folder.Sync(); err != nil {
		return errors.Join(nodeerr.StorageExit(err, "the data folder cannot be written"), g.replica.Abandon())
	}
	return nil
}

// shrinkReplica rewrites a replica that is mostly free. The node can run without that, as on a disk with no room for the copy.
func (g *Group) shrinkReplica() {
	before := g.replica.Space()
	if err := g.replica.Shrink(); err != nil {
		g.log.Warn("the replica keeps its free room", "err", err)
	} else if before.Reclaimable() > 0 {
		g.log.Info("rewrote the replica, which was mostly free", "bytes_before", before.Size, "bytes", g.replica.Space().Size)
	}
}

// LostReplica is the Exit of a node whose replica cannot be used, but may be downloaded from others.
type LostReplica struct {
	*nodeerr.Exit
	Cause error
}

func (l LostReplica) Unwrap() error { return l.Exit }

// openReplica opens the replica, and checks that the log continues it without a gap. If the replica's file is missing,
// an empty one is created, which Raft rebuilds from the log. That needs the whole log.
func (g *Group) openReplica(fileMissing bool) (err error) {
	g.replica, err = fsm.Open(fsm.Config{
		Dir:        g.cfg.Folder.Dir,
		ClusterID:  g.cfg.ClusterID,
		NoSync:     g.cfg.Simulation.NoSync,
		MaxVersion: g.cfg.MaxVersion,
		Fatal:      g.cfg.StorageFailed,
		Fetch:      g.cfg.Fetch,
		Step:       g.crashPoint,
	})
	if err != nil {
		return err
	}

	replicaEnd, _, replicaErr := g.replica.Durable()
	logStart, logErr := g.logs.FirstIndex()
	switch {
	case replicaErr != nil || logErr != nil:
		err = errors.Join(replicaErr, logErr)
	case logStart > replicaEnd+1, fileMissing && logStart == 0: // a gap, or no log to rebuild from
		err = fmt.Errorf("the replica ends at log entry %d, but the log begins at %d: %w", replicaEnd, logStart, fsm.ErrCorrupt)
	case fileMissing:
		g.log.Warn("the replica is missing, rebuilding it from the log")
	}

	if err != nil {
		err = errors.Join(err, g.replica.Abandon())
		if fileMissing { // an empty replica would look like a new member's at the next start
			err = errors.Join(err, os.Remove(g.replica.Path()))
		}
		return err
	}
	return nil
}

// raftConfig returns the settings of hashicorp/raft.
func (g *Group) raftConfig() *raft.Config {
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(g.id)
	conf.HeartbeatTimeout = ElectionTimeout
	conf.ElectionTimeout = ElectionTimeout
	conf.LeaderLeaseTimeout = ElectionTimeout
	conf.CommitTimeout = commitTimeout
	conf.MaxAppendEntries = maxAppendEntries
	conf.TrailingLogs = g.cfg.TrailingLogs
	// truncateLog triggers snapshots, since it also counts bytes.
	conf.SnapshotThreshold = 1 << 40
	conf.SnapshotInterval = 24 * time.Hour
	conf.NoSnapshotRestoreOnStart = true // the replica on disk is the snapshot
	conf.NoLegacyTelemetry = true
	conf.ShutdownOnRemove = false // the node shuts itself down cleanly
	conf.Logger = raftguard.NewLogger(g.log)
	if g.Replaying() { // a new node starts no election, because old log entries may list its ID as a voter
		conf.HeartbeatTimeout = noElection
		conf.ElectionTimeout = noElection
	}
	return conf
}

// stateMachine returns the replica as Raft sees it. installer prepares the log for an arriving snapshot, and g.applier
// notices an Apply that hangs.
func (g *Group) stateMachine() raft.BatchingFSM {
	applier := raft.BatchingFSM(installer{g.replica, g.logs})
	if g.cfg.Simulation.Machine != nil {
		applier = g.cfg.Simulation.Machine(applier)
	}
	g.applier.BatchingFSM = applier
	g.applier.took = g.metrics.applies
	return &g.applier
}

// startRaft gives hashicorp/raft its state machine, its three stores and its transport.
func (g *Group) startRaft(bootstrap bool) (err error) {
	conf := g.raftConfig()
	stateMachine := g.stateMachine()

	// The two reporters only add events, for dropped entries and for votes.
	// polledLog lets a follower with watchers ask whether a new entry is committed.
	// aheadLog lets the followers sync an entry while the leader does.
	onDisk := dropReporter{g.transport.LogStore(), g}
	g.cache = raftguard.NewLogCache(polledLog{aheadLog{onDisk, g}, g.commitPoll})
	logStore := raft.LogStore(g.cache)
	if g.cfg.Simulation.Logs != nil {
		logStore = g.cfg.Simulation.Logs(logStore)
	}
	stableStore := voteReporter{g.transport.StableStore(), g} // the current term and the vote
	snaps := g.logHold.Snapshots(g.replica.Snapshots())

	if bootstrap {
		hasState, err := raft.HasExistingState(logStore, g.logs, snaps)
		if err != nil {
			return nodeerr.StorageExit(err, "the log cannot be read")
		}
		if !hasState {
			alone := raft.Configuration{Servers: []raft.Server{{ID: conf.LocalID, Address: raft.ServerAddress(g.id)}}}
			if err := raft.BootstrapCluster(conf, logStore, g.logs, snaps, g.transport, alone); err != nil {
				return nodeerr.StorageExit(err, "the cluster cannot be created")
			}
		}
	}

	defer func() { // Raft panics on a log entry that it cannot read
		if p := recover(); p != nil {
			err = nodeerr.Exitf(nodeerr.ExitStorage, "the log cannot be read: %v", p)
			if panicErr, ok := p.(error); ok && (errors.Is(panicErr, machine.ErrDamaged) || errors.Is(panicErr, raft.ErrLogNotFound)) {
				err = nodeerr.Exitf(nodeerr.ExitUnknownEntry, "a log entry is damaged or missing: %s", remedy.ResetSteps(g.id))
			}
		}
	}()
	g.raft, err = raft.NewRaft(conf, stateMachine, logStore, stableStore, snaps, &g.ahead)
	if err != nil {
		return nodeerr.StorageExit(err, "the log cannot be read")
	}
	g.noteSoleStart()
	g.cfg.Started(g.raft.LastIndex())
	g.transport.Attach(g.raft)
	g.started.Store(true)
	return nil
}

// Close stops Raft and all goroutines of the group, and closes the files.
func (g *Group) Close() (err error) {
	g.cancel()
	if g.raft == nil {
		err = g.transport.Close()
	} else {
		err = raftguard.Shutdown(g.raft, g.leadershipDone, closeTimeout)
	}
	g.tasks.Close()
	return errors.Join(err, g.replica.Close(), g.logs.Close(), g.disk.Close())
}

// Replica returns the state machine. Reads of it are stale unless AwaitReadIndex comes first.
func (g *Group) Replica() *fsm.Replica { return g.replica }

// Context returns a context that ends when Close is called.
func (g *Group) Context() context.Context { return g.ctx }

// Go runs f in a goroutine for which Close waits. It returns false, and runs nothing, if the group is closing.
func (g *Group) Go(f func()) bool { return g.tasks.Go(f) }

// withRequestTimeout bounds a client's request.
func (g *Group) withRequestTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, g.cfg.RequestTimeout)
}

// notifyLeaderChange wakes the goroutines that wait for a change of the leader or the members.
func (g *Group) notifyLeaderChange() {
	g.trackLeader()
	g.leaderChange.Lock()
	defer g.leaderChange.Unlock()
	close(g.leaderChange.next)
	g.leaderChange.next = make(chan struct{})
}

func (g *Group) leaderChanged() <-chan struct{} {
	g.leaderChange.Lock()
	defer g.leaderChange.Unlock()
	return g.leaderChange.next
}

// observe calls notifyLeaderChange for each Raft observation, and emits a LeaderChanged event if the leader differs
// from the last one seen. It runs until the group stops.
func (g *Group) observe(observations <-chan raft.Observation) {
	lastLeader := ""
	for {
		select {
		case <-observations:
			_, leader := g.raft.LeaderWithID()
			if id := string(leader); id != lastLeader {
				lastLeader = id
				g.cfg.Event(events.LeaderChanged, id, g.raft.CurrentTerm())
			}
			g.notifyLeaderChange()
		case <-g.ctx.Done():
			return
		}
	}
}
