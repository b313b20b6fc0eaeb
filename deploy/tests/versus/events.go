package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// These workloads measure the time from the start of a put to its event, both at one node of a quiet cluster.
var (
	eventAtLeader   = workload{name: "event at the leader", conns: 1}
	eventAtFollower = workload{name: "event at a follower", conns: 1}
)

// eventPause is the shortest pause between an event and the next put.
const eventPause = 20 * time.Millisecond

var errStreamEnded = errors.New("the stream of events ended")

func (w workload) timesEvents() bool { return w == eventAtLeader || w == eventAtFollower }

// watcher is a client of one node, with an open stream of events.
type watcher struct {
	atLeader bool
	put      func(key, value string) error
	next     func() ([]byte, error) // waits for the next part of the stream; an event's part contains its value

	// putConcurrently is put for any number of callers at a time.
	putConcurrently func(key, value string) error
}

// timeEvents measures single puts until their events arrive, at the leader or at a follower.
func (s *store) timeEvents(ctx context.Context, atLeader bool, length time.Duration) (figures, error) {
	ctx, cancel := context.WithTimeout(ctx, length+30*time.Second)
	defer cancel()
	for node := range s.nodes {
		ctx, hangUp := context.WithCancel(ctx)
		defer hangUp()
		w, err := s.watch(ctx, node)
		if err != nil {
			return figures{}, err
		}
		if w.atLeader == atLeader {
			return w.timeEvents(length)
		}
		hangUp()
	}
	return figures{}, errors.New("the cluster has no leader")
}

func (w *watcher) timeEvents(length time.Duration) (figures, error) {
	var ms []float64
	begin := time.Now().Add(warmup)
	for len(ms) == 0 || time.Since(begin) < length {
		time.Sleep(eventPause + rand.N(eventPause)) // out of step with the nodes' timers
		took, err := w.timeEvent()
		if err != nil {
			return figures{}, err
		}
		if time.Now().After(begin) {
			ms = append(ms, took.Seconds()*1000)
		}
	}
	slices.Sort(ms)
	return figures{p50: middle(ms), p95: ms[len(ms)*95/100]}, nil
}

// timeEvent measures one put. Its event may come before its answer.
func (w *watcher) timeEvent() (time.Duration, error) {
	value := newValue()
	answer := make(chan error, 1)
	began := time.Now()
	go func() { answer <- w.put("0", value) }()

	for {
		part, err := w.next()
		if err != nil || bytes.Contains(part, []byte(value)) {
			took := time.Since(began)
			return took, cmp.Or(<-answer, err)
		}
	}
}

// drainEvents reads a stream at each node until ctx ends. It calls fail when one ends.
func (s *store) drainEvents(ctx context.Context, fail func(error)) {
	for node := range s.nodes {
		go func() {
			w, err := s.watch(ctx, node)
			for err == nil {
				_, err = w.next()
			}
			fail(err)
		}()
	}
}

func watchTodod(ctx context.Context, addr string) (*watcher, error) {
	cluster, err := clusterAt(addr)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+"/v1/lists/bench/events", nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept-Encoding", "identity")
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { res.Body.Close() })
	if res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("open a stream of events: %s", res.Status)
	}

	lines := bufio.NewScanner(res.Body)
	conn := &connection{addr: addr}
	return &watcher{
		atLeader: cluster.ID == cluster.Leader,
		put:      conn.put,
		putConcurrently: func(key, value string) error {
			own := connection{addr: addr}
			defer own.close()
			return own.put(key, value)
		},
		next: func() ([]byte, error) {
			if !lines.Scan() {
				return nil, cmp.Or(lines.Err(), errStreamEnded)
			}
			return lines.Bytes(), nil
		},
	}, nil
}

func watchEtcd(ctx context.Context, endpoint string) (*watcher, error) {
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()})
	if err != nil {
		return nil, fmt.Errorf("connect with etcd: %w", err)
	}
	context.AfterFunc(ctx, func() { c.Close() })
	status, err := c.Status(ctx, endpoint)
	if err != nil {
		return nil, fmt.Errorf("find the leader of etcd: %w", err)
	}

	put := func(key, value string) error {
		_, err := c.Put(ctx, key, value)
		return err
	}
	responses := c.Watch(ctx, "", clientv3.WithPrefix()) // it returns once the node has the watch
	return &watcher{
		atLeader:        status.Leader == status.Header.MemberId,
		put:             put,
		putConcurrently: put,
		next: func() ([]byte, error) {
			res := <-responses
			if len(res.Events) == 0 {
				return nil, cmp.Or(res.Err(), errStreamEnded)
			}
			return res.Events[len(res.Events)-1].Kv.Value, nil
		},
	}, nil
}
