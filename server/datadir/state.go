package datadir

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"todod/server/internal/badblock"
	"todod/server/internal/remedy"
	"todod/server/nodeerr"
)

// format is the version of the data folder's layout. Package offline migrates format 0, and later ones are refused.
const format = 1

// The phases of a node's membership.
const (
	Empty      = "empty"      // belongs to no cluster
	Founding   = "founding"   // creates a cluster of one
	Joining    = "joining"    // has asked to join a cluster; the request may have been granted
	Member     = "member"     // belongs to a cluster
	Removed    = "removed"    // was removed from its cluster and may not return
	Recovering = "recovering" // 'todod recover' is exchanging its files
)

// State is the content of node.json.
type State struct {
	Format    int      `json:"format"`            // folders written before there was a format have 0
	Version   int      `json:"version,omitempty"` // programs of format 0 write 1, and refuse a higher one
	ID        string   `json:"id"`
	Folder    string   `json:"folder"` // the hash of the public key in KeyFile
	ClusterID string   `json:"group"`  // "" before the node belongs to one
	Phase     string   `json:"phase"`
	Targets   []string `json:"targets,omitempty"` // HTTP addresses or tokens to join with; cleared once the members are known
	Former    string   `json:"former,omitempty"`  // while joining: the cluster of one that the node leaves
	Next      string   `json:"next,omitempty"`    // while recovering: the new cluster, "" to join an existing one
	Aside     string   `json:"aside,omitempty"`   // while recovering: the folder for the old files
	// NonVoter is set while the node joins without a vote. Afterwards its row has the role.
	NonVoter bool `json:"non_voter,omitempty"`
	// NeedsKey is set from when a cluster of one begins to join until it has a new key. See Folder.RenewKey.
	NeedsKey bool `json:"needs_key,omitempty"`
	// KeepTargets is set from 'todod recover --join' or 'todod reset --join' until the node has joined. The node ignores its
	// --join meanwhile, which may be left from an earlier cluster or an earlier join.
	KeepTargets bool `json:"keep_targets,omitempty"`
	// Refused is set when a cluster has refused Targets. A token in --join then replaces them despite KeepTargets.
	Refused bool `json:"refused,omitempty"`
	// WasNonVoter is the member's last known role. It outlasts a removal and a damaged replica, for 'todod reset --join'.
	WasNonVoter bool `json:"was_non_voter,omitempty"`
	// NoLeaderAlert is set from when the node has alerted admins that there is no leader, until it has reported the end. It is
	// when the problem began, in Unix ms.
	NoLeaderAlert int64 `json:"no_leader_alert,omitempty"`
	// Peers are the last known other members, by node ID.
	Peers map[string]Peer `json:"peers,omitempty"`
	// Predecessors are the clusters from which 'todod recover' made this one, the newest first.
	Predecessors []Predecessor `json:"predecessors,omitempty"`
	// Successors are the members that this node has met as recovered clusters.
	Successors []Successor `json:"successors,omitempty"`
	// OlderThan is set once a sole voter has found that this folder is an old copy. It is the ID of a member with more log entries.
	// The node does not start until a recovery clears it.
	OlderThan string `json:"older_than,omitempty"`
}

// Predecessor is a cluster that this node left by a recovery.
type Predecessor struct {
	ClusterID string          `json:"group"`
	Members   map[string]Peer `json:"members,omitempty"` // the other ones, by node ID
}

// Successor is a member that was recovered as a new cluster.
type Successor struct {
	Node      string `json:"node"`
	Folder    string `json:"folder"` // the hash of its key, which a recovery keeps
	ClusterID string `json:"group"`  // the new cluster
}

// maxPredecessors is how many recoveries in a row a node remembers.
const maxPredecessors = 8

// LeaveCluster records that the node continues as the recovered cluster Next, or as a new node if that is "". Call it before ClusterID
// and Peers change.
func (s *State) LeaveCluster() {
	s.Successors = nil
	s.OlderThan = ""
	s.WasNonVoter = false
	if s.Next == "" {
		s.Predecessors = nil
	} else if s.Next != s.ClusterID && s.ClusterID != "" {
		kept := s.Predecessors[:min(len(s.Predecessors), maxPredecessors-1)]
		s.Predecessors = append([]Predecessor{{s.ClusterID, s.Peers}}, kept...)
	}
}

// SetTargets stores the targets of a repair, with which the node joins at its next start.
func (s *State) SetTargets(targets []string, nonVoter bool) {
	s.Targets = targets
	s.KeepTargets = true
	s.Refused = false
	s.NonVoter = nonVoter
}

// Peer is another member of the cluster.
type Peer struct {
	Raft   string `json:"raft"`   // its advertised address
	Folder string `json:"folder"` // its folder ID, which is the hash of its key
}

// valid reports whether a program could have written this state.
func (s *State) valid() bool {
	switch s.Phase {
	case Founding, Member, Recovering:
		return s.ClusterID != "" || s.Phase == Recovering && s.Format == 0
	case Empty, Joining, Removed:
		return true
	}
	return false
}

var (
	errStateDamaged = nodeerr.Exitf(nodeerr.ExitFolderRefused,
		"the data folder's node.json is damaged: restore it, or reset the node: %s", remedy.ResetAdvice)
	errStateUnreadable = nodeerr.StorageExit(syscall.EIO, "the data folder's node.json cannot be read")
	errStateMissing    = nodeerr.Exitf(nodeerr.ExitFolderRefused,
		"node.json is missing from the data folder: restore it, or reset the node: %s", remedy.ResetAdvice)
)

// readState reads node.json, which must name the node id.
func (f *Folder) readState(id string) error {
	b, err := os.ReadFile(filepath.Join(f.Dir, StateFile))
	switch {
	case errors.Is(err, os.ErrNotExist):
		return errStateMissing
	case badblock.Is(err):
		return errStateUnreadable
	case errors.Is(err, os.ErrPermission):
		return nodeerr.Exitf(nodeerr.ExitFailed, "the data folder cannot be read: %v", nodeerr.Cause(err))
	case err != nil:
		return nodeerr.StorageExit(err, "the data folder cannot be read")
	}

	state := &f.State
	err = json.Unmarshal(b, state)
	// Format 0, the oldest layout, has the field Version in place of Format. A file with neither is damaged.
	isFormat0 := state.Format == 0 && state.Version > 0
	if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && isFormat0 && strings.HasPrefix(typeErr.Field, "peers") {
		state.Peers = nil // format 0 stored plain addresses
		err = nil
	}
	lacksFormat := state.Format == 0 && !isFormat0
	if err != nil || state.Folder == "" || lacksFormat {
		return errStateDamaged
	}

	switch {
	case state.Format != format && !isFormat0:
		return nodeerr.Exitf(nodeerr.ExitFolderRefused,
			"the data folder has format %d, but this todod reads format %d: run the todod that wrote it, or see 'todod reset --help'",
			state.Format, format)
	case !state.valid():
		return errStateDamaged
	case state.ID != id:
		return nodeerr.Exitf(nodeerr.ExitFolderRefused,
			"the data folder belongs to node %s, not to %s: if it was renamed, rename it back and give --id %s; otherwise see 'todod reset --help'",
			state.ID, id, state.ID)
	}
	return nil
}

// Change changes the state. The change survives a crash once this returns.
func (f *Folder) Change(set func(*State)) error {
	f.changing.Lock()
	defer f.changing.Unlock()
	f.mu.Lock()
	set(&f.State)
	f.mu.Unlock()
	return f.save()
}

func (f *Folder) save() error {
	b, err := json.MarshalIndent(f.State, "", "  ")
	if err != nil {
		return err
	}
	return f.WriteFile(StateFile, append(b, '\n'))
}

// CurrentPhase returns the phase. It may be called concurrently with Change.
func (f *Folder) CurrentPhase() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.Phase
}

// JoinTargets returns Targets. It may be called concurrently with Change.
func (f *Folder) JoinTargets() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.Targets
}

// KnownPeers returns Peers, which nobody modifies in place. It may be called concurrently with Change.
func (f *Folder) KnownPeers() map[string]Peer {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.Peers
}

// Current returns a copy of the state. Its slices and maps must not be changed.
func (f *Folder) Current() State {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.State
}
