package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/nodeerr"
)

// A restore replaces all lists with those of a backup, on every node at the same log entry. A majority of the voters
// has the complete, checked file before that entry is proposed. Any other node gets the file from one of them before it
// applies the entry. raft.Restore is not used: it changes the leader first, and a leader that dies before the others
// hear of it comes back with diverged data.

// RestoreOptions configure a restore.
type RestoreOptions struct {
	Size      int64  // of the backup in bytes; 0 or less if unknown
	Foreign   bool   // accept a backup of another cluster although this one has data
	Principal string // the person who requests the restore
}

// Restored is the result of a restore.
type Restored struct {
	Backup     fsm.BackupInfo
	Epoch, Rev uint64              // the new state of the cluster: a new epoch, and a rev above all earlier ones
	NewNames   map[string]string   // old name -> new name, for people whose name was already taken
	Shares     []fsm.ReturnedShare // of lists that the cluster did not have
}

// RestoreBackup reads a backup and replaces the cluster's lists with it. Nothing changes until the backup was read and checked
// completely. Errors are *nodeerr.Error with an accurate Outcome. The kind is Invalid if the file is damaged, too new or not a
// backup. It may be called concurrently, but each node runs one restore at a time.
func (n *Node) RestoreBackup(ctx context.Context, from io.Reader, opt RestoreOptions) (Restored, error) {
	g, err := n.requireGroup()
	if err != nil {
		return Restored{}, err
	}
	select {
	case g.restoring <- struct{}{}:
		defer func() { <-g.restoring }()
	default:
		return Restored{}, nodeerr.Refuse(nodeerr.Overloaded, "this node is already restoring a backup: try again later")
	}
	about, err := g.receiveBackup(from, opt.Size)
	if err != nil {
		return Restored{}, err
	}
	g.node.step("received")
	if err := g.checkRestore(ctx, &about, opt); err != nil {
		return Restored{}, err
	}
	if !n.writeGate.Enter() {
		return Restored{}, nodeerr.Refuse(nodeerr.Joining, "this node is joining a cluster: try again, or ask another node")
	}
	defer n.writeGate.Leave()
	if n.group() != g {
		return Restored{}, nodeerr.Refuse(nodeerr.Joining, "this node has just joined another cluster: try again")
	}
	to, err := g.restore(ctx, restoreRequest{fsm.RestoreBackup{Hash: about.Hash, Size: about.Size}, opt.Principal})
	if err != nil {
		return Restored{}, nodeerr.As(err).WithLeader(g.leaderID())
	}
	res := Restored{Backup: about, Epoch: to.Epoch, Rev: to.Rev}
	if about.People > 0 {
		if v, err := n.Read(ctx, ReadOptions{Level: Stale, MinRev: to.Rev, Principal: fsm.Root}); err == nil { // best effort
			res.NewNames, res.Shares = v.NewNames(), v.ReturnedShares()
			v.Close()
		}
	}
	return res, nil
}

// receiveBackup stages a backup that a client sends.
func (g *group) receiveBackup(from io.Reader, size int64) (fsm.BackupInfo, error) {
	if err := g.disk.stalled(); err != nil {
		return fsm.BackupInfo{}, err
	}
	about, err := g.replica.StageBackup(&roomChecker{from: from, d: g.disk, left: restoreRoom * size}, true)
	if err == nil {
		return about, nil
	}
	var errno syscall.Errno
	switch {
	case errors.Is(err, fsm.ErrNotBackup), errors.Is(err, fsm.ErrDamaged):
		err = nodeerr.Refuse(nodeerr.Invalid, "%v: nothing was changed", err)
	case errors.Is(err, fsm.ErrUnknown):
		err = nodeerr.Refuse(nodeerr.Invalid, "%v: run a todod that reads it, nothing was changed", err)
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		err = noRoom()
	case errors.As(err, &errno) && errors.As(err, new(*os.PathError)):
		err = nodeerr.Refuse(nodeerr.Internal, "the backup could not be written: %v", nodeerr.Cause(err))
	case !errors.As(err, new(*nodeerr.Error)):
		err = nodeerr.Refuse(nodeerr.Invalid, "the backup is incomplete: nothing was changed")
	}
	return about, err
}

// roomChecker checks the free disk space while a backup is received.
type roomChecker struct {
	from io.Reader
	d    *diskWatch
	left int64 // bytes still to be written, if known
	read int64 // bytes since the last check; the first check comes before the first byte
}

func (r *roomChecker) Read(b []byte) (int, error) {
	if r.read == 0 {
		if err := r.d.checkRoom(max(r.left, 0)); err != nil {
			return 0, err
		}
	}
	n, err := r.from.Read(b)
	if r.read += int64(n); r.read > roomCheckBytes {
		r.left -= restoreRoom * r.read
		r.read = 0
	}
	return n, err
}

// checkRestore refuses a backup of another cluster if this one has data. A new cluster accepts any backup: a lost
// cluster is rebuilt that way.
func (g *group) checkRestore(ctx context.Context, about *fsm.BackupInfo, opt RestoreOptions) error {
	view, err := g.node.Read(ctx, ReadOptions{Level: Linearizable, Principal: opt.Principal})
	if err != nil {
		return err
	}
	defer view.Close()
	if !view.IsAdmin() {
		return errNotAdmin
	}
	if about.Group != g.node.clusterName() && !view.Empty() && !opt.Foreign {
		return nodeerr.New(nodeerr.Conflict, nodeerr.NotApplied,
			"the backup is of another cluster (%s) and would replace the lists of this one: add --foreign (?foreign=true) to restore it anyway", about.Group)
	}
	return g.checkBackupVersion(ctx, about)
}

// checkBackupVersion refuses a backup that some member could not read. It waits briefly for a new cluster to raise its version.
func (g *group) checkBackupVersion(ctx context.Context, about *fsm.BackupInfo) error {
	ctx, cancel := context.WithTimeout(ctx, raiseTimeout)
	defer cancel()
	for g.replica.GroupVersion() < about.Needs {
		if !wait(ctx, 50*time.Millisecond) {
			return nodeerr.Refuse(nodeerr.Version, "the backup needs cluster version %d, and the cluster is at %d: run a newer todod on every node first",
				about.Needs, g.replica.GroupVersion())
		}
	}
	return nil
}

// restore stages a backup on a majority and asks the leader to propose it. It retries only if nothing was proposed.
func (g *group) restore(ctx context.Context, what restoreRequest) (res restoredAt, err error) {
	for try := 0; ; try++ {
		var to route
		looking, cancel := g.node.deadline(ctx)
		to, err = g.awaitLeader(looking)
		cancel()
		if err == nil {
			err = g.stageEverywhere(ctx, what.RestoreBackup, to)
		}
		if err == nil {
			g.node.step("staged")
			res, err = g.requestRestore(ctx, what, to)
		}
		failed := nodeerr.As(err)
		if err == nil || failed.Outcome != nodeerr.NotApplied || !failed.Retryable() || try == restoreTries || !wait(ctx, electionTimeout) {
			return res, err
		}
		g.node.log.Warn("restore failed, trying again", "err", err)
	}
}

// restoreRequest asks the leader to restore a backup that is staged.
type restoreRequest struct {
	fsm.RestoreBackup
	Principal string
}

// restoredAt is the state after a restore.
type restoredAt struct{ Epoch, Rev uint64 }

// requestRestore asks the leader to propose the restore.
func (g *group) requestRestore(ctx context.Context, what restoreRequest, to route) (res restoredAt, err error) {
	ctx, cancel := context.WithTimeout(ctx, restoreTimeout)
	defer cancel()
	if to.own != nil {
		return to.own.restore(ctx, what)
	}
	defer g.afterLeader(to, cancel)()
	err = g.call(ctx, to, callRestore, what, &res)
	return res, err
}

// restore proposes a restore once a majority of the voters has confirmed in this term that it has the backup. It blocks
// membership changes meanwhile.
func (l *leadership) restore(ctx context.Context, what restoreRequest) (restoredAt, error) {
	select {
	case l.changing <- struct{}{}:
		defer func() { <-l.changing }()
	case <-ctx.Done():
		return restoredAt{}, nodeerr.Refuse(nodeerr.Overloaded, "the members of the cluster are being changed: try again")
	}
	g := l.g
	if err := g.disk.checkWrite(fsm.TypeTodo); err != nil {
		return restoredAt{}, err
	}
	if err := l.confirmStaged(ctx, what.Hash); err != nil {
		return restoredAt{}, err
	}
	g.node.step("confirmed")
	what.Epoch = fsm.NewEpoch()
	g.node.log.Info("restoring a backup", "sha256", what.Hash, "bytes", what.Size, "epoch", what.Epoch)
	res, err := l.proposeCommand(ctx, fsm.Command{Type: fsm.TypeRestore, Version: 1, Principal: what.Principal, Payload: what.Encode()})
	g.node.step("applied")
	return restoredAt{res.Epoch, res.Rev}, adminError(res, err)
}

// confirmStaged asks the voters whether they have a backup. A voter that confirms must keep it; see backupStaging.
func (l *leadership) confirmStaged(ctx context.Context, hash string) error {
	g := l.g
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	req := stagedQuery{Term: l.term, Hash: hash}
	if !g.staging.hasBackup(req) {
		return nodeerr.Refuse(nodeerr.NoLeader, "the leader does not have the backup yet: try again")
	}
	if g.majorityAgrees(ctx, callHasBackup, mustJSON(req), func(b []byte) bool { return string(b) == yes }) {
		return nil
	}
	return nodeerr.Refuse(nodeerr.NoLeader, "too few nodes have the backup: try again when a majority is up")
}

// yes is the reply of a node that has a backup.
const yes = "yes"

// stageEverywhere stages a backup at all members at once. It returns once the leader and a majority of the voters have
// it. It gives the others stagingGrace more, so that they need not wait when the log entry comes.
func (g *group) stageEverywhere(ctx context.Context, what fsm.RestoreBackup, to route) error {
	conf := g.configuration()
	type said struct {
		server raft.Server
		err    error
	}
	answers := make(chan said, len(conf.Servers))
	for _, s := range conf.Servers {
		if !g.tasks.Go(func() { answers <- said{s, g.stageAt(string(s.ID), what)} }) {
			return nodeerr.NodeStopping()
		}
	}
	need, led := len(voters(conf))/2+1, false
	var grace <-chan time.Time
	for range conf.Servers {
		select {
		case a := <-answers:
			switch {
			case a.err != nil:
				g.node.log.Warn("could not send the backup to a node", "peer", a.server.ID, "err", a.err)
				continue
			case a.server.Suffrage == raft.Voter:
				need--
			}
			led = led || string(a.server.ID) == to.id
		case <-grace:
			return nil
		case <-ctx.Done():
			return nodeerr.Refuse(nodeerr.Timeout, "the client stopped waiting for the restore: nothing was changed")
		}
		if need <= 0 && led && grace == nil {
			grace = time.After(stagingGrace)
		}
	}
	if need > 0 || !led {
		return nodeerr.Refuse(nodeerr.NoLeader, "the backup could not be copied to a majority of the nodes: nothing was changed, try again")
	}
	return nil
}

// stageAt makes a node download a backup from this one. It gives up when that node is down.
func (g *group) stageAt(id string, what fsm.RestoreBackup) error {
	if id == g.node.id {
		if ok, err := g.replica.PrepareBackup(what.Hash); !ok {
			return cmp.Or(err, os.ErrNotExist)
		}
		return nil
	}
	ctx, cancel := context.WithCancel(g.ctx)
	defer cancel()
	g.tasks.Go(func() {
		for wait(ctx, downAfter) {
			if _, alive := g.peers.state(id); !alive {
				cancel()
			}
		}
	})
	err := g.call(ctx, route{id: id}, callStage, stageRequest{what, g.node.id}, nil)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("node %s does not respond", id)
	}
	return err
}
