package server

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/clientsession"
	"todod/server/datadir"
	"todod/server/events"
	"todod/server/nodeerr"
	"todod/server/raftguard"
	"todod/server/raftlog"
	"todod/server/tasks"
)

// group runs this node's Raft group: Raft, the replica, and the goroutines on top of them. A node has none before it
// belongs to a cluster. It gets another one when it joins another cluster.
type group struct {
	node    *Node
	logs    *raftlog.Log
	cache   *raftguard.LogCache
	replica *fsm.Replica
	applier applyWatch
	logged  map[string]fsm.Member // the members in entries that the replica lacked when it was opened
	trans   *raftguard.Transport
	raft    *raft.Raft
	// removals are the removed nodes in those entries: data folder -> node ID.
	removals map[string]string

	leadership    atomic.Pointer[leadership] // nil unless this node leads and can accept writes
	boot          string                     // ID of this run; each one opens its own client session
	snapshotsSent snapshotCounter
	logHold       raftguard.LogHold
	session       clientsession.Numbers
	opening       chan struct{} // held while the client session is being opened
	forwarder     *forwarder
	peers         *peerHealth
	readiness     readiness
	owners        owners
	succession    succession
	readIndex     *readIndex
	disk          *diskWatch
	divergence    *divergence
	copies        *replicaCopies
	staging       *backupStaging
	restoring     chan struct{} // held while a client's backup is being restored
	backups       chan struct{} // semaphore for the backups being made or read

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
}

// openGroup opens the files and starts Raft. If found is set and the files are empty, it first creates a cluster of one.
//
// A node that joins becomes a member once its files exist and before Raft runs. So it never votes with files that it
// might still wipe, and a member without a log has lost it.
func openGroup(n *Node, found bool) (g *group, err error) {
	g = &group{node: n, logged: map[string]fsm.Member{}, removals: map[string]string{}, boot: rand.Text(), opening: make(chan struct{}, 1), backups: make(chan struct{}, maxBackups),
		restoring: make(chan struct{}, 1), transferring: make(chan struct{}, 1), leadershipDone: make(chan struct{})}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	g.leaderChange.next = make(chan struct{})
	g.leaderChange.ctx, g.leaderChange.cancel = context.WithCancel(g.ctx)
	g.forwarder = &forwarder{g: g, slots: make(chan struct{}, maxForwards)}
	g.succession.asked = make(chan struct{})
	g.readIndex = newReadIndex(g)
	g.peers = newPeerHealth(g)
	g.readiness.g = g
	g.staging = &backupStaging{g: g, downloads: map[string]*download{}, retained: map[string]retention{}}
	g.divergence = &divergence{g: g, reported: map[reportKey]fsm.Hash{}, last: time.Now()}
	g.copies = &replicaCopies{g: g, files: map[string]*os.File{}, idle: map[string]*time.Timer{}}
	if err := g.openFiles(); err != nil {
		return nil, err
	}
	g.learnFromLog()
	g.trans = raftguard.NewTransport(raftguard.Config{
		Context: g.ctx, Stream: n.port.RaftLayer(), Timeout: transportTimeout, ElectionTimeout: electionTimeout,
		SnapshotSilence: snapshotSilence, Logger: n.log, Log: g.logs, Replica: g.replica, HangUp: n.port.HangUp,
		SnapshotSent: g.onSnapshotSent, CaughtUp: g.logHold.CaughtUp, Restart: func() { n.restartGroup(g) }, Unguarded: n.cfg.keepStuck,
	})
	if n.folder.CurrentPhase() == datadir.Joining {
		err = n.folder.Change(func(s *datadir.State) {
			if s.Phase == datadir.Joining { // the node may have been removed by now
				s.Phase, s.Group, s.Former, s.NonVoter = datadir.Member, n.clusterName(), "", false
			}
		})
	}
	if err == nil {
		err = g.startRaft(found)
	}
	if err != nil {
		return nil, errors.Join(err, g.trans.Close(), g.replica.Close(), g.logs.Close(), g.disk.Close())
	}
	go func() {
		defer close(g.leadershipDone)
		g.manageLeadership()
	}()
	observed := make(chan raft.Observation, 16)
	g.raft.RegisterObserver(raft.NewObserver(observed, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	}))
	g.tasks.Go(func() { g.observe(observed) })
	g.tasks.Go(g.truncateLog)
	g.tasks.Go(g.peers.run)
	g.tasks.Go(g.readiness.watch)
	g.tasks.Go(g.announceAddresses)
	g.tasks.Go(g.findMembers)
	g.tasks.Go(g.watchSuccessors)
	g.tasks.Go(g.disk.watch)
	g.tasks.Go(g.staging.watch)
	g.tasks.Go(g.divergence.watch)
	g.tasks.Go(g.scrub)
	g.tasks.Go(g.watchProblems)
	return g, nil
}

func (g *group) openFiles() (err error) {
	n := g.node
	if g.disk, err = newDiskWatch(g); err != nil {
		return nodeerr.StorageExit(err, "the data folder cannot be used")
	}
	defer func() {
		if err != nil {
			_ = g.disk.Close() // keep the first error
		}
	}()
	member := n.folder.CurrentPhase() == datadir.Member
	if g.logs, err = raftlog.Open(n.folder.Dir, raftlog.Options{NoSync: n.cfg.NoSync, Writes: g.disk.Writes(), Fatal: n.storageFailed, Stored: g.disk.recordSync, Step: n.step}); err != nil {
		return raftlog.Exit(err)
	}
	defer func() {
		if err != nil {
			_ = g.logs.Close()
		}
	}()
	if err := g.logs.Claim(n.folder.State.Folder, n.clusterName(), !member); err != nil {
		return err
	}
	if err := g.openReplica(member && !n.folder.Has(datadir.ReplicaFile)); err != nil {
		if errors.Is(err, fsm.ErrCorrupt) {
			return lostReplica{datadir.ReplicaExit(err)}
		}
		return datadir.ReplicaExit(err)
	}
	n.step("replica: open")
	if err := g.logs.ClearStale(g.replica.LastEntry()); err != nil {
		return errors.Join(raftlog.Exit(err), g.replica.Abandon())
	}
	return n.folder.Sync()
}

// openReplica opens the replica. If it was lost, it is rebuilt from the log, provided that the log is complete.
func (g *group) openReplica(lost bool) (err error) {
	n := g.node
	g.replica, err = fsm.Open(fsm.Config{Dir: n.folder.Dir, Group: n.clusterName(), NoSync: n.cfg.NoSync, MaxVersion: n.cfg.reads, Fatal: n.storageFailed,
		Fetch: g.staging.fetch, Step: n.step})
	if err != nil {
		return err
	}
	at, _, err1 := g.replica.Durable()
	first, err2 := g.logs.FirstIndex()
	switch {
	case err1 != nil || err2 != nil:
		err = errors.Join(err1, err2)
	case first > at+1, lost && first == 0:
		err = fmt.Errorf("the replica ends at log entry %d, but the log begins at %d: %w", at, first, fsm.ErrCorrupt)
	case lost:
		n.log.Warn("the replica is missing, rebuilding it from the log")
	}
	if err != nil {
		err = errors.Join(err, g.replica.Abandon())
		if lost { // an empty replica would look like a new member's at the next start
			err = errors.Join(err, os.Remove(g.replica.Path()))
		}
		return err
	}
	return nil
}

func (g *group) startRaft(found bool) (err error) {
	n := g.node
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(n.id)
	conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout = electionTimeout, electionTimeout, electionTimeout
	conf.CommitTimeout = commitTimeout
	conf.MaxAppendEntries = maxAppendEntries
	conf.TrailingLogs = n.cfg.TrailingLogs
	// truncateLog triggers snapshots, since it also counts bytes.
	conf.SnapshotThreshold, conf.SnapshotInterval = 1<<40, 24*time.Hour
	conf.NoSnapshotRestoreOnStart = true // the replica on disk is the snapshot
	conf.NoLegacyTelemetry = true
	conf.ShutdownOnRemove = false // the node shuts itself down cleanly
	conf.Logger = raftguard.NewLogger(n.log)

	g.cache = raftguard.NewLogCache(g.trans.LogStore())
	snaps := g.logHold.Snapshots(g.replica.Snapshots())
	if found {
		has, err := raft.HasExistingState(g.cache, g.logs, snaps)
		if err != nil {
			return nodeerr.StorageExit(err, "the log cannot be read")
		}
		if !has {
			alone := raft.Configuration{Servers: []raft.Server{{ID: conf.LocalID, Address: raft.ServerAddress(n.id)}}}
			if err := raft.BootstrapCluster(conf, g.cache, g.logs, snaps, g.trans, alone); err != nil {
				return nodeerr.StorageExit(err, "the cluster cannot be created")
			}
		}
	}
	defer func() { // Raft panics on a log entry that it cannot read
		if p := recover(); p != nil {
			err = nodeerr.Exitf(nodeerr.ExitStorage, "the log cannot be read: %v", p)
			if bad, ok := p.(error); ok && (errors.Is(bad, fsm.ErrDamaged) || errors.Is(bad, raft.ErrLogNotFound)) {
				err = nodeerr.Exitf(nodeerr.ExitUnknownEntry, "a log entry is damaged or missing: %s", raftlog.ResetAdvice)
			}
		}
	}()
	machine := raft.BatchingFSM(timedReplica{g.replica, n.metrics.applies})
	if n.cfg.machine != nil {
		machine = n.cfg.machine(machine)
	}
	g.applier.BatchingFSM = machine
	if g.raft, err = raft.NewRaft(conf, &g.applier, g.cache, g.logs, snaps, g.trans); err != nil {
		return nodeerr.StorageExit(err, "the log cannot be read")
	}
	began := g.raft.LastIndex()
	n.logEnd.Store(&began)
	g.trans.Attach(g.raft)
	return nil
}

// close stops everything that openGroup started and closes the files.
func (g *group) close() error {
	g.cancel()
	err := raftguard.Shutdown(g.raft, g.leadershipDone, closeTimeout)
	g.tasks.Close()
	g.copies.close()
	return errors.Join(err, g.replica.Close(), g.logs.Close(), g.disk.Close())
}

// notifyLeaderChange wakes the goroutines that wait for a change of the leader or the members.
func (g *group) notifyLeaderChange() {
	g.trackLeader()
	g.leaderChange.Lock()
	defer g.leaderChange.Unlock()
	close(g.leaderChange.next)
	g.leaderChange.next = make(chan struct{})
}

func (g *group) leaderChanged() <-chan struct{} {
	g.leaderChange.Lock()
	defer g.leaderChange.Unlock()
	return g.leaderChange.next
}

// observe reports changes of the leader.
func (g *group) observe(observed <-chan raft.Observation) {
	last := ""
	for {
		select {
		case <-observed:
			id := g.leaderID()
			if id != last {
				last = id
				g.node.event(events.LeaderChanged, id, g.raft.CurrentTerm())
			}
			g.notifyLeaderChange()
		case <-g.ctx.Done():
			return
		}
	}
}

// restartGroup replaces a group whose Raft is stuck, as a process restart would. See raftguard/stuck_snapshot.go.
func (n *Node) restartGroup(old *group) {
	n.tasks.Go(func() {
		n.membership <- struct{}{}
		defer func() { <-n.membership }()
		for n.group() == nil && wait(n.ctx, 10*time.Millisecond) { // startGroup has not stored the group yet
		}
		if n.ctx.Err() != nil || n.group() != old {
			return
		}
		ctx, cancel := context.WithTimeout(n.ctx, restartGrace)
		defer cancel()
		n.writeGate.Close(ctx) // writes are refused for a moment
		defer n.writeGate.Open()
		if n.ctx.Err() != nil {
			return
		}
		n.current.Store(nil)
		err := old.close()
		if err == nil {
			err = n.startGroup(false)
		}
		if err != nil {
			n.end(nodeerr.AsExit(err))
		}
	})
}
