package raftguard

import (
	"context"
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Raft reads a snapshot in its main goroutine without a deadline. Until the read finishes, the node cannot time out, vote or
// stop. If the leader's machine loses power in the middle, that lasts as long as TCP waits, and in a cluster of three the one
// node left could not be elected. So the leader's streams are closed when nothing arrives for Config.SnapshotSilence, or when
// Config.Context ends. A leader that stops does not finish a snapshot either, which may take hours on a slow link.
//
// Tests: TestLeaderLostDuringSnapshotInstall, TestStopDuringSnapshotInstall.

type boundedStream struct {
	io.Reader
	t    *Transport
	from string
	size int64
	read atomic.Int64
}

func (t *Transport) boundStream(req *raft.InstallSnapshotRequest, r io.Reader) io.Reader {
	return &boundedStream{Reader: r, t: t, from: string(req.ID), size: req.Size}
}

func (s *boundedStream) Read(b []byte) (int, error) {
	ctx, cancel := context.WithTimeout(s.t.cfg.Context, s.t.cfg.SnapshotSilence)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { s.t.cfg.HangUp(s.from) })
	defer stop()
	n, err := s.Reader.Read(b)
	s.read.Add(int64(n))
	return n, err
}

// Receiving returns how many bytes of a snapshot have arrived, and its size. Both are 0 unless one is being installed.
func (t *Transport) Receiving() (read, size int64) {
	if s := t.receiving.Load(); s != nil {
		return s.read.Load(), s.size
	}
	return 0, 0
}

// FailedSnapshots returns how many snapshots this node has failed to receive or install since ForgetFailedSnapshots.
func (t *Transport) FailedSnapshots() int64 { return t.failures.Load() }

// ForgetFailedSnapshots sets FailedSnapshots to 0. A snapshot that is installed does that too.
func (t *Transport) ForgetFailedSnapshots() { t.failures.Store(0) }

// stoppingReader fails once a context has ended.
type stoppingReader struct {
	ctx context.Context
	io.Reader
	begun bool // some was read
}

func (r *stoppingReader) Read(b []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	r.begun = true
	return r.Reader.Read(b)
}
