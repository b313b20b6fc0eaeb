package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"todod/httpapi/api"
	"todod/httpapi/api/kv"
)

// client is a store as its official Go client shows it. All callers share it, and it has the addresses of all nodes.
type client interface {
	put(ctx context.Context, key, value string) error
	get(ctx context.Context, key string) (size int, err error)
	// putAll stores a new value under each key, in one write.
	putAll(ctx context.Context, keys []string, newValue func() string) error
	// countPrefix reads all keys with a prefix, with their values.
	countPrefix(ctx context.Context, prefix string) (int, error)
	// dropHistory does the work that the store would otherwise do later for its old values.
	dropHistory(ctx context.Context) error
	close()
}

type etcdClient struct{ *clientv3.Client }

func connectEtcd(endpoints []string) (client, error) {
	c, err := clientv3.New(clientv3.Config{Endpoints: endpoints, DialTimeout: 5 * time.Second, Logger: zap.NewNop()})
	return etcdClient{c}, err
}

func (c etcdClient) put(ctx context.Context, key, value string) error {
	_, err := c.Put(ctx, key, value)
	return err
}

func (c etcdClient) get(ctx context.Context, key string) (int, error) {
	got, err := c.Get(ctx, key)
	if err != nil || len(got.Kvs) == 0 {
		return 0, err
	}
	return len(got.Kvs[0].Value), nil
}

func (c etcdClient) putAll(ctx context.Context, keys []string, newValue func() string) error {
	ops := make([]clientv3.Op, len(keys))
	for i, key := range keys {
		ops[i] = clientv3.OpPut(key, newValue())
	}
	_, err := c.Txn(ctx).Then(ops...).Commit()
	return err
}

func (c etcdClient) countPrefix(ctx context.Context, prefix string) (int, error) {
	got, err := c.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return 0, err
	}
	return len(got.Kvs), nil
}

func (c etcdClient) dropHistory(ctx context.Context) error {
	got, err := c.Get(ctx, "any")
	if err != nil {
		return err
	}
	_, err = c.Compact(ctx, got.Header.Revision, clientv3.WithCompactPhysical())
	return err
}

func (c etcdClient) close() { c.Close() }

type tododClient struct {
	client *api.Client
	store  *kv.Store
}

// connectTodod puts a follower first, because the client stays with its first address. Two of three programs meet that case.
func connectTodod(endpoints []string) (client, error) {
	addrs := slices.Clone(endpoints)
	first, err := clusterAt(addrs[0])
	if err != nil {
		return nil, fmt.Errorf("find a follower: %w", err)
	}
	if first.ID == first.Leader {
		slices.Reverse(addrs)
	}

	c, err := api.NewClient(addrs, api.Options{})
	if err != nil {
		return nil, err
	}
	return tododClient{c, kv.New(c, "app")}, nil
}

func (c tododClient) put(ctx context.Context, key, value string) error {
	return c.store.Put(ctx, key, value)
}

func (c tododClient) get(ctx context.Context, key string) (int, error) {
	value, _, err := c.store.Get(ctx, key)
	return len(value), err
}

func (c tododClient) putAll(ctx context.Context, keys []string, newValue func() string) error {
	ops := make([]kv.Op, len(keys))
	for i, key := range keys {
		ops[i] = kv.Put(key, newValue())
	}
	return c.store.Commit(ctx, ops...)
}

func (c tododClient) countPrefix(ctx context.Context, prefix string) (int, error) {
	values, err := c.store.List(ctx, prefix)
	return len(values), err
}

// dropHistory has nothing to do, because each write of todod deletes its share of old rows.
func (c tododClient) dropHistory(context.Context) error { return nil }

func (c tododClient) close() { c.client.Close() }
