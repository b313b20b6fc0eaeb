package raftguard

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/raft/raftlog"
)

// Transport is Raft's network transport with the workarounds of this package. It also lets a node send messages to its
// own Raft.
type Transport struct {
	*raft.NetworkTransport
	cfg             Config
	store           raft.LogStore
	handleHeartbeat func(raft.RPC) // Raft's own handler
	toRaft          chan raft.RPC
	raft            atomic.Pointer[raft.Raft] // nil until Attach
	start           time.Time
	heard           atomic.Int64                  // when the last message of a leader came, in ns since start; 0 for never
	paces           sync.Map                      // raft.ServerID -> *pace
	receiving       atomic.Pointer[boundedStream] // the snapshot that is arriving, or nil
	failures        atomic.Int64                  // see FailedSnapshots
	contradicted    atomic.Bool                   // see Agrees
	closed          chan struct{}
	once            sync.Once
	done            sync.WaitGroup

	voteRequest atomic.Pointer[raft.RequestVoteRequest] // see vote_with_term.go
	toldToStand atomic.Bool                             // see vote_ahead.go
}

// Config configures a Transport.
type Config struct {
	Context         context.Context // ends when the node leaves or stops
	Stream          raft.StreamLayer
	Timeout         time.Duration // of a message
	ElectionTimeout time.Duration
	SnapshotSilence time.Duration // see snapshot_stream.go
	MaxEntries      int           // Raft's limit for one message
	Logger          *slog.Logger
	Log             *raftlog.Log
	Replica         Replica

	HangUp       func(node string) // closes the streams that a node opened to this one
	SnapshotSent func(to string)   // called after a node received a snapshot
	SnapshotLost func(to string)   // called after a snapshot failed, unless the node could not be dialed; optional
	Behind       func(node string) // called while a node receives entries and lacks more; optional
	CaughtUp     func(node string) // called once a node has all entries that the log held
	Restart      func()            // called when Raft must be started again on the same files; see stuck_snapshot.go

	// SnapshotArrived is called at both nodes when one has accepted the snapshot of the other; optional.
	SnapshotArrived func(req *raft.InstallSnapshotRequest, to string)

	// Contradicted is called when a leader lacks an applied entry, and must stop the node; see lost_history.go. Optional.
	Contradicted func(Contradiction)

	Unguarded bool  // for tests: disables the workarounds for truncated and diverged logs
	Inbox     Inbox // for tests; optional
}

// Inbox lets a test watch, delay and repeat the messages that arrive, except heartbeats. The node reads from the returned channel
// until ctx ends.
type Inbox func(ctx context.Context, arrivals <-chan raft.RPC) <-chan raft.RPC

// Replica is the part of *fsm.Replica that the workarounds need.
type Replica interface {
	LastEntry() (index, term uint64)
	Applied() (index, rev uint64)
}

var (
	_ raft.Transport   = (*Transport)(nil)
	_ raft.WithPreVote = (*Transport)(nil)
	_ raft.WithClose   = (*Transport)(nil)
)

// NewTransport starts a transport. Attach must follow.
func NewTransport(cfg Config) *Transport {
	now := time.Now()
	// start is a multiple of idleHeartbeat, so that idle heartbeats share their wake-ups with the node's other loops.
	start := now.Add(-time.Duration(now.UnixNano()) % idleHeartbeat)
	t := &Transport{cfg: cfg, store: cfg.Log, toRaft: make(chan raft.RPC), closed: make(chan struct{}), start: start}
	if cfg.Behind == nil {
		t.cfg.Behind = func(string) {}
	}
	if cfg.SnapshotArrived == nil {
		t.cfg.SnapshotArrived = func(*raft.InstallSnapshotRequest, string) {}
	}
	if cfg.Contradicted == nil {
		t.cfg.Contradicted = func(Contradiction) {}
	}
	if !cfg.Unguarded { // only tests disable the workarounds
		t.store = &logStore{cfg.Log, cfg.Replica} // also knows the term of the replica's last entry after a truncation
	}
	t.NetworkTransport = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: cfg.Stream, MaxPool: 3, Timeout: cfg.Timeout, Logger: NewLogger(cfg.Logger), MsgpackUseNewTimeFormat: true,
	})
	t.done.Go(t.receive)
	return t
}

// LogStore returns the log as Raft must see it.
func (t *Transport) LogStore() raft.LogStore { return t.store }

// Attach tells the transport which Raft uses it.
func (t *Transport) Attach(r *raft.Raft) {
	r.RegisterObserver(raft.NewObserver(nil, false, t.noteVoteRequest))
	t.raft.Store(r)
}

// receive passes the messages of peers to Raft, until the transport closes or Raft must restart. Each message first
// goes through the workarounds for its type, which may rewrite it or answer it in Raft's place.
func (t *Transport) receive() {
	arrivals := t.NetworkTransport.Consumer()
	if t.cfg.Inbox != nil {
		arrivals = t.cfg.Inbox(t.cfg.Context, arrivals)
	}
	for {
		select {
		case rpc := <-arrivals:
			t.noteLeader(rpc)
			t.noteTimeoutNow(rpc.Command)
			if t.refuseContradiction(rpc) { // the sender lacks an entry that this node has applied
				continue
			}

			running := t.raft.Load() != nil
			switch req := rpc.Command.(type) {
			case *raft.InstallSnapshotRequest:
				rpc.Reader = t.boundStream(req, rpc.Reader) // gives up on a silent sender
				if running {
					if !t.installSnapshot(rpc, req) { // Raft restarts, or the transport has closed
						return
					}
					continue
				}
			case *raft.AppendEntriesRequest:
				if !t.cfg.Unguarded { // only tests disable the workarounds
					rpc.Command = t.fitEntries(req) // Raft would refuse entries that follow a truncated one
				}
			case *raft.RequestVoteRequest:
				if t.refuseRepeat(rpc, req) { // Raft would grant a repeated request without comparing the logs
					continue
				}
				rpc.Command = t.rewriteVote(req) // so that only the candidate's log decides
			case *raft.RequestPreVoteRequest:
				if t.refuseWhileVoting(rpc) { // a new term would end the election whose vote is being stored
					continue
				}
				rpc.Command = t.rewriteVote(req)
			}

			if !t.passToRaft(rpc) {
				return
			}
		case <-t.closed:
			return
		}
	}
}

// passToRaft passes a message to Raft. It returns false if the transport was closed first.
func (t *Transport) passToRaft(rpc raft.RPC) bool {
	select {
	case t.toRaft <- rpc:
		return true
	case <-t.closed:
		return false
	}
}

// checkOutgoing returns an error if the log changed while Raft read a message from it. Each message but a heartbeat passes
// here, whether it goes alone, in a pipeline or ahead. After the error, Raft reads the log again or sends a snapshot.
func (t *Transport) checkOutgoing(req *raft.AppendEntriesRequest) error {
	if t.deposed(req) { // the message may join two logs; see deposed_leader.go
		return raft.ErrLeadershipLost
	}
	if slices.ContainsFunc(req.Entries, isPlaceholder) { // the real entry was truncated; see truncated_log.go
		return raft.ErrLogNotFound
	}
	return nil
}

// Consumer implements raft.Transport.
func (t *Transport) Consumer() <-chan raft.RPC { return t.toRaft }

// noteLeader records the last contact with a leader. Raft's own LastContact also counts the messages of Deliver.
func (t *Transport) noteLeader(rpc raft.RPC) {
	req, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if r := t.raft.Load(); ok && r != nil && req.Term >= r.CurrentTerm() {
		t.heard.Store(max(1, int64(time.Since(t.start))))
	}
}

// LastContact returns the time since a leader was heard, -1 for never.
func (t *Transport) LastContact() time.Duration {
	heard := t.heard.Load()
	if heard == 0 {
		return -1
	}
	return time.Since(t.start) - time.Duration(heard)
}

var errClosed = errors.New("the transport is closed")

// Deliver gives this node's Raft a message as if it came from the network, and returns the answer.
func (t *Transport) Deliver(command any) (any, error) {
	t.noteTimeoutNow(command)
	reply := make(chan raft.RPCResponse, 1)
	timeout := time.NewTimer(t.cfg.ElectionTimeout)
	defer timeout.Stop()
	select {
	case t.toRaft <- raft.RPC{Command: command, RespChan: reply}:
	case <-t.closed:
		return nil, errClosed
	case <-timeout.C:
		return nil, errClosed
	}
	select {
	case r := <-reply:
		return r.Response, r.Error
	case <-t.closed:
		return nil, errClosed
	}
}

// InstallSnapshot implements raft.Transport. It sends a snapshot, and reports the outcome to the callbacks of Config.
func (t *Transport) InstallSnapshot(
	id raft.ServerID,
	to raft.ServerAddress,
	req *raft.InstallSnapshotRequest,
	resp *raft.InstallSnapshotResponse,
	data io.Reader,
) error {
	stream := &stoppingReader{ctx: t.cfg.Context, Reader: data}
	err := t.NetworkTransport.InstallSnapshot(id, to, req, resp, stream)
	if err == nil {
		if resp.Success {
			t.cfg.SnapshotArrived(req, string(id))
		}
		t.cfg.SnapshotSent(string(id))
		return nil
	}
	if snapshot, ok := data.(io.Closer); ok {
		_ = snapshot.Close() // it holds the log and the replica's pages; Raft closes it again
	}
	if stream.begun && t.cfg.SnapshotLost != nil { // else the node could not even be dialed
		t.cfg.SnapshotLost(string(id))
	}
	t.awaitFollower(id, req.Term) // or Raft would open one snapshot after another for a node that is down
	return err
}

// Close closes all streams and waits for the transport's goroutine.
func (t *Transport) Close() error {
	t.once.Do(func() { close(t.closed) })
	err := t.NetworkTransport.Close()
	t.CloseStreams()
	t.done.Wait()
	return err
}
