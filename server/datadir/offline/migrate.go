package offline

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/advice"
	"todod/server/datadir"
	"todod/server/nodeerr"
)

// A folder of format 0 is migrated by the exchange of files that a recovery uses. A single node keeps its cluster ID and
// its epoch. The nodes of a cluster have no keys by which they could recognise each other, so they need a recovery.

// migratedVersion is the State.Version from the first moved file on. Programs of format 0 refuse such a folder.
const migratedVersion = 2

// Migrate brings the folder of a stopped single node from format 0 to the current format, or finishes an interrupted
// migration. It returns nil, nil if there is no folder of format 0. Errors are those of Recover. A migration uses the
// steps of a recovery: it prepares new files, and exchanges the old ones for them.
func (r *Recovery) Migrate(data, id string) (done *Recovered, err error) {
	if r.node.Folder, err = datadir.OpenStopped(data, id); err != nil {
		return nil, nil // datadir.Open reports what is wrong
	}
	defer func() { err = errors.Join(err, r.node.Close()) }()

	f := r.node
	switch {
	case f.Format != 0:
		return nil, nil
	case f.Phase == datadir.Recovering: // only the exchange is left to do
		return r.exchange()
	}
	if err := f.Check(); err != nil {
		return nil, err
	}

	r.migrating = true
	if f.Phase == datadir.Member {
		err = r.prepareNewCluster()
	} else { // a node outside a cluster has acknowledged no write, so it starts over without data
		err = r.prepareJoin(f.Targets)
	}
	if err != nil {
		return nil, err
	}

	return r.exchange()
}

var (
	errOldCluster = nodeerr.Exitf(nodeerr.ExitFolderRefused, "a cluster of format 0 cannot be upgraded node by node: %s", advice.Steps{
		"Stop all nodes",
		"Run 'todod recover --show' on each machine, and compare them",
		"Run 'todod recover' on the best one only",
		"Run 'todod recover --join' on the others",
	})
	errOldRecovery = nodeerr.Exitf(nodeerr.ExitFolderRefused, "a recovery by an older todod was interrupted: finish it with that todod")
)

// Format0 reports whether the folder has format 0.
func (s *Info) Format0() bool { return s.format0 != nil }

// inspectFormat0 completes info from a folder of format 0. Only a member has data.
func inspectFormat0(f *datadir.Folder, info *Info) (_ *Info, err error) {
	if f.Phase != datadir.Member {
		return info, nil
	}
	if info.format0, err = fsm.InspectFormat0(f.Dir, f.Folder, f.ClusterID); errors.Is(err, fsm.ErrStorage) {
		return nil, nodeerr.StorageExit(err, "the replica cannot be read: use another node, or restore a backup")
	} else if err != nil {
		return nil, logExit(err)
	}
	info.Replica, info.Servers = info.format0.Replica, info.format0.Replica.Servers
	info.Term, info.LastIndex, info.LastTerm = info.format0.Term, info.format0.LastIndex, info.format0.LastTerm
	info.addMembers(info.Replica.Members)
	return info, nil
}

// checkRoom refuses a migration that would fill the disk. It takes a copy of the replica, the new replica and a new log.
func checkRoom(dir string) error {
	need := int64(16 << 20) // two segments of the new log
	// The replica counts twice. In format 0, the file of the hard state holds the log too.
	for _, name := range []string{datadir.ReplicaFile, datadir.ReplicaFile, datadir.HardStateFile} {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil {
			need += info.Size()
		}
	}
	var disk syscall.Statfs_t
	err := syscall.Statfs(dir, &disk)
	if free := int64(disk.Bavail) * int64(disk.Bsize); err == nil && free < need {
		return nodeerr.Exitf(nodeerr.ExitStorage, "migrating the data folder needs %d MiB, but only %d MiB are free: free some room and try again",
			need>>20+1, free>>20)
	}
	return nil
}

// migrateReplica converts the copy of the replica in dir, and gives the node a key and thereby a new folder ID.
func (r *Recovery) migrateReplica(dir string, info *Info, cluster *fsm.NewCluster) (err error) {
	cluster.Conf.Servers[0].Address = raft.ServerAddress(info.ID)
	if r.migrating {
		cluster.Epoch = 0 // a single node keeps its epoch
	}
	if err := info.format0.Migrate(dir, *cluster, time.Now()); errors.Is(err, machine.ErrDamaged) {
		return logExit(err)
	} else if err != nil {
		return err
	}
	info.Folder, err = (&datadir.Folder{Dir: dir}).NewKey()
	return err
}

// moveStagedAside moves the staged backups of format 0 to the old log, which may need them.
func (r *Recovery) moveStagedAside() error {
	f := r.node
	files, err := os.ReadDir(f.Dir)
	for _, file := range files {
		if fsm.IsStagedName(file.Name()) {
			err = cmp.Or(err, os.Rename(filepath.Join(f.Dir, file.Name()), filepath.Join(f.Dir, f.Aside, file.Name())))
		}
	}
	return err
}
