// Package restore replaces all lists with those of a backup, on every node at the same log entry. A majority of the voters
// has the complete, checked file before that entry is proposed. Any other node gets the file from one of them before it
// applies the entry. raft.Restore is not used: it changes the leader first, and a leader that dies before the others
// hear of it comes back with diverged data.
package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
	"todod/server/raft/consensus"
	"todod/server/raft/peer/calls"
)

// The limits of a restore, each with its reason.
const (
	// restoreRoom is the disk space that a restore takes, as a multiple of the backup size: the file, and the replica made from
	// it with its pages and index. The free space is checked every roomCheckBytes bytes.
	restoreRoom    = 4
	roomCheckBytes = 8 << 20
	// restoreTimeout is how long committing and applying a restore may take; the replica is prepared before. A restore
	// survives restoreTries leader changes before that.
	restoreTimeout = 2 * time.Minute
	restoreTries   = 5
	// stagingGrace is how long a restore waits for nodes that are slower than a majority.
	stagingGrace = 5 * time.Second
	// fetchPause is the pause between attempts to download a backup during apply. Failures are logged every fetchLogEvery.
	fetchPause    = 200 * time.Millisecond
	fetchLogEvery = 10 * time.Second
	// raiseTimeout is how long a restore waits for a new cluster to raise its version.
	raiseTimeout = 3 * time.Second
)

// Receive checks and stores a backup that a client uploads for a restore. size is 0 or less if unknown. It converts
// each failure into a refusal for the client.
func (s *Staging) Receive(from io.Reader, size int64) (fsm.BackupInfo, error) {
	if err := s.group.CheckDisk(); err != nil {
		return fsm.BackupInfo{}, err
	}

	// true says that the backup comes from a client, so its texts must follow the rules for requests too.
	info, err := s.replica.StageBackup(&roomChecker{from: from, group: s.group, toWrite: restoreRoom * size}, true)
	if err == nil {
		return info, nil
	}

	_, isErrno := errors.AsType[syscall.Errno](err)
	_, isPathError := errors.AsType[*os.PathError](err)
	_, isNodeError := errors.AsType[*nodeerr.Error](err)
	switch {
	case errors.Is(err, fsm.ErrNotBackup), errors.Is(err, machine.ErrDamaged):
		err = nodeerr.Refuse(nodeerr.Invalid, "%v: nothing was changed", err)
	case errors.Is(err, machine.ErrUnknown):
		err = nodeerr.Refuse(nodeerr.Invalid, "%v: run a todod that reads it, nothing was changed", err)
	case errors.Is(err, consensus.ErrNoRoom), errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		err = nodeerr.Refuse(nodeerr.DiskFull,
			"the disk does not have enough free space: a restore needs %d times the size of the backup on each node",
			restoreRoom)
	case isErrno && isPathError: // a local file failed
		err = nodeerr.Refuse(nodeerr.Internal, "the backup could not be written: %v", nodeerr.Cause(err))
	case !isNodeError: // any other plain error counts as a broken upload
		err = nodeerr.Refuse(nodeerr.Invalid, "the backup is incomplete: nothing was changed")
	}
	return info, err
}

// roomChecker checks the free disk space while a backup is received.
type roomChecker struct {
	from       io.Reader
	group      *consensus.Group
	toWrite    int64 // bytes still to be written, if known
	sinceCheck int64 // bytes since the last check; the first check comes before the first byte
}

func (r *roomChecker) Read(b []byte) (int, error) {
	if r.sinceCheck == 0 {
		if err := r.group.CheckRoom(max(r.toWrite, 0)); err != nil {
			return 0, err
		}
	}
	n, err := r.from.Read(b)
	r.sinceCheck += int64(n)
	if r.sinceCheck > roomCheckBytes {
		r.toWrite -= restoreRoom * r.sinceCheck
		r.sinceCheck = 0
	}
	return n, err
}

// CheckVersion refuses a backup that some member could not read. It waits briefly for a new cluster to raise its version.
func (s *Staging) CheckVersion(ctx context.Context, about *fsm.BackupInfo) error {
	ctx, cancel := context.WithTimeout(ctx, raiseTimeout)
	defer cancel()
	for s.replica.ClusterVersion() < about.Needs {
		if !tick.Wait(ctx, 50*time.Millisecond) {
			return nodeerr.Refuse(nodeerr.Version, "the backup needs cluster version %d, and the cluster is at %d: run a newer todod on every node first, without --hold-version",
				about.Needs, s.replica.ClusterVersion())
		}
	}
	return nil
}

// Restore stages a received backup on a majority and asks the leader to propose it. It retries only if nothing was proposed. It
// returns the new state of the cluster. It calls staged just before it asks the leader, so that few writes can come in between.
func (s *Staging) Restore(ctx context.Context, info *fsm.BackupInfo, principal string, staged func()) (epoch, rev uint64, err error) {
	request := restoreRequest{fsm.RestoreBackup{Hash: info.Hash, Size: info.Size}, principal}
	for retries := 0; ; retries++ {
		var res restoredAt
		leader, err := s.group.AwaitLeader(ctx)
		if err == nil {
			err = s.stageEverywhere(ctx, request.RestoreBackup, leader)
		}
		if err == nil {
			staged()
			s.cfg.Step("staged")
			res, err = s.requestRestore(ctx, request, leader)
		}
		failed := nodeerr.As(err)
		safeToRetry := err != nil && failed.Outcome == nodeerr.NotApplied && failed.Retryable()
		if !safeToRetry || retries == restoreTries || !tick.Wait(ctx, consensus.ElectionTimeout) {
			return res.Epoch, res.Rev, err
		}
		s.cfg.Log.Warn("restore failed, trying again", "err", err)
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
func (s *Staging) requestRestore(ctx context.Context, what restoreRequest, leader string) (res restoredAt, err error) {
	ctx, cancel := context.WithTimeout(ctx, restoreTimeout)
	defer cancel()
	if leader == s.cfg.ID {
		return s.propose(ctx, what)
	}
	ctx, stop := s.group.WhileLeader(ctx, leader)
	defer stop()
	err = calls.Do(ctx, s.cfg.Port.Client(leader), calls.Restore, what, &res)
	return res, err
}

// propose proposes a restore once a majority of the voters has confirmed in this term that it has the backup. It blocks
// membership changes meanwhile. It fails unless this node leads.
func (s *Staging) propose(ctx context.Context, request restoreRequest) (restoredAt, error) {
	leadership, err := s.group.AwaitLeadership(ctx)
	if err != nil {
		return restoredAt{}, err
	}
	release, err := leadership.HoldMembers(ctx)
	if err != nil {
		return restoredAt{}, nodeerr.Refuse(nodeerr.Overloaded, "the members of the cluster are being changed: try again")
	}
	defer release()
	if err := cmp.Or(leadership.CheckDisks(), s.cfg.RefuseWrites()); err != nil {
		return restoredAt{}, err
	}
	if err := s.confirmStaged(ctx, stagedQuery{Term: leadership.Term(), Hash: request.Hash}); err != nil {
		return restoredAt{}, err
	}
	s.cfg.Step("confirmed")
	request.Epoch = fsm.NewEpoch() // tells clients that the revisions they know belong to other data
	s.cfg.Log.Info("restoring a backup", "sha256", request.Hash, "bytes", request.Size, "epoch", request.Epoch)
	command := machine.Command{Type: fsm.TypeRestore, Version: 1, Principal: request.Principal, Payload: request.Encode()}
	res, err := leadership.Propose(ctx, command)
	s.cfg.Step("applied")
	return restoredAt{res.Epoch, res.Rev}, s.cfg.Refusal(res, err)
}

// confirmStaged asks the voters whether they have a backup. A voter that confirms must keep it; see Staging.
func (s *Staging) confirmStaged(ctx context.Context, req stagedQuery) error {
	ctx, cancel := context.WithTimeout(ctx, calls.Timeout)
	defer cancel()
	if !s.hasBackup(req) {
		return nodeerr.Refuse(nodeerr.NoLeader, "the leader does not have the backup yet: try again")
	}
	if s.group.MajorityAgrees(ctx, calls.HasBackup, calls.JSON(req), func(b []byte) bool { return string(b) == yes }) {
		return nil
	}
	return nodeerr.Refuse(nodeerr.NoLeader, "too few nodes have the backup: try again when a majority is up")
}

// yes is the reply of a node that has a backup.
const yes = "yes"

// stageEverywhere stages a backup at all members at once. It returns once the leader and a majority of the voters have
// it. It gives the others stagingGrace more, so that they need not wait when the log entry comes.
func (s *Staging) stageEverywhere(ctx context.Context, backup fsm.RestoreBackup, leader string) error {
	members, voters := s.group.MemberIDs(), s.group.VoterIDs()
	type answer struct {
		id  string
		err error
	}
	answers := make(chan answer, len(members))
	for _, id := range members {
		if !s.group.Go(func() { answers <- answer{id, s.stageAt(id, backup)} }) {
			return nodeerr.NodeStopping()
		}
	}

	votersNeeded := len(voters)/2 + 1
	leaderHasBackup := false
	advice := "try again"
	var grace <-chan time.Time
	for range members {
		select {
		case a := <-answers:
			switch {
			case a.err != nil:
				s.cfg.Log.Warn("could not send the backup to a node", "peer", a.id, "err", a.err)
				if nodeerr.As(a.err).Kind == nodeerr.DiskFull && slices.Contains(voters, a.id) {
					advice = fmt.Sprintf("and %s needs free disk space for %d times the size of the backup", a.id, restoreRoom)
				}
				continue
			case slices.Contains(voters, a.id):
				votersNeeded--
			}
			leaderHasBackup = leaderHasBackup || a.id == leader
		case <-grace:
			return nil
		case <-ctx.Done():
			return nodeerr.Refuse(nodeerr.Timeout, "the client stopped waiting for the restore: nothing was changed")
		}
		if votersNeeded <= 0 && leaderHasBackup && grace == nil {
			grace = time.After(stagingGrace)
		}
	}

	if votersNeeded > 0 || !leaderHasBackup {
		return nodeerr.Refuse(nodeerr.NoLeader,
			"the backup could not be copied to a majority of the nodes: nothing was changed, %s", advice)
	}
	return nil
}

// stageAt makes node id download a backup from this node, and gives up when that node is down. This node has the file
// already, and only prepares it.
func (s *Staging) stageAt(id string, backup fsm.RestoreBackup) error {
	if id == s.cfg.ID {
		if ok, err := s.replica.PrepareBackup(backup.Hash); !ok {
			return cmp.Or(err, os.ErrNotExist)
		}
		return nil
	}
	ctx, cancel := context.WithCancel(s.group.Context())
	defer cancel()
	s.group.Go(func() {
		for tick.Wait(ctx, consensus.DownAfter) {
			if !s.group.Alive(id) {
				cancel()
			}
		}
	})
	err := calls.Do(ctx, s.cfg.Port.Client(id), calls.Stage, stageRequest{backup, s.cfg.ID}, nil)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("node %s does not respond", id)
	}
	return err
}
