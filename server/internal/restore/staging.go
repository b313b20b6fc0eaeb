package server

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/nodeerr"
)

// backupStaging downloads backups that are to be restored, and keeps them until no log entry can need them.
//
// A pending restore can only be logged in the last term in which this node confirmed the backup. Terms in the log never decrease,
// so applying an entry of a later term rules the restore out. After a restore is applied, the backup stays until the entry has
// left this node's log and every member has applied it.
type backupStaging struct {
	g         *group
	mu        sync.Mutex
	downloads map[string]*download // by hash
	retained  map[string]retention // by hash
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
	asked       bool      // this process or an earlier one confirmed the backup to a leader
	since       time.Time // when it arrived
}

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
func (s *backupStaging) loadExisting() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.g.replica.StagedBackups() {
		s.retained[f.Hash] = retention{term: s.g.raft.CurrentTerm(), index: s.g.raft.LastIndex(), asked: true}
	}
}

// hasBackup reports whether a backup is staged, and retains it for the leader's term. It returns false if this node is in another
// term, because it could not tell later whether the entry may still arrive.
func (s *backupStaging) hasBackup(v stagedQuery) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.g.raft.CurrentTerm() != v.Term || !s.g.replica.HasStaged(v.Hash) {
		return false
	}
	k := s.retained[v.Hash]
	s.retained[v.Hash] = retention{term: v.Term, index: max(k.index, s.g.raft.LastIndex()), asked: true}
	return true
}

// watch deletes backups that are no longer needed.
func (s *backupStaging) watch() {
	s.loadExisting()
	for wait(s.g.ctx, untilTick(time.Second)) {
		s.dropUnneeded()
	}
}

func (s *backupStaging) dropUnneeded() {
	s.mu.Lock() // no stagedQuery may come between the check and the deletion
	defer s.mu.Unlock()
	for _, f := range s.g.replica.StagedBackups() {
		if s.unneeded(f) {
			s.g.node.log.Info("deleted a staged backup that is no longer needed", "sha256", f.Hash)
			s.g.replica.DropStaged(f.Hash)
			delete(s.retained, f.Hash)
		}
	}
}

// unneeded reports whether a backup can be deleted. The caller holds mu.
func (s *backupStaging) unneeded(f fsm.StagedBackup) bool {
	k, known := s.retained[f.Hash]
	if !known {
		s.retained[f.Hash] = retention{since: time.Now()}
		return false
	}
	if !k.asked && f.Applied == 0 {
		return time.Since(k.since) > unusedBackupFor && s.downloads[f.Hash] == nil
	}
	index := max(k.index, f.Applied)
	_, term, err1 := s.g.replica.Durable()
	first, err2 := s.g.logs.FirstIndex()
	return err1 == nil && err2 == nil && first > index && s.g.peers.allApplied(index) && (f.Applied != 0 || term > k.term)
}

// allApplied reports whether every other member has reported that it applied index.
func (h *peerHealth) allApplied(index uint64) bool {
	return !slices.ContainsFunc(h.g.configuration().Servers, func(s raft.Server) bool {
		p, _ := h.state(string(s.ID))
		return string(s.ID) != h.g.node.id && p.last.Applied < index
	})
}

// stage downloads a backup from the node that is about to restore it.
func (s *backupStaging) stage(ctx context.Context, req stageRequest) error {
	if ok, err := s.g.replica.PrepareBackup(req.What.Hash); ok || err != nil {
		return err
	}
	from, in := find(s.g.configuration(), req.From)
	if !in {
		return nodeerr.Refuse(nodeerr.NotFound, "node %s is not a member of this node's cluster", req.From)
	}
	return s.download(ctx, from, req.What)
}

// fetch downloads a backup whose restore is being applied, from any member. It tries until it succeeds.
func (s *backupStaging) fetch(ctx context.Context, what fsm.RestoreBackup) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.g.ctx, cancel)()
	lastWarning := time.Time{}
	for {
		var last error
		for _, from := range s.g.configuration().Servers {
			if string(from.ID) == s.g.node.id {
				continue
			}
			if last = s.download(ctx, from, what); last == nil {
				return nil
			}
		}
		if time.Since(lastWarning) > fetchLogEvery && ctx.Err() == nil {
			lastWarning = time.Now()
			s.g.node.log.Warn("cannot download the backup of a restore from any node, trying again", "sha256", what.Hash, "err", last)
		}
		if !wait(ctx, fetchPause) {
			return ctx.Err()
		}
	}
}

// download downloads a backup from a node. If that is in progress already, it waits for the result.
func (s *backupStaging) download(ctx context.Context, from raft.Server, what fsm.RestoreBackup) error {
	s.mu.Lock()
	p := s.downloads[what.Hash]
	mine := p == nil
	if mine {
		p = &download{done: make(chan struct{})}
		s.downloads[what.Hash] = p
	}
	s.mu.Unlock()
	if !mine {
		select {
		case <-p.done:
			return p.err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	p.err = s.get(ctx, from, what)
	s.mu.Lock()
	delete(s.downloads, what.Hash)
	s.mu.Unlock()
	close(p.done)
	return p.err
}

func (s *backupStaging) get(ctx context.Context, from raft.Server, what fsm.RestoreBackup) error {
	if err := s.g.disk.checkRoom(restoreRoom * what.Size); err != nil {
		return err
	}
	c := &backupReader{ctx: ctx, g: s.g, from: from, what: what}
	about, err := s.g.replica.StageBackup(c, false)
	if err == nil && about.Hash != what.Hash {
		s.g.replica.DropStaged(about.Hash) // intact, but the wrong backup
		err = nodeerr.Refuse(nodeerr.Internal, "node %s sent another backup", from.ID)
	}
	return err
}

// backupReader reads a backup from another node in parts.
type backupReader struct {
	ctx  context.Context
	g    *group
	from raft.Server
	what fsm.RestoreBackup
	at   int64
	buf  []byte
}

func (c *backupReader) Read(b []byte) (int, error) {
	if len(c.buf) == 0 {
		if c.at >= c.what.Size {
			return 0, io.EOF
		}
		ctx, cancel := context.WithTimeout(c.ctx, transportTimeout)
		defer cancel()
		client := c.g.node.port.Client(string(c.from.ID))
		reply, err := client.Call(ctx, callChunk, mustJSON(chunkRequest{c.what.Hash, c.at}))
		switch {
		case err != nil:
			return 0, err
		case len(reply) == 0:
			return 0, nodeerr.Refuse(nodeerr.NotFound, "node %s does not have the backup", c.from.ID)
		}
		c.buf = reply
		c.at += int64(len(reply))
	}
	n := copy(b, c.buf)
	c.buf = c.buf[n:]
	return n, nil
}

// chunk returns a part of a staged backup, empty if there is none.
func (s *backupStaging) chunk(body []byte) []byte {
	var req chunkRequest
	if json.Unmarshal(body, &req) != nil || req.At < 0 {
		return nil
	}
	f, err := s.g.replica.OpenStaged(req.Hash)
	if err != nil {
		return nil
	}
	defer f.Close()
	b := make([]byte, chunkBytes)
	n, err := f.ReadAt(b, req.At)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil
	}
	return b[:n]
}

// handleQuery answers a leader that asks whether this node has a backup.
func (s *backupStaging) handleQuery(body []byte) []byte {
	var q stagedQuery
	if json.Unmarshal(body, &q) == nil && s.hasBackup(q) {
		return []byte(yes)
	}
	return nil
}

func (s *backupStaging) handleStage(body []byte) error {
	var req stageRequest
	if json.Unmarshal(body, &req) != nil {
		return errMalformed
	}
	if err := s.stage(s.g.ctx, req); err != nil {
		return nodeerr.New(nodeerr.As(err).Kind, nodeerr.NotApplied, "%v", err)
	}
	return nil
}

// handleRestore handles a restore that another node received.
func (g *group) handleRestore(body []byte) (any, error) {
	ctx, cancel := context.WithTimeout(g.ctx, restoreTimeout)
	defer cancel()
	var what restoreRequest
	if json.Unmarshal(body, &what) != nil {
		return nil, errMalformed
	}
	l, err := g.awaitLeadership(ctx)
	if err != nil {
		return nil, err
	}
	return l.restore(ctx, what)
}
