package raftguard

import (
	"context"
	"io"

	"github.com/hashicorp/raft"
)

// Raft reads a snapshot in its main goroutine without a deadline. Until the read finishes, the node cannot time out, vote or
// stop. If the leader's machine loses power in the middle, that lasts as long as TCP waits, and in a cluster of three the one
// node left could not be elected. So the leader's streams are closed when nothing arrives for Config.SnapshotSilence, or when
// Config.Context ends.
//
// Tests: TestLeaderLostDuringSnapshotInstall, TestStopDuringSnapshotInstall.

type boundedStream struct {
	io.Reader
	t    *Transport
	from string
}

func (t *Transport) boundStream(req *raft.InstallSnapshotRequest, r io.Reader) io.Reader {
	return &boundedStream{r, t, string(req.ID)}
}

func (s *boundedStream) Read(b []byte) (int, error) {
	ctx, cancel := context.WithTimeout(s.t.cfg.Context, s.t.cfg.SnapshotSilence)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { s.t.cfg.HangUp(s.from) })
	defer stop()
	return s.Reader.Read(b)
}
