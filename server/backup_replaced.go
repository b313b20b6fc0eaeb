package server

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"todod/fsm"
	"todod/fsm/boltstore"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
)

// A restore first saves the data that it replaces, as a backup in the folder of the node that was asked.

const (
	// replacedFormat names such a backup by its rev.
	replacedFormat = "before-restore-%v.backup"
	// keepReplacedFor is how long the cluster must run until the backup is deleted.
	keepReplacedFor = 7 * 24 * time.Hour
)

// Replaced says where a restore has saved the data that it replaced.
type Replaced struct {
	Node string
	Path string // of the backup on that node's machine; "" with Err
	Err  error  // why nothing was saved
}

// saveReplaced backs up the cluster before a restore, and returns nil for an empty cluster. The restore goes on after a failure.
// It leaves spareBytes of the disk for the restore.
func (g *group) saveReplaced(ctx context.Context, spareBytes int64) *Replaced {
	n := g.node
	if view, err := n.Read(ctx, ReadOptions{Level: Stale, Principal: fsm.Root}); err == nil { // checkRestore has caught up
		isEmpty := view.Empty()
		view.Close()
		if isEmpty {
			return nil
		}
	}

	path, err := g.writeReplaced(ctx, spareBytes)
	if err != nil {
		n.log.Warn("could not save the data that a restore replaces", "err", err)
		return &Replaced{Node: n.id, Err: err}
	}
	n.log.Info("saved the data that a restore replaces", "file", filepath.Base(path))
	return &Replaced{Node: n.id, Path: path}
}

var errNoRoomBesideRestore = nodeerr.Refuse(nodeerr.DiskFull, "the disk does not have enough free space for both a backup and the restore")

// writeReplaced writes a backup into the node's folder durably, and returns its absolute path.
func (g *group) writeReplaced(ctx context.Context, spareBytes int64) (string, error) {
	begun, err := g.node.beginBackup(ctx, ReadOptions{Level: Linearizable, Principal: fsm.Root})
	if err != nil {
		return "", err
	}
	defer begun.releaseSlot()
	defer begun.releaseDiskSpace()
	if g.CheckRoom(g.backupBytes.Load()+spareBytes) != nil {
		return "", errNoRoomBesideRestore
	}

	dir, err := filepath.Abs(g.node.folder.Dir)
	if err != nil {
		return "", spoolError(err)
	}
	file, err := boltstore.CreateTemp(dir, "replaced")
	if err != nil {
		return "", spoolError(err)
	}
	defer os.Remove(file.Name()) // does nothing after the rename

	info, err := begun.write(ctx, file, false)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return "", spoolError(err)
	}
	path := filepath.Join(dir, fmt.Sprintf(replacedFormat, info.Rev))
	if err := boltstore.Rename(file.Name(), path); err != nil {
		return "", spoolError(err)
	}
	return path, nil
}

// expireReplaced deletes the backups from before a restore when their time is up. It returns when the group closes.
func (g *group) expireReplaced() {
	g.removeExpiredReplaced()
	for tick.Wait(g.ctx, time.Hour) {
		g.removeExpiredReplaced()
	}
}

func (g *group) removeExpiredReplaced() {
	dir := g.node.folder.Dir
	files, _ := os.ReadDir(dir) // the disk's probes report a folder that fails
	for _, file := range files {
		if matches, _ := filepath.Match(fmt.Sprintf(replacedFormat, "*"), file.Name()); matches {
			g.removeIfExpired(filepath.Join(dir, file.Name()))
		}
	}
}

// removeIfExpired deletes a backup that is older than keepReplacedFor. It goes by running time, which no wrong clock advances.
func (g *group) removeIfExpired(path string) {
	file, err := os.Open(path)
	if err != nil {
		return // the next round tries again
	}
	defer file.Close()
	info, err := fsm.BackupHead(bufio.NewReader(file))
	if err != nil {
		return
	}

	var age time.Duration
	_ = g.replica.Read(func(v *fsm.View) { age = v.RunningTime(info.Made) }) // an error has already stopped the node
	if age >= keepReplacedFor && os.Remove(path) == nil {
		g.node.log.Info("deleted the data that a restore replaced", "file", filepath.Base(path))
	}
}
