package httpapi

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/propose"
	"todod/server"
	"todod/server/attempts"
	"todod/server/events"
	"todod/server/nodeerr"
)

// testNode is a Node that applies writes directly to a real replica, without Raft. Lists behave as on a real node. The test
// controls the cluster state.
type testNode struct {
	dir     string
	replica *fsm.Replica
	writes  atomic.Int64 // commands that got as far as being applied

	mu    sync.Mutex
	index uint64
	now   int64 // leader time in Unix ms; each write adds 1

	stopped bool            // writes leave now as it is
	logged  func(*raft.Log) // is called with each entry before it is applied; optional

	signIns attempts.Table
	groupState
	events chan struct{} // closed and replaced when an event is added
	log    []events.Event
}

// groupState is the cluster state that a test controls.
type groupState struct {
	writeErr, readErr, groupErr, readyErr error
	panics                                any         // a write and a read panic with it
	failAfterApply                        bool        // writeErr comes after the write was applied: its answer is lost
	beforeWrite                           func()      // is called before the next write
	failAfter                             int         // if not 0, writes fail with no leader after this many
	result                                *fsm.Result // overrides the result of a write
	level                                 server.Level
	contact                               time.Duration
	cluster                               server.Cluster
	registry                              server.Registry
	alive                                 *bool
	backup                                io.ReadCloser // overrides the replica's backup
	calls                                 []any         // recorded cluster calls
	clock                                 int64         // time for counting sign-ins, Unix ms
	timeLeft                              time.Duration // time until the deadline of the last write or read
}

const testEpoch = 7

func newTestNode(t testing.TB) *testNode {
	t.Helper()
	return newTestNodeAt(t, fsm.MaxVersion)
}

// newTestNodeAt returns a node whose cluster is at a version.
func newTestNodeAt(t testing.TB, version uint64) *testNode {
	t.Helper()
	n := openTestNode(t, t.TempDir())
	n.apply(&fsm.Command{Type: fsm.TypeTerm, Version: 1, Payload: fsm.Term{Node: "n1", Epoch: testEpoch}.Encode()},
		&fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: version}.Encode()})
	return n
}

// openTestNode returns a node that has the replica in a folder.
func openTestNode(t testing.TB, dir string) *testNode {
	t.Helper()
	n := &testNode{dir: dir, now: 1_545_217_200_000, events: make(chan struct{})}
	n.cluster.State = server.StateMember
	r, err := fsm.Open(fsm.Config{Dir: dir, NoSync: true, Fatal: func(err error) { t.Errorf("fatal: %v", err) }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.Close(); err != nil {
			t.Errorf("close the replica: %v", err)
		}
	})
	n.replica = r
	return n
}

func (n *testNode) set(f func(g *groupState)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f(&n.groupState)
}

func (n *testNode) state() groupState {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.groupState
}

// apply applies a log entry and returns the result of its first command.
func (n *testNode) apply(cmds ...*fsm.Command) fsm.Result {
	n.index++
	if !n.stopped {
		n.now++
	}
	for _, c := range cmds {
		n.replica.Stamp(c)
	}
	data := fsm.EncodeLogEntry(fsm.EntryHeader{Time: n.now}, cmds)
	entry := &raft.Log{Index: n.index, Term: 1, Type: raft.LogCommand, Data: data}
	if n.logged != nil {
		n.logged(entry)
	}
	return n.replica.Apply(entry).([]fsm.Result)[0]
}

func (n *testNode) Write(ctx context.Context, cmd todo.Command, opt server.WriteOptions) (fsm.Result, error) {
	cmd.Accounts = opt.Principal != ""
	if err := propose.Check(&cmd); err != nil {
		return fsm.Result{}, err
	}
	if f := n.state().beforeWrite; f != nil {
		n.set(func(g *groupState) { g.beforeWrite = nil })
		f()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.timeLeft = remaining(ctx)
	if n.panics != nil {
		panic(n.panics)
	}
	if n.writeErr != nil && !n.failAfterApply {
		return fsm.Result{}, n.writeErr
	}
	if n.result != nil && n.result.Code != todo.OK {
		return *n.result, nil
	}
	if n.failAfter != 0 && int(n.writes.Load()) >= n.failAfter {
		return fsm.Result{}, &nodeerr.Error{Kind: nodeerr.NoLeader, Detail: "there is no leader"}
	}
	n.writes.Add(1)
	c := fsm.TodoCommand(&cmd)
	c.Key, c.Principal = opt.Key, opt.Principal
	res := n.apply(&c)
	if n.result != nil {
		return *n.result, nil
	}
	return res, n.writeErr
}

func remaining(ctx context.Context) time.Duration {
	if end, ok := ctx.Deadline(); ok {
		return time.Until(end)
	}
	return 0
}

func (n *testNode) Read(ctx context.Context, opt server.ReadOptions) (*server.Reading, error) {
	g := n.state()
	if g.panics != nil {
		panic(g.panics)
	}
	if g.readErr != nil {
		return nil, g.readErr
	}
	if opt.MinRev > 0 && n.replica.WaitRev(ctx, opt.MinRev) != nil {
		return nil, &nodeerr.Error{Kind: nodeerr.Behind, Leader: "n1", Detail: "this node is behind: try again, or ask another node"}
	}
	v, err := n.replica.View()
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	now := n.now
	n.mu.Unlock()
	if !v.As(opt.Principal, now) {
		v.Close()
		return nil, nodeerr.Refuse(nodeerr.SignedOut, "sign in first")
	}
	r := &server.Reading{View: v, Level: opt.Level, LastContact: g.contact}
	if g.level != "" {
		r.Level = g.level
	} else if opt.Level == server.Auto {
		r.Level = server.Linearizable
	}
	return r, nil
}

func (n *testNode) Window(ctx context.Context, from fsm.Window) (fsm.Window, error) {
	for {
		w, next := n.replica.Window()
		if w != from {
			return w, nil
		}
		select {
		case <-next:
		case <-ctx.Done():
			return w, ctx.Err()
		}
	}
}

func (n *testNode) Changes(list string, since uint64, limit, size int) (changes []fsm.Change, upto uint64, w fsm.Window, err error) {
	v, err := n.replica.View()
	if err != nil {
		return nil, since, w, err
	}
	defer v.Close()
	changes, upto, _ = v.Changes(list, since, limit, size)
	return changes, upto, v.Window(), nil
}

func (n *testNode) Backup(_ context.Context, opt server.ReadOptions) (*server.Backup, error) {
	if g := n.state(); g.readErr != nil {
		return nil, g.readErr
	} else if g.backup != nil {
		return &server.Backup{BackupInfo: fsm.BackupInfo{Size: 1 << 40}, ReadCloser: g.backup}, nil
	}
	var b bytes.Buffer
	about, err := n.replica.Backup(&b, fsm.BackupInfo{Group: "group-1", Node: "n1"})
	return &server.Backup{BackupInfo: about, Level: opt.Level, ReadCloser: io.NopCloser(&b)}, err
}

func (n *testNode) RestoreBackup(_ context.Context, from io.Reader, opt server.RestoreOptions) (server.Restored, error) {
	about, err := n.replica.StageBackup(from, true)
	if err != nil {
		return server.Restored{}, &nodeerr.Error{Kind: nodeerr.Invalid, Detail: err.Error()}
	}
	if err := n.recordCall(opt); err != nil {
		return server.Restored{}, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	res := n.apply(&fsm.Command{Type: fsm.TypeRestore, Version: 1, Payload: fsm.RestoreBackup{Hash: about.Hash, Size: about.Size, Epoch: testEpoch + 1}.Encode()})
	return server.Restored{Backup: about, Epoch: res.Epoch, Rev: res.Rev}, nil
}

func (n *testNode) Cluster() server.Cluster { return n.state().cluster }

func (n *testNode) recordCall(what any) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.calls = append(n.calls, what)
	return n.groupErr
}

func (n *testNode) CreateToken(_ context.Context, nodes int, replace string) (server.NewToken, error) {
	return server.NewToken{Token: "todod1-x", Nodes: nodes, Ends: time.Unix(1_800_000_000, 5)}, n.recordCall(fmt.Sprint("token ", nodes, replace))
}
func (n *testNode) RemoveMember(_ context.Context, id string) error {
	return n.recordCall("remove " + id)
}
func (n *testNode) RemoveStolen(_ context.Context, id, _ string) error {
	return n.recordCall("remove stolen " + id)
}
func (n *testNode) SetSettings(_ context.Context, s fsm.Settings, _ string) error {
	if err := s.Check(); err != nil {
		return err
	}
	if f := n.state().beforeWrite; f != nil {
		f()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.groupErr == nil {
		n.apply(&fsm.Command{Type: fsm.TypeSettings, Version: 1, Payload: s.Encode()})
	}
	return n.groupErr
}
func (n *testNode) ChangeAccounts(_ context.Context, cmd fsm.AccountCommand, principal string) (fsm.Result, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	c := cmd.Command(principal)
	if err := n.replica.CanPropose(&c); err != nil {
		return fsm.Result{}, nodeerr.Refuse(nodeerr.Version, "%v", err)
	}
	return n.apply(&c), n.writeErr
}
func (n *testNode) CountSignIn(_ context.Context, a attempts.Attempt) (time.Duration, error) {
	return n.signIns.Count(time.UnixMilli(n.state().clock), a), nil
}
func (n *testNode) Transfer(_ context.Context, to string) error {
	return n.recordCall("transfer " + to)
}
func (n *testNode) JoinGroup(_ context.Context, addr string) error {
	return n.recordCall("join " + addr)
}

func (n *testNode) Registry(context.Context) (server.Registry, error) {
	return n.state().registry, n.recordCall("registry")
}

func (n *testNode) Where(list string) (string, *bool) { return "n1", n.state().alive }

func (n *testNode) Ready() error {
	if err := n.state().readyErr; err != nil {
		return err
	}
	return nil
}

func (n *testNode) Hash() fsm.Hash { return n.replica.Hash() }

func (n *testNode) emitEvent(kind, node string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.log = append(n.log, events.Event{Seq: uint64(len(n.log) + 1), Type: kind, Node: node, Term: 2, Time: time.UnixMilli(n.now)})
	close(n.events)
	n.events = make(chan struct{})
}

func (n *testNode) LastEvent() uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return uint64(len(n.log))
}

func (n *testNode) Events(ctx context.Context, since uint64) ([]events.Event, error) {
	for {
		n.mu.Lock()
		log, next := n.log, n.events
		n.mu.Unlock()
		if uint64(len(log)) > since {
			return log[since:], nil
		}
		select {
		case <-next:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// slowNode delays a write, and gives up if the caller cancels.
type slowNode struct {
	*testNode
	hold time.Duration
}

func (n *slowNode) Write(ctx context.Context, cmd todo.Command, opt server.WriteOptions) (fsm.Result, error) {
	select {
	case <-time.After(n.hold):
		return n.testNode.Write(ctx, cmd, opt)
	case <-ctx.Done():
		return fsm.Result{}, ctx.Err()
	}
}
