package offline

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/datadir"
	"todod/server/datadir/nodekey"
	"todod/server/nodeerr"
	"todod/server/raft/raftlog"
)

// A cluster that lost its majority permanently continues from one survivor, as a new cluster. Its new ID keeps out the nodes of
// the old one. Its new epoch is needed because revs that only the lost nodes had acknowledged are used again. The survivor's
// entire log is applied, committed or not, because it is unknown which entries were acknowledged. A sole node with a damaged
// file is recovered in the same way.
//
// The new files are written beside the old ones. Once they are complete, node.json records that files are being exchanged. After
// a crash at any step, calling Recover again finishes the exchange.

// The folders that keep the old files.
const (
	asideFormat         = "before-recover-%d"
	migratedAsideFormat = "before-upgrade-%d"
)

// Recovered is the result of a recovery.
type Recovered struct {
	ID        string
	ClusterID string // the new cluster, "" for a node that will join one
	Aside     string // the folder with the old files, in the node's folder
}

// Recovery is one exchange of a folder's files.
type Recovery struct {
	Step func(string) // for tests: called wherever a crash may happen; optional
	// NonVoter makes a node that joins another cluster do so without a vote.
	NonVoter bool
	// AcceptLoss lets a recovery continue although Info.Loses names something.
	AcceptLoss bool

	node      stoppedNode
	migrating bool  // a single node is migrated, and stays in its cluster
	recovered *Info // what prepareNewCluster has used
}

// LostFiles describes the attached files that Do has given up.
func (r *Recovery) LostFiles() []string {
	if r.recovered == nil {
		return nil
	}
	return r.recovered.LostFiles
}

func (r *Recovery) crashPoint(step string) {
	if r.Step != nil {
		r.Step(step)
	}
}

// Do recovers a stopped node. An empty id means the only node in data. If targets is nil, the node becomes a new cluster of one
// with all its data. Otherwise its files are moved aside, and at its next start it joins the cluster of targets, which are HTTP
// addresses or a join token.
//
// The error is an *nodeerr.Exit. The folder is unchanged then, unless the error says that the recovery was interrupted: calling Do
// again continues it.
func (r *Recovery) Do(data, id string, targets []string) (done *Recovered, err error) {
	if r.node, err = openStopped(data, id, false); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.node.Close()) }()

	wantsJoin := targets != nil
	wasJoining := r.node.Next == ""                                    // Next is the ID of the cluster that a recovery creates
	if r.node.Phase == datadir.Recovering && wasJoining != wantsJoin { // a recovery of the other kind was interrupted
		if wasJoining {
			return nil, nodeerr.Exitf(nodeerr.ExitFolderRefused,
				"node %s was interrupted while it joined another cluster: run recover again with --join", r.node.ID)
		}
		if _, err := r.exchange(); err != nil { // finish creating the cluster that the node then leaves
			return nil, err
		}
	}

	if r.node.Phase != datadir.Recovering {
		if wantsJoin {
			err = r.prepareJoin(targets)
		} else {
			err = r.prepareNewCluster()
		}
		if err != nil {
			return nil, err
		}
	}
	return r.exchange() // moves the old files aside, and the new ones into place
}

// prepareNewCluster checks that the node's data can found a new cluster, and writes that cluster's files beside the old
// ones. It then records in node.json that the files are to be exchanged.
func (r *Recovery) prepareNewCluster() error {
	node := r.node
	if node.Phase != datadir.Member {
		return nodeerr.Exitf(nodeerr.ExitFolderRefused,
			"node %s does not belong to a cluster (%s): recover a node that does", node.ID, node.Phase)
	}

	info, err := inspect(node)
	if err != nil {
		return err
	}
	self, isMember := info.server(info.ID)
	switch {
	case node.Has(datadir.FenceFile) && !info.HoldsLostWrites: // diverged data is unfit, unless it has writes that others lost
		return datadir.Fenced(info.ID)
	case r.migrating && (len(info.Servers) != 1 || !isMember): // in format 0, nodes have no keys to recognize each other
		return errOldCluster
	case info.LastIndex == 0 && info.Sole():
		return errNoReplica
	case info.LastIndex == 0 && (info.replicaLost || info.Lost.To != 0):
		return nodeerr.Exitf(nodeerr.ExitStorage,
			"the replica is damaged or missing, and entries are missing from the log to rebuild it: recover another node")
	case info.LastIndex == 0:
		return nodeerr.Exitf(nodeerr.ExitFolderRefused, "node %s has no data of its cluster yet: recover another node", info.ID)
	case !isMember:
		return nodeerr.Exitf(nodeerr.ExitFolderRefused, "node %s is no longer in its cluster: recover another node", info.ID)
	case info.Loses() != "" && !r.AcceptLoss:
		return info.lossExit()
	}

	clusterID := rand.Text() // a new cluster ID keeps the old nodes out; a migrated single node keeps its ID
	if r.migrating {
		clusterID = info.ClusterID
	}
	if info.Format0() { // converting the oldest format takes extra room
		if err := checkRoom(node.Dir); err != nil {
			return err
		}
	}

	r.crashPoint("recover: started")
	if err := r.writeFiles(info, self.Address, clusterID); err != nil {
		_ = os.RemoveAll(filepath.Join(node.Dir, datadir.RecoverDir)) // it may fill the disk
		return err
	}
	r.recovered = info
	r.crashPoint("recover: new files written")
	return r.commit(func(st *datadir.State) { st.Next = clusterID })
}

// writeFiles durably writes the replica and an empty Raft log for a new single-node cluster with that ID. The files go into the
// staging folder datadir.RecoverDir, so a failure leaves the node's data unchanged.
func (r *Recovery) writeFiles(info *Info, address raft.ServerAddress, clusterID string) (err error) {
	stagingDir := filepath.Join(r.node.Dir, datadir.RecoverDir)
	defer func() {
		_, isExit := errors.AsType[*nodeerr.Exit](err)
		if err != nil && !isExit {
			err = nodeerr.Exitf(nodeerr.StorageCode(err), "the new files cannot be written, and nothing was changed: %v",
				nodeerr.Cause(err))
		}
	}()

	if err := errors.Join(os.RemoveAll(stagingDir), os.Mkdir(stagingDir, 0o700)); err != nil {
		return err
	}
	if err := r.copyReplica(info, stagingDir); err != nil {
		return err
	}
	r.crashPoint("recover: replica copied")

	// Index and term are above any that a node of the old cluster used, so that none of its entries looks newer.
	index := max(info.LastIndex, info.Lost.To) + 1
	term := max(info.Term, info.LastTerm) + 1
	singleNode := raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(info.ID), Address: address}}}
	cluster := &fsm.NewCluster{
		ClusterID: clusterID,
		Node:      info.ID,
		Index:     index,
		Term:      term,
		Conf:      singleNode,
		Epoch:     fsm.NewEpoch(),
	}
	if err := r.writeReplica(stagingDir, info, cluster); err != nil {
		return err
	}
	r.crashPoint("recover: replica renamed")

	log, err := raftlog.Open(stagingDir, raftlog.Options{})
	if err != nil {
		return err
	}
	if err := errors.Join(log.Claim(info.Folder, clusterID, true), log.SetTerm(term), log.Close()); err != nil {
		return err
	}
	return datadir.SyncDir(stagingDir)
}

// writeReplica applies the rest of the log to a copy of the replica, and then moves it to the new cluster.
func (r *Recovery) writeReplica(dir string, info *Info, cluster *fsm.NewCluster) (err error) {
	if info.Format0() { // the oldest layout must be converted
		return r.migrateReplica(dir, info, cluster)
	}

	var fatalErr error
	var replica *fsm.Replica
	fetch := func(_ context.Context, backup fsm.RestoreBackup) error {
		return replica.StageBackupFrom(r.node.Dir, backup)
	}
	replica, err = fsm.Open(fsm.Config{Dir: dir, ClusterID: info.ClusterID, Fetch: fetch, Fatal: func(err error) { fatalErr = err }})
	if err != nil {
		return datadir.ReplicaExit(err)
	}
	defer func() { err = errors.Join(err, replica.Close()) }()
	if index, _ := replica.LastEntry(); index != info.Replica.Index {
		return errors.New("the disk returned another replica than a moment ago")
	}

	for _, entry := range info.entries {
		if entry.Type != raft.LogCommand && entry.Type != raft.LogConfiguration { // Raft passes on the same types
			continue
		}
		err, refused := replica.Apply(entry).(error)
		if fatalErr != nil {
			return logExit(fatalErr)
		} else if refused {
			return nodeerr.Exitf(nodeerr.ExitFailed,
				"the log restores a backup that is missing from this folder: recover another node (%v)", nodeerr.Cause(err))
		}
	}

	if err := r.dropLostFiles(info, replica); err != nil { // attachments that were damaged in the replica
		return err
	}
	if r.node.keyLost {
		if info.Folder, err = (&datadir.Folder{Dir: dir}).NewKey(); err != nil {
			return err
		}
		cluster.NewFolder = info.Folder
	}
	if cluster.Epoch == info.Replica.Epoch { // the same random number by chance
		cluster.Epoch += 2 // revisions may be reused, so the epoch must differ; epochs are odd
	}
	return replica.ForceNewCluster(*cluster)
}

// prepareJoin writes to node.json that the node abandons its files to join the cluster of targets.
func (r *Recovery) prepareJoin(targets []string) error {
	set := func(st *datadir.State) { st.SetTargets(targets, r.NonVoter) }
	switch phase := r.node.Phase; {
	case phase == datadir.Member, r.node.Format == 0 && phase != datadir.Removed: // format 0 is replaced in any phase
		return r.commit(set)
	case phase == datadir.Joining: // the node has no data to move aside, so only its targets change
		return r.node.Change(set)
	default:
		return nodeerr.Exitf(nodeerr.ExitFolderRefused,
			"node %s does not belong to a cluster (%s): run 'todod reset --join TOKEN' instead",
			r.node.ID, r.node.Phase)
	}
}

// commit is a recovery's point of no return. Before any file moves, it records in node.json the phase Recovering and
// the folder for the old files. set adds what the node becomes afterwards.
func (r *Recovery) commit(set func(*datadir.State)) error {
	oldFilesDir, err := r.makeOldFilesDir()
	if err != nil {
		return nodeerr.Exitf(nodeerr.StorageCode(err), "the old files cannot be moved, and nothing was changed: %v", nodeerr.Cause(err))
	}
	r.crashPoint("recover: node.json kept")
	err = r.node.Change(func(st *datadir.State) {
		st.Phase = datadir.Recovering
		st.Aside = oldFilesDir
		st.Next = ""
		st.Targets = nil
		set(st)
		if st.Format == 0 { // the oldest layout, which the recovery also migrates
			st.Version = migratedVersion // from now on, programs of format 0 refuse the folder
			st.Former = ""
		}
	})
	r.crashPoint("recover: swap recorded")
	return err
}

// makeOldFilesDir creates a numbered folder for the old files, such as "before-recover-1", and copies node.json and
// node.key into it. Once the other files have moved there, it is a full data folder.
func (r *Recovery) makeOldFilesDir() (name string, err error) {
	f := r.node
	for i := 1; ; i++ {
		name = fmt.Sprintf(asideFormat, i)
		if r.migrating {
			name = fmt.Sprintf(migratedAsideFormat, i)
		}
		if err = os.Mkdir(filepath.Join(f.Dir, name), 0o700); !errors.Is(err, os.ErrExist) {
			break
		}
		if !f.Has(filepath.Join(name, datadir.HardStateFile)) && !f.Has(filepath.Join(name, datadir.ReplicaFile)) {
			err = nil // a crash left this folder before any data moved there, so it is reused
			break
		}
	}
	for _, file := range []string{datadir.StateFile, datadir.KeyFile} {
		if err == nil {
			err = keepFile(filepath.Join(f.Dir, file), filepath.Join(f.Dir, name, file))
		}
	}
	return name, errors.Join(err, datadir.SyncDir(filepath.Join(f.Dir, name)), f.Sync())
}

// exchange moves the old files aside and the new ones, if any, into place. The node then is a member of the new cluster
// State.Next, or joins a cluster if that is "". After a crash, exchange can start again.
func (r *Recovery) exchange() (*Recovered, error) {
	node := r.node
	before := node.State
	if node.Phase == datadir.Joining { // only its targets have changed
		return &Recovered{ID: node.ID}, nil
	}
	if node.Format == 0 && node.Version != migratedVersion { // a program of the oldest format began this recovery
		return nil, errOldRecovery
	}

	for _, name := range []string{datadir.HardStateFile, datadir.LogFolder, datadir.ReplicaFile, datadir.FenceFile} {
		if err := r.exchangeFile(name); err != nil {
			return nil, nodeerr.Exitf(nodeerr.StorageCode(err),
				"the files could not be replaced: run the same 'todod recover' command again (%v)", nodeerr.Cause(err))
		}
	}
	folderID, err := r.exchangeKey()
	if err == nil && node.Format == 0 {
		err = r.moveStagedAside() // the old log may need the backups that were staged for a restore
	}
	if err != nil {
		return nil, nodeerr.StorageExit(err, "the files could not be replaced: run the same command again")
	}

	if err := node.ChownFiles(); err != nil { // root may run the recovery, while the service runs as another user
		return nil, nodeerr.Exitf(nodeerr.StorageCode(err),
			"the owner of the new files could not be set: run the same 'todod recover' command again (%v)",
			nodeerr.Cause(err))
	}
	if node.Next == "" { // a new key, so that no cluster mistakes this folder for its former member
		if folderID, err = node.NewKey(); err != nil {
			return nil, err
		}
		r.crashPoint("recover: new key in place")
	}

	err = node.Change(func(st *datadir.State) {
		st.LeaveCluster()
		st.Phase = datadir.Member
		st.ClusterID = st.Next
		st.Folder = folderID
		if st.Format == 0 && st.Next == "" && len(st.Targets) == 0 { // a migrated node that had no cluster
			st.Phase = datadir.Empty
		} else if st.Next == "" {
			st.Phase = datadir.Joining
		}
		st.Format = max(st.Format, 1)
		st.Aside, st.Next, st.Peers = "", "", nil
	})
	if err != nil {
		return nil, err
	}
	r.crashPoint("recover: swap done")

	_ = os.Remove(filepath.Join(node.Dir, datadir.RecoverDir)) // empty by now
	return &Recovered{ID: before.ID, ClusterID: before.Next, Aside: before.Aside}, nil
}

// exchangeFile moves one old file aside, and its replacement into place. Each move is durable before the next, so that
// a new file never replaces an old one that is not safe elsewhere.
func (r *Recovery) exchangeFile(name string) error {
	f := r.node
	newPath := filepath.Join(datadir.RecoverDir, name)
	// Only a node that founds a cluster (f.Next) has new files. The fence never gets a replacement.
	hasReplacement := f.Next != "" && name != datadir.FenceFile
	if hasReplacement && !exists(filepath.Join(f.Dir, newPath)) {
		return nil // in place already
	}

	if exists(filepath.Join(f.Dir, name)) {
		aside := filepath.Join(f.Dir, f.Aside)
		if err := os.Rename(filepath.Join(f.Dir, name), filepath.Join(aside, name)); err != nil {
			return err
		}
		if err := errors.Join(datadir.SyncDir(aside), f.Sync()); err != nil {
			return err
		}
		r.crashPoint("recover: old " + name + " kept")
	}

	if !hasReplacement {
		return nil
	}
	if err := os.Rename(filepath.Join(f.Dir, newPath), filepath.Join(f.Dir, name)); err != nil {
		return err
	}
	r.crashPoint("recover: new " + name + " in place")
	return errors.Join(f.Sync(), datadir.SyncDir(filepath.Join(f.Dir, datadir.RecoverDir)))
}

// exists reports whether a path exists. Some file systems give a folder the size 0, so Folder.Has would miss the log.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// exchangeKey puts the key of the new cluster's member in place, if it needs a new one, and returns the key's folder ID. It
// returns "" for a node that will join a cluster.
func (r *Recovery) exchangeKey() (folder string, err error) {
	if r.node.Next == "" {
		return "", nil
	}
	if err := r.exchangeFile(datadir.KeyFile); err != nil {
		return "", err
	}
	key, err := os.ReadFile(filepath.Join(r.node.Dir, datadir.KeyFile))
	if err == nil {
		_, folder, err = nodekey.Parse(key)
	}
	return folder, err
}
