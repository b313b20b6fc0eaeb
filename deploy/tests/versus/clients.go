package main

import (
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"todod/httpapi/api"
	todokv "todod/httpapi/api/kv"
)

// valueList is created by the first put, so it is a list of values.
const valueList = "app"

// kv is a store as its official Go client shows it.
type kv struct {
	put     func(ctx context.Context, caller int, key, value string) error
	get     func(ctx context.Context, caller int, key string) (size int, err error)
	putMany func(ctx context.Context, caller int, keys []string, value func() string) error
	prefix  func(ctx context.Context, caller int) (count int, err error)
	close   func()
}

// contender is a cluster, with the ways in which clients connect to it.
type contender struct {
	name, program string
	ways          []string
}

// compareClients measures rows such as put:100:1,64 (work, bytes, callers) through the official Go clients.
// The number of keys, and that of the puts that each cluster gets first, may follow. A contender is
// NAME=PROGRAM:WAY,WAY. It prints one line for each run. All rows of one work and size use the same new clusters.
func (m match) compareClients(ctx context.Context, rows, specs []string, keys int) error {
	var contenders []contender
	for _, spec := range specs {
		name, rest, _ := strings.Cut(spec, "=")
		program, ways, _ := strings.Cut(rest, ":")
		contenders = append(contenders, contender{name, program, strings.Split(ways, ",")})
	}
	for _, row := range rows {
		if err := m.compareRow(ctx, strings.Split(row, ":"), contenders, keys); err != nil {
			return fmt.Errorf("%s: %w", row, err)
		}
	}
	return nil
}

func (m match) compareRow(ctx context.Context, row []string, contenders []contender, keys int) error {
	work := row[0]
	size, _ := strconv.Atoi(row[1])
	if len(row) > 3 {
		keys, _ = strconv.Atoi(row[3])
	}
	aging := 0 // puts before the measurement
	if len(row) > 4 {
		aging, _ = strconv.Atoi(row[4])
	}
	value := func() string { return randomText(size) }

	stores := make([]*store, len(contenders))
	err := spread(ctx, len(contenders), len(contenders), func(_, i int) (err error) {
		open := openEtcd
		if contenders[i].program != "etcd" {
			open = openTodod(contenders[i].program)
		}
		stores[i], err = growth{keys: 1}.open(ctx, m.dir, open)
		return err
	})
	defer func() {
		for _, s := range stores {
			if s != nil {
				s.close()
			}
		}
	}()
	if err != nil {
		return err
	}
	for i, c := range contenders {
		stores[i].hangUp()
		client, err := connect(ctx, stores[i], c, "leader", 1)
		if err != nil {
			return err
		}
		step := min(50, 900_000/size)
		err = spread(ctx, 4, (keys+step-1)/step, func(_, n int) error {
			return client.putMany(ctx, 0, keyRange(n*step, min(step, keys-n*step)), value)
		})
		if err == nil && aging > 0 {
			err = spread(ctx, 4, aging/step, func(_, n int) error {
				return client.putMany(ctx, 0, keyRange(n*step%keys, step), value)
			})
		}
		client.close()
		if err != nil {
			return err
		}
	}

	for gate := os.Getenv("VERSUS_WAIT"); gate != "" && ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		if _, err := os.Stat(gate); err == nil { // the clusters were aged in advance, and the machine is quiet now
			break
		}
	}

	var loaded atomic.Int64
	for range m.runs {
		for text := range strings.SplitSeq(row[2], ",") {
			callers, _ := strconv.Atoi(text)
			for i, c := range contenders {
				for _, way := range c.ways {
					if way == "several" && callers <= perClient {
						continue
					}
					client, err := connect(ctx, stores[i], c, way, callers)
					if err != nil {
						return err
					}
					stop := profileClient()
					entries, commands := countCommits(stores[i])
					f, err := stores[i].load(ctx, callers, m.length, func(ctx context.Context, caller, _ int, r *rand.Rand) error {
						err := client.do(ctx, work, caller, "k/"+strconv.Itoa(r.IntN(keys)), size, keys, &loaded)
						if err != nil && ctx.Err() == nil && r.IntN(2000) == 0 {
							fmt.Fprintln(os.Stderr, c.name, err)
						}
						return err
					})
					stop()
					client.close()
					if err != nil {
						fmt.Fprintln(os.Stderr, c.name, way, err)
						continue
					}
					entries2, commands2 := countCommits(stores[i])
					memory, _, _ := stores[i].sizes()
					fmt.Printf("%s\t%d\t%d\t%d\t%s/%s\trate %.0f\tcpu %.1f\tnodes %.1f\tclient %.1f\tp50 %.3f\tp99 %.2f\tfailed %d\tMB %.0f\tperEntry %.1f\tbusiest %.1f\n",
						work, size, keys, callers, c.name, way, f.rate, (f.cpu+f.ownCPU)*1000, f.cpu*1000, f.ownCPU*1000, f.p50, f.p99, f.failed, memory, (commands2-commands)/(entries2-entries), f.busiest*1000)
				}
			}
		}
	}
	return nil
}

// countCommits returns the log entries and commands that the leaders of a todod have proposed.
func countCommits(s *store) (entries, commands float64) {
	for _, addr := range s.endpoints {
		res, err := http.Get("http://" + addr + "/metrics")
		if err != nil {
			continue
		}
		text, _ := io.ReadAll(res.Body)
		res.Body.Close()
		for line := range strings.Lines(string(text)) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
			n, _ := strconv.ParseFloat(value, 64)
			switch name {
			case "todod_proposer_entries_total":
				entries += n
			case "todod_proposer_commands_total":
				commands += n
			}
		}
	}
	return entries, commands
}

func profileClient() (stop func()) {
	f, err := os.Create(os.Getenv("VERSUS_PROFILE"))
	if err != nil {
		return func() {}
	}
	_ = pprof.StartCPUProfile(f)
	return func() { pprof.StopCPUProfile(); f.Close() }
}

func keyRange(from, count int) (keys []string) {
	for n := range count {
		keys = append(keys, "k/"+strconv.Itoa(from+n))
	}
	return keys
}

// do performs one operation of a work.
func (c kv) do(ctx context.Context, work string, caller int, key string, size, keys int, loaded *atomic.Int64) error {
	switch work {
	case "put":
		return c.put(ctx, caller, key, randomText(size))
	case "get":
		got, err := c.get(ctx, caller, key)
		if err == nil && got != size {
			return fmt.Errorf("the key %s has no value of %d bytes", key, size)
		}
		return err
	case "bulk": // 128 new keys
		from := keys + int(loaded.Add(128))
		return c.putMany(ctx, caller, keyRange(from, 128), func() string { return randomText(size) })
	case "prefix":
		got, err := c.prefix(ctx, caller)
		if err == nil && got != keys {
			return fmt.Errorf("%d keys were read, not %d", got, keys)
		}
		return err
	}
	return errors.New("unknown work")
}

func connect(ctx context.Context, s *store, c contender, way string, callers int) (kv, error) {
	if c.program == "etcd" {
		return connectEtcd(ctx, s.endpoints, way, callers)
	}
	return connectGoClient(s, way)
}

// connectEtcd connects in a way: shared (one client of all nodes), several (one for each 32 callers) or leader (one client of the leader).
func connectEtcd(ctx context.Context, endpoints []string, way string, callers int) (kv, error) {
	count := 1
	if way == "several" {
		count = (callers + perClient - 1) / perClient
	}
	var all []*clientv3.Client
	for range count {
		c, err := clientv3.New(clientv3.Config{Endpoints: endpoints, DialTimeout: 5 * time.Second, Logger: zap.NewNop()})
		if err != nil {
			return kv{}, err
		}
		all = append(all, c)
	}
	for _, endpoint := range endpoints {
		if way != "leader" {
			break
		}
		if status, err := all[0].Status(ctx, endpoint); err == nil && status.Leader == status.Header.MemberId {
			all[0].Close()
			return connectEtcd(ctx, []string{endpoint}, "shared", callers)
		}
	}

	return kv{
		put: func(ctx context.Context, caller int, key, value string) error {
			_, err := all[caller%count].Put(ctx, key, value)
			return err
		},
		get: func(ctx context.Context, caller int, key string) (int, error) {
			got, err := all[caller%count].Get(ctx, key)
			if err != nil || len(got.Kvs) == 0 {
				return 0, err
			}
			return len(got.Kvs[0].Value), nil
		},
		putMany: func(ctx context.Context, caller int, keys []string, value func() string) error {
			var ops []clientv3.Op
			for _, key := range keys {
				ops = append(ops, clientv3.OpPut(key, value()))
			}
			_, err := all[caller%count].Txn(ctx).Then(ops...).Commit()
			return err
		},
		prefix: func(ctx context.Context, caller int) (int, error) {
			got, err := all[caller%count].Get(ctx, "k/", clientv3.WithPrefix())
			if err != nil {
				return 0, err
			}
			return len(got.Kvs), nil
		},
		close: func() {
			for _, c := range all {
				c.Close()
			}
		},
	}, nil
}

// connectGoClient connects one client of all nodes. The way says whether the leader or a follower is its first address.
// With the suffix -alone, it makes no bundles, as in release 0.13.0.
func connectGoClient(s *store, way string) (kv, error) {
	addrs := slices.Clone(s.endpoints)
	for i, addr := range s.endpoints {
		view, err := clusterAt(addr)
		if err == nil && (view.ID == view.Leader) == strings.HasPrefix(way, "leader") {
			addrs[0], addrs[i] = addrs[i], addrs[0]
			break
		}
	}
	opt := api.Options{}
	if strings.Contains(way, "nogzip") {
		opt.Transport = &http.Transport{DisableCompression: true}
	}
	c, err := api.NewClient(addrs, opt)
	if err != nil {
		return kv{}, err
	}
	options := func() api.WriteOptions {
		if strings.Contains(way, "random") || strings.HasSuffix(way, "-alone") {
			return api.WriteOptions{Key: randomKey()}
		}
		return api.WriteOptions{}
	}

	if strings.HasSuffix(way, "-kv") {
		return throughStore(todokv.New(c, valueList), c.Close), nil
	}
	return kv{
		put: func(ctx context.Context, _ int, key, value string) error {
			_, err := c.PutValue(ctx, valueList, key, value, options())
			return err
		},
		get: func(ctx context.Context, _ int, key string) (int, error) {
			value, _, err := c.GetValue(ctx, valueList, key, api.ReadOptions{})
			return len(value), err
		},
		putMany: func(ctx context.Context, _ int, keys []string, value func() string) error {
			commands := make([]api.Command, len(keys))
			for i, key := range keys {
				commands[i] = api.Command{Op: "put", List: valueList, Key: key, Value: new(value())}
			}
			_, _, err := c.Batch(ctx, api.Batch{Commands: commands}, options())
			return err
		},
		prefix: func(ctx context.Context, _ int) (count int, err error) {
			for _, err := range c.AllValues(ctx, valueList, "k/", api.ReadOptions{}) {
				if err != nil {
					return 0, err
				}
				count++
			}
			return count, nil
		},
		close: c.Close,
	}, nil
}

// throughStore drives package kv, for a way with the suffix -kv.
func throughStore(s *todokv.Store, closeClient func()) kv {
	return kv{
		put: func(ctx context.Context, _ int, key, value string) error { return s.Put(ctx, key, value) },
		get: func(ctx context.Context, _ int, key string) (int, error) {
			value, _, err := s.Get(ctx, key)
			return len(value), err
		},
		putMany: func(ctx context.Context, _ int, keys []string, value func() string) error {
			ops := make([]todokv.Op, len(keys))
			for i, key := range keys {
				ops[i] = todokv.Put(key, value())
			}
			return s.Commit(ctx, ops...)
		},
		prefix: func(ctx context.Context, _ int) (int, error) {
			values, err := s.List(ctx, "k/")
			return len(values), err
		},
		close: closeClient,
	}
}

// randomKey is the idempotency key of release 0.13.0.
func randomKey() string { return cryptorand.Text() }
