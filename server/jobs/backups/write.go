package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"todod/fsm"
	"todod/server/datadir"
	"todod/server/nodeerr"
)

// write puts a new backup into the folder, and returns its path.
//
// On the data disk it is written once. For another disk the node spools it first, because the open view of the replica would stop
// Apply if that disk hung.
func (s *Schedule) write(ctx context.Context) (fsm.BackupInfo, string, error) {
	if s.Data != "" && sameDisk(s.Data, s.Dir) {
		return s.save(ctx, func(to io.Writer) (fsm.BackupInfo, error) { return s.Write(ctx, to) })
	}
	if err := s.checkRoom(); err != nil {
		return fsm.BackupInfo{}, "", err
	}
	info, spool, err := s.Make(ctx)
	if err != nil {
		return info, "", err
	}
	defer spool.Close()
	if err := s.checkRoom(); err != nil { // two file systems may share their room, as subvolumes do
		return info, "", err
	}
	return s.save(ctx, func(to io.Writer) (fsm.BackupInfo, error) {
		_, err := io.Copy(CancelableWriter{ctx, to}, spool)
		return info, writeError(err)
	})
}

func sameDisk(a, b string) bool {
	var x, y syscall.Stat_t
	return syscall.Stat(a, &x) == nil && syscall.Stat(b, &y) == nil && x.Dev == y.Dev
}

// checkRoom refuses a backup that does not fit on another disk. That disk keeps a reserve too, of at most 2 % of its size.
func (s *Schedule) checkRoom() error {
	if s.Room == nil {
		return nil
	}
	var st syscall.Statfs_t
	if err := syscall.Statfs(s.Dir, &st); err != nil {
		return writeError(err)
	}
	if st.Blocks == 0 { // some network file systems report no size
		return nil
	}
	size, reserve, err := s.Room()
	if err != nil {
		return err
	}
	free := int64(st.Bavail) * int64(st.Bsize)
	diskSize := int64(st.Blocks) * int64(st.Bsize)
	return CheckRoom("the backup disk", size, free, min(reserve, diskSize/50))
}

// CheckRoom returns a *nodeerr.Error that says how much room is needed, unless a backup fits on a disk beside its reserve. All
// numbers are bytes. A negative reserve is none.
func CheckRoom(disk string, size, free, reserve int64) error {
	const mib = 1 << 20
	missing := size + max(reserve, 0) - free
	if missing <= 0 {
		return nil
	}
	return nodeerr.Refuse(nodeerr.DiskFull, "%s does not have enough free space for a backup of %d MiB: free %d MiB more",
		disk, (size+mib-1)/mib, (missing+mib-1)/mib)
}

func writeError(err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, syscall.EROFS) { // the service unit makes all other folders read-only
		return fmt.Errorf("the backup cannot be written: %w; if the disk is writable, add the folder to ReadWritePaths= with 'systemctl edit todod'",
			nodeerr.Cause(err))
	}
	return fmt.Errorf("the backup cannot be written: %w", nodeerr.Cause(err))
}

// save has fill write a backup to a temporary file, verifies it and renames it.
func (s *Schedule) save(ctx context.Context, fill func(io.Writer) (fsm.BackupInfo, error)) (info fsm.BackupInfo, path string, err error) {
	name := "." + fileName(&fsm.BackupInfo{Node: s.Node, Made: s.Now().UnixMilli()}) + ".tmp"
	tmp, err := os.OpenFile(filepath.Join(s.Dir, name), os.O_CREATE|os.O_TRUNC|os.O_RDWR, 0o600)
	if err != nil {
		return info, "", writeError(err)
	}
	defer func() {
		if err = errors.Join(err, writeError(tmp.Close())); err != nil {
			_ = os.Remove(tmp.Name())
		}
	}()
	if info, err = fill(tmp); err != nil {
		return info, "", err
	}
	path = filepath.Join(s.Dir, fileName(&info))
	return info, path, writeError(finish(ctx, tmp, info.Hash, path))
}

// finish gives a file its final name, if it is durable and reads back as the backup with this hash.
func finish(ctx context.Context, tmp *os.File, hash, path string) error {
	if err := tmp.Sync(); err != nil {
		return err
	}
	if written, err := verify(ctx, tmp.Name()); err != nil {
		return fmt.Errorf("it fails its check: %v", nodeerr.Cause(err))
	} else if written.Hash != hash {
		return errors.New("the file differs from what was written")
	}
	if err := os.Rename(tmp.Name(), path); err != nil {
		return err
	}
	return datadir.SyncDir(filepath.Dir(path))
}

// verify reads a whole backup, unless ctx ends first.
func verify(ctx context.Context, path string) (fsm.BackupInfo, error) {
	f, err := os.Open(path)
	if err != nil {
		return fsm.BackupInfo{}, err
	}
	defer f.Close()
	return fsm.CheckBackup(io.TeeReader(f, CancelableWriter{ctx, io.Discard}))
}
