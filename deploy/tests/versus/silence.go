package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// silentLeader is the workload in which the leader gets SIGSTOP. Its figure is the pause of writes at the other nodes.
var silentLeader = workload{name: "silent leader", conns: 12, writes: 100}

// silenceRate is the number of writes a second around the silence.
const silenceRate = 200

// silence stops etcd's leader, and measures until a follower acknowledges a write. etcd drops a proposal that it has forwarded to a
// silent leader, so new writes are sent without waiting for earlier ones.
func (g *group) silence(ctx context.Context, all *clientv3.Client) (f figures, err error) {
	leader, followers := -1, []string(nil)
	for i, endpoint := range g.endpoints {
		switch s, err := all.Status(ctx, endpoint); {
		case err != nil:
			return f, fmt.Errorf("find the leader of etcd: %w", err)
		case s.Leader == s.Header.MemberId:
			leader = i
		default:
			followers = append(followers, endpoint)
		}
	}
	if leader < 0 {
		return f, errors.New("etcd has no leader")
	}

	c, err := clientv3.New(clientv3.Config{Endpoints: followers, DialTimeout: 5 * time.Second, Logger: zap.NewNop()})
	if err != nil {
		return f, fmt.Errorf("connect with etcd: %w", err)
	}
	defer c.Close()

	if err := g.nodes[leader].Process.Signal(syscall.SIGSTOP); err != nil {
		return f, fmt.Errorf("stop the leader of etcd: %w", err)
	}
	began := time.Now()
	time.Sleep(100 * time.Millisecond) // until all its threads have stopped

	ctx, acknowledged := context.WithTimeout(ctx, 30*time.Second)
	defer acknowledged()
	var writers sync.WaitGroup
	defer writers.Wait()
	for ; ctx.Err() == nil; time.Sleep(time.Second / silenceRate) {
		writers.Go(func() {
			if _, err := c.Put(ctx, "write/0", title); err == nil {
				acknowledged()
			}
		})
	}

	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return f, errors.New("etcd acknowledged no write for 30 s")
	}
	return figures{pause: float64(time.Since(began).Milliseconds())}, nil
}
