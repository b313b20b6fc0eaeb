package apitest

import (
	"context"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/web"
	"todod/server"
	"todod/server/nodeerr"
)

// SlowNode delays a write, and gives up if the caller cancels.
type SlowNode struct {
	*Node
	Hold time.Duration
}

func (n *SlowNode) Write(ctx context.Context, cmd todo.Command, opt server.WriteOptions) (fsm.Result, error) {
	select {
	case <-time.After(n.Hold):
		return n.Node.Write(ctx, cmd, opt)
	case <-ctx.Done():
		return fsm.Result{}, ctx.Err()
	}
}

// FullDiskNode has no room for temporary files beyond some bytes.
type FullDiskNode struct {
	*Node
	Dir  string
	Free int64
}

func (n *FullDiskNode) Spool() (*server.Spool, error) {
	free := n.Free
	return server.NewSpool(n.Dir, func(size int64) error {
		if free -= size; free < 0 {
			return nodeerr.Refuse(nodeerr.DiskFull, "the disk does not have enough free space")
		}
		return nil
	})
}

func WithFreeDisk(t *testing.T, free int64) func(*web.Config) {
	return func(c *web.Config) { c.Node = &FullDiskNode{c.Node.(*Node), t.TempDir(), free} }
}
