package server

import (
	"context"
	"errors"
	"io"
	"os"
	"sync"
	"syscall"

	"todod/fsm"
	"todod/server/backups"
	"todod/server/events"
	"todod/server/internal/consensus"
	"todod/server/nodeerr"
)

// Backup is a backup that was written and checked before its first byte is read. Close it after use.
type Backup struct {
	fsm.BackupInfo
	Level Level // the consistency level at which it was read
	io.ReadCloser
}

// spooledFile is an unlinked temporary file. Closing it releases its backup slot.
type spooledFile struct {
	*os.File
	done func()
}

func (s *spooledFile) Close() error {
	defer s.done()
	return s.File.Close()
}

// Backup makes a backup of all lists. A Linearizable backup holds all writes acknowledged before the call. A Stale backup holds
// the writes that this node has applied. The backup is spooled to disk first, because an open view keeps the replica from reusing
// pages. Errors are *nodeerr.Error. Up to maxBackups calls may run concurrently.
func (n *Node) Backup(ctx context.Context, opt ReadOptions) (*Backup, error) {
	return n.backup(ctx, opt, false)
}

func (n *Node) backup(ctx context.Context, opt ReadOptions, scheduled bool) (_ *Backup, err error) {
	g, err := n.requireGroup()
	if err != nil {
		return nil, err
	}
	if err := g.replica.Quarantined(); err != nil {
		return nil, nodeerr.Refuse(nodeerr.Conflict, "cannot make a backup: %v", err)
	}
	select {
	case g.backups <- struct{}{}:
	default:
		return nil, nodeerr.Refuse(nodeerr.Overloaded, "this node is already making %d backups: try again, or ask another node", maxBackups)
	}
	done := sync.OnceFunc(func() { <-g.backups })
	defer func() {
		if err != nil {
			done()
		}
	}()
	view, err := n.Read(ctx, opt)
	if err != nil {
		return nil, err
	}
	_, by := view.Who()
	admin := view.IsAdmin() && !by.ReadOnly // a backup has the hashes of all passwords
	view.Close()
	if !admin {
		return nil, errNotAdmin
	}
	if err := g.replica.Quarantined(); err != nil {
		return nil, nodeerr.Refuse(nodeerr.Conflict, "cannot back up this node: %v", err)
	}
	if err := g.checkRoomForCopy(); err != nil {
		return nil, err
	}
	file, err := unnamedFile(n.folder.Dir)
	if err != nil {
		return nil, spoolError(err)
	}
	about := fsm.BackupInfo{Group: n.clusterName(), Node: n.id, Program: n.cfg.Version, Made: g.now(), Scheduled: scheduled}
	about, err = g.replica.Backup(backups.CancelableWriter{Context: ctx, To: file}, about)
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, errors.Join(spoolError(err), file.Close())
	}
	return &Backup{about, view.Level, &spooledFile{file, done}}, nil
}

// checkRoomForCopy refuses to copy the replica if the copy would use the disk's reserve.
func (g *group) checkRoomForCopy() error {
	if err := g.CheckDisk(); err != nil {
		return err
	}
	info, err := os.Stat(g.replica.Path())
	if err != nil {
		return nodeerr.Refuse(nodeerr.Internal, "%v", nodeerr.Cause(err))
	}
	return g.CheckRoom(info.Size())
}

// unnamedFile returns an unlinked temporary file. After a crash before the unlink, the replica removes it at the next start.
func unnamedFile(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, "replica-backup-*.tmp")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// spoolError converts a failure to write a backup into a request error. A replica error has already stopped the node.
func spoolError(err error) error {
	switch {
	case fsm.Exhausted(err):
		return nodeerr.Refuse(nodeerr.Overloaded, "this node has too many files and connections open: try again, or ask another node")
	case errors.Is(err, fsm.ErrStorage):
		return nodeerr.NodeStopping()
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return consensus.ErrNoRoom
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return nodeerr.Refuse(nodeerr.Timeout, "the client stopped waiting for the backup")
	}
	return nodeerr.Refuse(nodeerr.Internal, "the backup could not be written: %v", nodeerr.Cause(err))
}

// newSchedule returns the schedule of --backup-dir.
func (n *Node) newSchedule() *backups.Schedule {
	return &backups.Schedule{Config: backups.Config{
		Dir: n.cfg.BackupDir, Every: n.cfg.BackupEvery, Keep: n.cfg.BackupKeep, Node: n.id, Cluster: n.clusterName, Now: n.Now, Log: n.log,
		Held:  n.heldTime,
		Copy:  backups.Command(n.cfg.BackupCommand, n.cfg.BackupDir, n.id),
		Ready: func() bool { return n.group() != nil && n.Ready() == nil },
		Make: func(ctx context.Context) (fsm.BackupInfo, io.ReadCloser, error) {
			b, err := n.backup(ctx, ReadOptions{Level: Linearizable, Principal: fsm.Root}, true)
			if err != nil {
				return fsm.BackupInfo{}, nil, err
			}
			return b.BackupInfo, b, nil
		},
		Event: func(made bool) {
			n.event(map[bool]string{true: events.BackupMade, false: events.BackupFailed}[made], n.id, 0)
		},
	}}
}
