package apitest

import (
	"context"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server"
)

// CountingNode counts the reads that ask the leader, and the writes.
type CountingNode struct {
	*Node
	Confirmed, Writes int
}

func (n *CountingNode) Read(ctx context.Context, opt server.ReadOptions) (*server.Reading, error) {
	if opt.Level != server.Stale {
		n.Confirmed++
	}
	return n.Node.Read(ctx, opt)
}

func (n *CountingNode) Write(ctx context.Context, cmd todo.Command, opt server.WriteOptions) (fsm.Result, error) {
	n.Writes++
	return n.Node.Write(ctx, cmd, opt)
}
