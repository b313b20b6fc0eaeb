package server

import (
	"context"
	"io"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/nodeerr"
)

// process is one run of a node as the simulator's clients see it. Clients call a node directly, and the goroutines of a
// killed node go on for a moment. A dead process answers nobody, so ifAlive drops what they return.
type process struct {
	sim  *sim
	node *Node
}

var errKilled = nodeerr.New(nodeerr.Timeout, nodeerr.Unknown, "the node was killed before it answered")

// connect returns the present process of a node, or nil if the node is down.
func (s *sim) connect(id string) *process {
	if n := s.node(id); n != nil {
		return &process{s, n}
	}
	return nil
}

// isDead reports whether the process was killed. The network is asked first, because it forgets the kill at a restart.
func (p *process) isDead() bool {
	return p.sim.net.killed(raftAddrOf(p.node.id)) || p.sim.node(p.node.id) != p.node
}

// ifAlive returns the result of a call, or errKilled if the process has died by the time of that result.
func ifAlive[T any](p *process, result T, err error) (T, error) {
	if p.isDead() {
		var none T
		return none, errKilled
	}
	return result, err
}

func (p *process) Write(ctx context.Context, cmd todo.Command, opt WriteOptions) (fsm.Result, error) {
	res, err := p.node.Write(ctx, cmd, opt)
	return ifAlive(p, res, err)
}

func (p *process) ChangeAccounts(ctx context.Context, cmd fsm.AccountCommand, principal string) (fsm.Result, error) {
	res, err := p.node.ChangeAccounts(ctx, cmd, principal)
	return ifAlive(p, res, err)
}

// restoreBackup restores a backup as the owner.
func (p *process) restoreBackup(backup io.Reader) error {
	res, err := p.node.RestoreBackup(context.Background(), backup, RestoreOptions{Principal: fsm.HashSecret(owner)})
	_, err = ifAlive(p, res, err)
	return err
}

// read returns a linearizable view as the owner. The caller closes it.
func (p *process) read() (*Reading, error) {
	view, readErr := p.node.Read(context.Background(), ReadOptions{Level: Linearizable, Principal: fsm.HashSecret(owner)})
	answered, err := ifAlive(p, view, readErr)
	if err != nil && readErr == nil {
		view.Close()
	}
	return answered, err
}

// changes returns a page of the changes of all lists after a revision, and the range of the available revisions.
func (p *process) changes(since uint64) ([]fsm.Change, fsm.Window, error) {
	const allLists, maxBytes = "", 1 << 20
	changes, _, window, err := p.node.Changes(allLists, since, todo.MaxPage, maxBytes)
	changes, err = ifAlive(p, changes, err)
	return changes, window, err
}
