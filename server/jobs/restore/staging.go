package restore

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"todod/fsm"
	"todod/server/internal/report"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
	"todod/server/raft/consensus"
	"todod/server/raft/peer"
	"todod/server/raft/peer/calls"
)

// Config configures a Staging.
type Config struct {
	RefuseWrites func() error // as in consensus.Config

	ID         string // of this node
	Port       *peer.Port
	Log        *slog.Logger
	KeepUnused time.Duration                 // how long a staged backup is kept if no leader asks for it
	Step       func(at string)               // called wherever a node may crash
	Refusal    func(fsm.Result, error) error // converts the refusal of an admin's command into an error
}

// Staging downloads backups that are to be restored, and keeps them until no log entry can need them.
//
// A pending restore can only be logged in the last term in which this node confirmed the backup. Terms in the log never decrease,
// so applying an entry of a later term rules the restore out. After a restore is applied, the backup stays until the entry has
// left this node's log, and every member has applied it or needs a snapshot.
type Staging struct {
	cfg     Config
	group   *consensus.Group
	replica *fsm.Replica

	progress atomic.Pointer[string] // of the last part that arrived, nil without a download

	mu        sync.Mutex
	downloads map[string]*download // by hash
	retained  map[string]retention // by hash
}

// New returns the staging of a group. Its methods may be called concurrently, and their errors are those of package consensus.
func New(g *consensus.Group, cfg Config) *Staging {
	return &Staging{cfg: cfg, group: g, replica: g.Replica(), downloads: map[string]*download{}, retained: map[string]retention{}}
}

// download is a download in progress.
type download struct {
	done chan struct{}
	err  error
}

// retention determines how long a backup is kept. It stays until the log is truncated past index and all members have applied
// index. If this node has not applied the restore, it also stays until an entry of a later term is applied.
type retention struct {
	term, index uint64
	confirmed   bool      // this process or an earlier one confirmed the backup to a leader
	arrivedAt   time.Time // when it arrived

	// A member that lacks the restore may have stored entries up to laggardIndex.
	// Once they have left the log, it needs a snapshot.
	laggardIndex uint64
	// A term can last for months, but a leader proposes the restore right after it asked. So at deadline, by the cluster's time,
	// the restore is in the log or will never come. Then index moves to the end of the log, and term becomes 0.
	deadline time.Time
}

// proposedWithin is far more than the time between a confirmation and the proposal of its restore.
const proposedWithin = time.Hour

// stagedQuery asks a node, on behalf of the leader, whether it has a backup.
type stagedQuery struct {
	Term uint64 `json:"term"`
	Hash string `json:"hash"`
}

// stageRequest asks a node to download a backup from another one.
type stageRequest struct {
	What fsm.RestoreBackup `json:"what"`
	From string            `json:"from"` // node ID
}

// chunkRequest asks for a part of a backup.
type chunkRequest struct {
	Hash string `json:"hash"`
	At   int64  `json:"at"`
}

// loadExisting retains the backups of an earlier process as if they had been confirmed at the current term and index.
func (s *Staging) loadExisting() {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.group.Status()
	for _, f := range s.replica.StagedBackups() {
		s.retained[f.Hash] = retention{term: now.Term, index: now.Last, confirmed: true}
	}
}

// hasBackup reports whether a backup is staged, and retains it for the leader's term. It returns false if this node is in another
// term, because it could not tell later whether the entry may still arrive.
func (s *Staging) hasBackup(v stagedQuery) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.group.Status()
	if now.Term != v.Term || !s.replica.HasStaged(v.Hash) {
		return false
	}
	k := s.retained[v.Hash]
	s.retained[v.Hash] = retention{term: v.Term, index: max(k.index, now.Last), confirmed: true}
	return true
}

// Watch deletes backups that are no longer needed, until the group stops.
func (s *Staging) Watch() {
	s.loadExisting()
	for tick.Wait(s.group.Context(), tick.Until(time.Second)) {
		s.dropUnneeded()
	}
}

func (s *Staging) dropUnneeded() {
	s.mu.Lock() // no stagedQuery may come between the check and the deletion
	defer s.mu.Unlock()
	for _, f := range s.replica.StagedBackups() {
		if s.unneeded(f) {
			s.cfg.Log.Info("deleted a staged backup that is no longer needed", "sha256", f.Hash)
			s.replica.DropStaged(f.Hash)
			delete(s.retained, f.Hash)
		}
	}
}

// unneeded reports whether a staged backup can be deleted, because no node will need it to apply a restore. It also
// updates the backup's record in s.retained. The caller holds mu.
func (s *Staging) unneeded(backup fsm.StagedBackup) bool {
	// A backup that was neither confirmed to a leader nor applied is kept for KeepUnused after it is first seen.
	kept, known := s.retained[backup.Hash]
	if !known {
		s.retained[backup.Hash] = retention{arrivedAt: time.Now()}
		return false
	}
	restored := backup.Applied != 0 // Applied is the log index of the restore
	if !kept.confirmed && !restored {
		return time.Since(kept.arrivedAt) > s.cfg.KeepUnused && s.downloads[backup.Hash] == nil
	}

	// A leader proposes a restore right after this node has confirmed the backup, but its term may last for months. So
	// after a deadline the restore is in the log or will never come, and the log's end replaces the term as the bound.
	lastIndex := s.group.Status().Last
	mayBeProposed := !restored && kept.term != 0 // the term in which this node confirmed the backup
	if mayBeProposed && s.group.Ready() == nil {
		if kept.deadline.IsZero() {
			kept.deadline = s.group.Now().Add(proposedWithin)
		} else if s.group.Now().After(kept.deadline) {
			kept.index = lastIndex
			kept.term = 0
		}
	}

	// The backup stays until index has left the log. A member that has not applied index may have stored entries up to
	// the log's end at its last answer. Once those have left the log too, the member needs a snapshot instead.
	index := max(kept.index, backup.Applied)
	lagging, laggardHeard := s.group.Lagging(index)
	if laggardHeard {
		kept.laggardIndex = lastIndex
	}
	s.retained[backup.Hash] = kept

	if lagging {
		index = max(index, kept.laggardIndex) + 1
	}
	// A restore that was not applied is ruled out by an applied entry of a later term.
	_, appliedTerm, err := s.replica.Durable()
	decided := restored || appliedTerm > kept.term
	return err == nil && s.group.Compacted(index) && decided
}

// stage downloads a backup from the node that is about to restore it.
func (s *Staging) stage(ctx context.Context, req stageRequest) error {
	if ok, err := s.replica.PrepareBackup(req.What.Hash); ok || err != nil {
		return err
	}
	if !slices.Contains(s.group.MemberIDs(), req.From) {
		return nodeerr.Refuse(nodeerr.NotFound, "node %s is not a member of this node's cluster", req.From)
	}
	return s.download(ctx, req.From, req.What)
}

// Fetch downloads the backup of a restore that is being applied, from any other member. It retries until a download succeeds,
// ctx is done or the group shuts down.
func (s *Staging) Fetch(ctx context.Context, backup fsm.RestoreBackup) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(s.group.Context(), cancel)
	defer stop()
	lastWarning := time.Time{}
	for {
		var lastErr error
		for _, memberID := range s.group.MemberIDs() {
			if memberID == s.cfg.ID {
				continue
			}
			lastErr = s.download(ctx, memberID, backup)
			if lastErr == nil {
				return nil
			}
		}
		if time.Since(lastWarning) > fetchLogEvery && ctx.Err() == nil {
			lastWarning = time.Now()
			s.cfg.Log.Warn("cannot download the backup of a restore from any node, trying again", "sha256", backup.Hash, "err", lastErr)
		}
		if !tick.Wait(ctx, fetchPause) {
			return ctx.Err()
		}
	}
}

// download downloads a backup from a node. If that is in progress already, it waits for the result.
func (s *Staging) download(ctx context.Context, from string, backup fsm.RestoreBackup) error {
	s.mu.Lock()
	pending := s.downloads[backup.Hash]
	isFirst := pending == nil
	if isFirst {
		pending = &download{done: make(chan struct{})}
		s.downloads[backup.Hash] = pending
	}
	s.mu.Unlock()
	if !isFirst {
		select {
		case <-pending.done:
			return pending.err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	pending.err = s.downloadAndStage(ctx, from, backup)
	s.mu.Lock()
	delete(s.downloads, backup.Hash)
	s.mu.Unlock()
	close(pending.done)
	return pending.err
}

func (s *Staging) downloadAndStage(ctx context.Context, from string, what fsm.RestoreBackup) error {
	if err := s.group.CheckRoom(restoreRoom * what.Size); err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	client := s.cfg.Port.Client(from)
	fetch := func(ctx context.Context, offset int64) ([]byte, error) {
		return client.Download(ctx, calls.Chunk, calls.JSON(chunkRequest{what.Hash, offset}))
	}
	showProgress := func(received int64) { s.progress.Store(new(report.Receiving("a backup", received, what.Size))) }
	defer s.progress.Store(nil)

	about, err := s.replica.StageBackup(calls.OpenFile(ctx, what.Size, fetch, showProgress), false)
	if errors.Is(err, calls.ErrNoPart) {
		return nodeerr.Refuse(nodeerr.NotFound, "node %s does not have the backup", from)
	}
	if err == nil && about.Hash != what.Hash {
		s.replica.DropStaged(about.Hash) // intact, but the wrong backup
		err = nodeerr.Refuse(nodeerr.Internal, "node %s sent another backup", from)
	}
	return err
}

// Progress returns the report.Report.Progress of a download, or "" if there is none. It does not block.
func (s *Staging) Progress() string {
	if text := s.progress.Load(); text != nil {
		return *text
	}
	return ""
}

// chunk returns a part of a staged backup, empty if there is none.
func (s *Staging) chunk(body []byte) []byte {
	var req chunkRequest
	if json.Unmarshal(body, &req) != nil || req.At < 0 {
		return nil
	}
	f, err := s.replica.OpenStaged(req.Hash)
	if err != nil {
		return nil
	}
	defer f.Close()
	return calls.ReadPart(f, req.At)
}

// handleQuery answers a leader that asks whether this node has a backup.
func (s *Staging) handleQuery(body []byte) []byte {
	var q stagedQuery
	if json.Unmarshal(body, &q) == nil && s.hasBackup(q) {
		return []byte(yes)
	}
	return nil
}

func (s *Staging) handleStage(body []byte) error {
	var req stageRequest
	if json.Unmarshal(body, &req) != nil {
		return calls.ErrMalformed
	}
	if err := s.stage(s.group.Context(), req); err != nil {
		return nodeerr.New(nodeerr.As(err).Kind, nodeerr.NotApplied, "%v", err)
	}
	return nil
}

// handleRestore handles a restore that another node received.
func (s *Staging) handleRestore(body []byte) (any, error) {
	ctx, cancel := context.WithTimeout(s.group.Context(), restoreTimeout)
	defer cancel()
	var what restoreRequest
	if json.Unmarshal(body, &what) != nil {
		return nil, calls.ErrMalformed
	}
	return s.propose(ctx, what)
}

// Answer answers the calls Chunk, HasBackup, Stage and Restore of a peer. It may block for minutes.
func (s *Staging) Answer(kind uint8, body []byte) []byte {
	switch kind {
	case calls.Chunk:
		return s.chunk(body)
	case calls.HasBackup:
		return s.handleQuery(body)
	case calls.Stage:
		return calls.Reply(nil, s.handleStage(body))
	case calls.Restore:
		return calls.Reply(s.handleRestore(body))
	}
	return nil
}
