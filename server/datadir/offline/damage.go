package offline

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/advice"
	"todod/server/datadir"
	"todod/server/datadir/nodekey"
	"todod/server/internal/badblock"
	"todod/server/internal/remedy"
	"todod/server/nodeerr"
	"todod/server/raft/raftlog"
)

// A member with a damaged folder starts over, since the others have its data. A sole node has nobody to join. Its data is in the
// replica and the log, and a recovery writes all other files anew.

// Loss names the log entries that a recovery cannot apply. They may hold acknowledged writes.
type Loss struct {
	From uint64 // 0 if nothing is lost
	To   uint64 // 0 if the end of the log is unknown
}

func (l Loss) String() string {
	switch l.To {
	case 0:
		return fmt.Sprintf("any log entries from %d on", l.From)
	case l.From:
		return fmt.Sprintf("log entry %d", l.From)
	}
	return fmt.Sprintf("log entries %d to %d", l.From, l.To)
}

// Sole reports whether no file in the folder knows another member.
func (s *Info) Sole() bool {
	return !s.knowsPeers && !slices.ContainsFunc(s.Servers, func(m raft.Server) bool { return string(m.ID) != s.ID })
}

// othersHaveMajority reports whether the cluster can work without this node.
func (s *Info) othersHaveMajority() bool {
	voters := 0
	for _, m := range s.Servers {
		if m.Suffrage == raft.Voter {
			voters++
		}
	}
	return !s.Voter(s.ID) || voters > 2
}

// lossExit returns why a recovery with a loss is refused.
func (s *Info) lossExit() *nodeerr.Exit {
	exit := nodeerr.AsExit(s.damage)
	wayOn := "recover another node if it has them, or add --accept-loss"
	if s.Sole() {
		wayOn = "add --accept-loss to continue with what is left"
	}
	return nodeerr.Exitf(exit.Code, "%s. A recovery loses %s: %s", exit.Reason, s.Loses(), wayOn)
}

// stoppedNode is the locked folder of a stopped node.
type stoppedNode struct {
	*datadir.Folder
	stateLost  bool // node.json is unusable, and State comes from the log
	keyLost    bool
	unreadable error // the damage, if one of the two has a bad block
}

// openStopped locks the folder of a stopped node. If node.json is lost or contradicts both the key and the log, the log says
// which member the folder belongs to. Without a log, the key and the replica do. That changes no file.
func openStopped(data, id string, readOnly bool) (node stoppedNode, err error) {
	f, stateErr, err := datadir.OpenToRecover(data, id, readOnly)
	if err != nil {
		return node, err
	}
	node.Folder = f
	checkIdentity := f.Format != 0 && (f.Phase == datadir.Member || f.Phase == datadir.Empty) // format 0 has no key to compare
	if stateErr == nil && !checkIdentity {
		return node, nil
	}

	if stateErr != nil && nodeerr.AsExit(stateErr).Code == nodeerr.ExitStorage { // a bad block on the disk
		node.unreadable = unreadable("the data folder's node.json")
	}

	keyPEM, err := os.ReadFile(filepath.Join(f.Dir, datadir.KeyFile))
	if badblock.Is(err) {
		node.unreadable = unreadable("the data folder's node.key")
	} else if err != nil && !errors.Is(err, os.ErrNotExist) {
		return node, errors.Join(nodeerr.StorageExit(err, "the node's key cannot be read"), f.Close())
	}
	_, keyID, _ := nodekey.Parse(keyPEM) // "" if it is damaged

	folderID, clusterID := raftlog.Owner(f.Dir)
	if clusterID == "" && stateErr != nil && keyID != "" {
		replica, _ := fsm.Inspect(f.Dir) // a damaged one names no cluster
		folderID, clusterID = keyID, replica.ClusterID
	}
	keyAgreesWithLog := clusterID != "" && keyID == folderID
	stateDiffers := f.Folder != folderID || f.ClusterID != clusterID
	switch {
	case clusterID == "" && stateErr != nil: // no file names the cluster
		return node, errors.Join(stateErr, f.Close())
	case stateErr != nil, keyAgreesWithLog && stateDiffers: // rebuild the state in memory from the other files
		node.stateLost = true
		f.Format = 1
		f.Version = 0
		f.Phase = datadir.Member
		f.Folder = folderID
		f.ClusterID = clusterID
	}

	node.keyLost = f.Phase == datadir.Member && keyID != f.Folder
	return node, nil
}

// identityDamage describes a lost node.json or node.key, or returns nil.
func (n stoppedNode) identityDamage() error {
	switch {
	case n.unreadable != nil:
		return n.unreadable
	case n.stateLost:
		return nodeerr.Exitf(nodeerr.ExitFolderRefused, "the data folder's node.json is missing or damaged")
	case n.keyLost:
		return nodeerr.Exitf(nodeerr.ExitFolderRefused, "the data folder's node.key is missing or damaged")
	}
	return nil
}

// logDamage describes why a log does not allow a start, or returns nil.
func logDamage(err error) error {
	switch {
	case err == nil:
		return nil
	case badblock.Is(err):
		return errUnreadableLog
	case raftlog.Exit(err).Code == nodeerr.ExitFolderRefused:
		return errForeignLog
	case errors.Is(err, machine.ErrDamaged):
		return nodeerr.Exitf(nodeerr.ExitUnknownEntry, "the log is damaged (%s)",
			strings.TrimSuffix(err.Error(), ": "+machine.ErrDamaged.Error()))
	}
	return nodeerr.Exitf(nodeerr.ExitStorage, "%v", err)
}

// A foreign file counts as lost. Unlike a damaged one, it may have replaced a file that still exists elsewhere.
var (
	errForeignReplica = nodeerr.Exitf(nodeerr.ExitFolderRefused, "the replica (replica.db) belongs to another cluster")
	errForeignLog     = nodeerr.Exitf(nodeerr.ExitFolderRefused, "a file of the log belongs to another data folder")
)

var errDamagedReplica = nodeerr.Exitf(nodeerr.ExitStorage, "the replica is damaged")

var (
	errUnreadableLog     = unreadable("the log")
	errUnreadableReplica = unreadable("the replica")
)

// unreadable describes a file with a bad block.
func unreadable(what string) error {
	return nodeerr.Exitf(nodeerr.ExitStorage, "%s cannot be read (%v)", what, syscall.EIO)
}

// errNoReplica is the refusal to recover a sole node whose replica is lost.
var errNoReplica = nodeerr.Exitf(nodeerr.ExitStorage, "the replica is damaged, missing or foreign, and entries are missing from the log to rebuild it. "+
	"Without the right files, all changes since the last backup are lost: %s", advice.Steps{
	"Run 'todod reset' here",
	"Start the node here",
	"Run 'todod restore FILE' here",
})

// Advise improves startErr, the error with which a node refused to start. If a file is damaged and no other node can
// replace this one, the result says how to recover. After a bad block it advises another start first. The exit code
// stays.
func Advise(data, id string, startErr error) error {
	err := adviseOnDamage(data, id, startErr)
	tokenStep := remedy.TokenStep(remedy.AnyID)
	exit, ok := errors.AsType[*nodeerr.Exit](err)
	if !ok || !strings.Contains(exit.Reason, tokenStep) {
		return err
	}

	dir := datadir.Find(data, id) // its name is the node's ID
	if dir == "" {
		return err
	}
	return nodeerr.Exitf(exit.Code, "%s", strings.Replace(exit.Reason, tokenStep, remedy.TokenStep(filepath.Base(dir)), 1))
}

// adviseOnDamage returns startErr with the advice that fits the folder's damage and the size of its cluster.
func adviseOnDamage(data, id string, startErr error) error {
	exit, ok := errors.AsType[*nodeerr.Exit](startErr)
	if !ok || !slices.Contains([]int{nodeerr.ExitFolderRefused, nodeerr.ExitStorage, nodeerr.ExitUnknownEntry}, exit.Code) {
		return startErr
	}
	info, err := Inspect(data, id)
	switch {
	case err != nil || info.damage == nil || info.Phase != datadir.Member:
		return startErr
	case exit.Code == nodeerr.ExitStorage && info.blockedByBadBlock(): // the cause may be a loose cable
		return nodeerr.Exitf(exit.Code, "%v: check the disk, then start the node again. If the error stays, %s",
			info.unreadable, info.remedy())
	case info.Sole() && (info.damage == errForeignReplica || info.damage == errForeignLog):
		return nodeerr.Exitf(exit.Code, "%v, and this is the only node: put the right file back, or run 'todod recover' here", info.damage)
	case info.Sole() && info.LastIndex == 0: // neither the replica nor the log has usable data
		return nodeerr.Exitf(exit.Code, "%s", datadir.OnlyReplicaLost)
	case info.Sole():
		return nodeerr.Exitf(exit.Code, "%v, and this is the only node: %s", info.damage, info.remedy())
	// ExitStorage stands for a damaged replica here. That needs no recovery, because the node downloads another.
	case !info.othersHaveMajority() && exit.Code != nodeerr.ExitStorage:
		return nodeerr.Exitf(exit.Code, "%v, and the other nodes have no majority without this one: %s", info.damage, info.remedy())
	case strings.Contains(exit.Reason, remedy.ResetAdvice.String()): // a reset is unsafe if the other nodes are damaged too
		steps := remedy.ResetStepsAfterDamage(remedy.AnyID).String()
		return nodeerr.Exitf(exit.Code, "%s", strings.Replace(exit.Reason, remedy.ResetAdvice.String(), steps, 1))
	}
	return startErr
}

// blockedByBadBlock reports whether an unreadable file keeps the node from starting. A member downloads another replica.
func (s *Info) blockedByBadBlock() bool {
	if s.unreadable == errUnreadableReplica {
		return s.Sole()
	}
	return s.unreadable != nil
}

// remedy says what to do about a damaged file that no start replaces.
func (s *Info) remedy() string {
	switch {
	case s.Sole():
		return "run 'todod recover' here, which names any loss before it changes anything"
	case !s.othersHaveMajority():
		return "follow the steps of 'todod recover --help'"
	}
	return "reset the node: " + remedy.ResetStepsAfterDamage(remedy.AnyID).String()
}
