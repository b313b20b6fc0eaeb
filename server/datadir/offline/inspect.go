// Package offline inspects, verifies and recovers the data folder of a stopped node.
package offline

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/datadir"
	"todod/server/internal/badblock"
	"todod/server/nodeerr"
	"todod/server/raft/raftlog"
)

// Info describes the data folder of a stopped node.
type Info struct {
	ID, ClusterID, Folder string
	Phase                 string
	NonVoter              bool   // the node is about to join without a vote
	Term                  uint64 // the newest that the node knew
	LastTerm              uint64 // term and index of the last entry,
	LastIndex             uint64 // in the log or, if that was truncated, in the replica
	Replica               fsm.State
	Servers               []raft.Server         // the members in the newest configuration, committed or not
	Members               map[string]fsm.Member // with their addresses, by node ID
	Lost                  Loss
	LostFiles             []string // describes each attached file that a recovery gives up
	HoldsLostWrites       bool     // the folder is fenced, because it has writes that its cluster has lost
	OlderThan             string   // see datadir.State

	format0         *fsm.Format0 // nil for later formats
	entries         []*raft.Log  // those after the replica's last one
	damage          error        // an *nodeerr.Exit without advice, or nil
	logError        error        // why the log does not allow a start, as package raftlog says it
	unreadable      error        // the damage of a file with a bad block, or nil
	replicaLost     bool         // Replica is empty because the file is damaged or foreign
	replicaSalvaged bool         // the file is damaged, and Replica has all of it except LostFiles
	knowsPeers      bool         // node.json names other nodes
}

// server returns a member of the newest configuration.
func (s *Info) server(id string) (server raft.Server, ok bool) {
	i := slices.IndexFunc(s.Servers, func(s raft.Server) bool { return string(s.ID) == id })
	if i < 0 {
		return raft.Server{}, false
	}
	return s.Servers[i], true
}

// Voter reports whether a node has a vote in the newest configuration.
func (s *Info) Voter(id string) bool {
	server, ok := s.server(id)
	return ok && server.Suffrage == raft.Voter
}

// LastWrite returns when a list was last written to, in UTC, or the zero time if that is unknown.
// unapplied counts the writes that are only in the log, as after a crash.
func (s *Info) LastWrite() (at time.Time, unapplied int) {
	millis := s.Replica.RevTime
	for _, entry := range s.entries {
		header, commands, _ := machine.DecodeLogEntry(entry.Data) // Raft's own entries have no commands
		for _, command := range commands {
			if command.Type == fsm.TypeTodo || command.Type == fsm.TypeRestore {
				millis = max(millis, header.Time)
				unapplied++
			}
		}
	}

	if millis == 0 {
		return time.Time{}, unapplied
	}
	return time.UnixMilli(millis).UTC(), unapplied
}

// Damage says which file keeps the node from starting, or is "".
func (s *Info) Damage() string {
	if s.damage == nil {
		return ""
	}
	return s.damage.Error()
}

// Interrupted reports whether a recovery began and did not finish. The folder is then unusable until Recover or RecoverJoin is
// called again.
func (s *Info) Interrupted() bool { return s.Phase == datadir.Recovering }

// Inspect reads the folder of node id in data, or of the only node there if id is empty. It changes nothing. The error
// is an *nodeerr.Exit: there is no such folder, the node runs, or its files cannot be read. Damaged files are no error:
// the result describes what a recovery can use.
func Inspect(data, id string) (*Info, error) {
	f, err := openStopped(data, id, true)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return inspect(f)
}

// inspect describes what a recovery can use of a stopped node: the replica, and the log entries that follow it. Damaged
// files are recorded in the result, and are no error.
func inspect(node stoppedNode) (info *Info, err error) {
	info = &Info{ID: node.ID, ClusterID: node.ClusterID, Folder: node.State.Folder, Phase: node.Phase, NonVoter: node.NonVoter,
		damage: node.identityDamage(), unreadable: node.unreadable, knowsPeers: len(node.Peers)+len(node.Targets) > 0}
	info.HoldsLostWrites = node.HoldsLostWrites()
	info.OlderThan = node.OlderThan
	if info.Interrupted() { // a recovery has left a mix of old and new files
		return info, nil
	}
	if node.Format == 0 { // the oldest layout has other files
		return inspectFormat0(node.Folder, info)
	}

	if err := info.readReplica(node); err != nil {
		return nil, datadir.ReplicaExit(err)
	}
	info.LastIndex, info.LastTerm = info.Replica.Index, info.Replica.Term
	info.Servers = info.Replica.Servers
	info.addMembers(info.Replica.Members)

	if node.Phase != datadir.Member && !node.Has(datadir.HardStateFile) { // the node has no log
		return info, nil
	}
	log, err := raftlog.Salvage(node.Dir, info.Folder, info.ClusterID, info.Replica.Index, info.Replica.Term)
	if err != nil {
		return nil, logExit(err)
	}

	info.Term = log.Term
	info.entries = log.Entries
	info.Lost = Loss{log.Lost, log.LostTo}
	info.logError = log.Damage
	// Only one damage is reported. The log's comes first if entries are lost, unless a foreign replica explains the
	// gap.
	if info.Lost.From != 0 && info.damage != errForeignReplica {
		info.damage = cmp.Or(logDamage(log.Damage), info.damage)
	}
	info.damage = cmp.Or(info.damage, logDamage(log.Damage))
	if badblock.Is(log.Damage) {
		info.unreadable = errUnreadableLog
	}

	// The entries after the replica may change the members.
	for _, entry := range info.entries {
		info.LastIndex, info.LastTerm = entry.Index, entry.Term
		switch entry.Type {
		case raft.LogConfiguration:
			info.Servers = raft.DecodeConfiguration(entry.Data).Servers
		case raft.LogCommand:
			members, err := fsm.LoggedMembers(entry.Data)
			if err != nil {
				return nil, logExit(err)
			}
			info.addMembers(members)
		}
	}

	// Without node.json, the ID is only the folder's name, which may be wrong.
	if _, isMember := info.server(info.ID); node.stateLost && !isMember && len(info.Servers) > 0 {
		return nil, nodeerr.Exitf(nodeerr.ExitFolderRefused,
			"the folder %s holds the files of another node: give it the name of that node", info.ID)
	}
	return info, nil
}

// readReplica reads what a recovery can use of the replica, and notes any damage.
func (s *Info) readReplica(f stoppedNode) (err error) {
	var damage error
	s.Replica, err = fsm.Inspect(f.Dir)
	switch {
	case err != nil && !f.Has(datadir.ReplicaFile):
		damage = errDamagedReplica
		err = nil       // a missing replica counts as damage
		s.loseReplica() // the recovery begins with an empty one
	case errors.Is(err, fsm.ErrCorrupt) && badblock.Is(err):
		s.unreadable = cmp.Or(s.unreadable, errUnreadableReplica)
		damage = errUnreadableReplica
		err = s.readDamagedReplica(f.Dir)
	case errors.Is(err, fsm.ErrCorrupt):
		damage = errDamagedReplica
		err = s.readDamagedReplica(f.Dir)
	}
	if cluster := s.Replica.ClusterID; cluster != "" && cluster != s.ClusterID && f.Phase == datadir.Member {
		damage = errForeignReplica
		s.loseReplica()
	}
	s.damage = cmp.Or(s.damage, damage) // damage that was found earlier stays the one to report
	return err
}

func (s *Info) addMembers(members []fsm.Member) {
	if s.Members == nil {
		s.Members = map[string]fsm.Member{}
	}
	for _, m := range members {
		s.Members[m.ID] = m
	}
}

// logExit returns why a survivor's log cannot be used, and what to use instead.
func logExit(err error) error {
	_, isExit := errors.AsType[*nodeerr.Exit](err)
	switch {
	case isExit:
		return err
	case errors.Is(err, machine.ErrUnknown):
		return nodeerr.Exitf(nodeerr.ExitUnknownEntry, "the log has an entry of a newer todod: use that version (%v)", nodeerr.Cause(err))
	case errors.Is(err, machine.ErrDamaged):
		return nodeerr.Exitf(nodeerr.ExitUnknownEntry, "the log is damaged: use another node, or restore a backup (%v)", nodeerr.Cause(err))
	}
	return nodeerr.Exitf(nodeerr.StorageCode(err), "the log cannot be read: use another node, or restore a backup (%v)", nodeerr.Cause(err))
}
