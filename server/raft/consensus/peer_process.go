package consensus

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/nodeerr"
	"todod/server/raft/joining"
	"todod/server/raft/peer"
	"todod/server/raft/peer/calls"
)

// A copied data folder duplicates a voter. A folder restored from a copy has lost votes and acknowledged entries. Only peers can
// detect this. They see two processes of one folder, or a log that ends below the folder's earlier applied index. Applied entries are
// committed, so an intact log never ends there. A replacement has another folder, so it is never a copy of the old member.

// Progress is the highest index that a data folder reported as applied, with the boot ID of that report.
type Progress struct {
	Boot    string
	Applied uint64
}

// Exceeds reports whether p is another process, which began with less of the log than the folder had applied.
func (r Progress) Exceeds(p peer.Identity) bool { return r.Boot != p.Boot && p.Last < r.Applied }

// recordProgress records what a process has applied, unless an earlier one got further. A process that is admitted before its log
// is open is thus still checked at its next connection. The caller holds mu.
func (h *peerHealth) recordProgress(folder, boot string, applied uint64) {
	if applied >= h.progress[folder].Applied {
		h.progress[folder] = Progress{boot, applied}
	}
}

// AdmitProcess refuses a member's process that runs on a copy of the data folder, and returns nil for any other.
// A copy shows in two ways: its log ends before an entry that the member had applied, or it connects to this node
// while another process with the same folder ID still answers.
func (g *Group) AdmitProcess(process peer.Identity, inbound bool) *peer.Refused {
	h := g.peers
	h.mu.Lock()
	defer h.mu.Unlock()
	// process.Last is 0 until the process has opened its log.
	if progress := h.progress[process.Folder]; process.Last != 0 && progress.Exceeds(process) {
		return &peer.Refused{Reason: peer.Older,
			Detail: fmt.Sprintf("node %s had applied log entry %d, but its log ends at %d: its data folder is an old copy",
				process.Node, progress.Applied, process.Last)}
	}

	running := h.nodes[process.Node]
	folderInUse := running != nil && running.alive() && running.folder == process.Folder
	if inbound && folderInUse && running.bootID != process.Boot {
		select { // check that the old process is still alive
		case running.wake <- struct{}{}:
		default:
		}
		return &peer.Refused{Reason: peer.DuplicateFolder,
			Detail: fmt.Sprintf("node %s is already running in another process", process.Node)}
	}
	return nil
}

// checkRetry refuses a request to join that comes from a copy of a member's data folder. It accepts a true retry by
// that member, whose first answer was lost.
func (l *Leadership) checkRetry(ctx context.Context, req joining.Request) error {
	recorded, _, err := l.knownMember(req.ID)
	if err != nil {
		return err
	}
	hasMembersFolder := recorded.Folder == req.Folder && recorded.Status != fsm.Removed
	if !hasMembersFolder || req.Boot != "" { // a request with a boot ID announces addresses, and is no join
		return nil
	}

	if addr := l.otherProcess(ctx, recorded, req); addr != "" {
		return nodeerr.Refuse(nodeerr.Conflict, "node %s is already running at %s with a copy of this data folder: "+
			"run 'todod reset --empty' on this machine, give its node another --id (TODOD_ID), and join again", req.ID, addr)
	}

	// A node names no cluster until it has the answer, and runs Raft only afterwards.
	if req.ClusterID == "" && l.hasRunRaft(recorded) {
		return nodeerr.Refuse(nodeerr.Conflict, "node %s has joined already, and this data folder is a copy from before that: "+
			"if 'todod status' on a member shows %[1]s as down, run 'todod token --replace %[1]s' there, "+
			"then 'todod reset --join TOKEN' on this machine. "+
			"Otherwise run 'todod reset --empty' here, and give the node another --id (TODOD_ID)", req.ID)
	}
	return nil
}

// otherProcess returns the address of a process that has a member's key and did not send req, or "". The process answers even
// while it joins.
func (l *Leadership) otherProcess(ctx context.Context, m fsm.Member, req joining.Request) string {
	if m.Raft == req.Raft {
		return ""
	}

	ctx, cancel := context.WithTimeout(ctx, calls.Timeout)
	defer cancel()
	remote, _, _, err := l.g.port.Ask(ctx, m.Raft, func([]byte) string { return "" })
	if err != nil || remote.Folder != m.Folder || remote.Addr == req.Raft {
		return ""
	}
	return remote.Addr
}

// hasRunRaft reports whether a member votes, or has reported an applied entry to this node.
func (l *Leadership) hasRunRaft(m fsm.Member) bool {
	if slices.Contains(l.g.VoterIDs(), m.ID) {
		return true
	}

	h := l.g.peers
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.progress[m.Folder].Applied > 0
}

// Promoted returns the progress of a member if this node has applied the row with its key and the promotion after it, and else nil.
// A row gets another key only after its ID has left the configuration. So a vote in the same view belongs to the row's key.
func (g *Group) Promoted(m fsm.Member) *Progress {
	votes := false
	_ = g.replica.Read(func(v *fsm.View) { // an error has already stopped the node
		row, _ := v.Member(m.ID)
		s, in := findServer(v.Configuration(), m.ID)
		votes = row.Folder == m.Folder && row.Status == fsm.Known && in && s.Suffrage == raft.Voter
	})
	if !votes {
		return nil
	}
	g.peers.mu.Lock()
	defer g.peers.mu.Unlock()
	return new(g.peers.progress[m.Folder])
}

// disconnectRemoved closes the connections of removed nodes, and forgets those nodes. It goes by the data folder, since
// a replacement has the same node ID and may be the leader from which this node is catching up. members has the IDs in
// Raft's configuration.
func (g *Group) disconnectRemoved(members map[string]bool) {
	stillConnected := g.port.Disconnect(func(folder string) bool {
		id, removed := "", false
		_ = g.replica.Read(func(v *fsm.View) { id, removed = v.Removed(folder) }) // an error has already stopped the node
		return removed && !members[id]
	})
	for _, id := range g.port.Connected() { // a node may have joined and left since the last update
		if members[id] || stillConnected[id] {
			continue
		}
		if m, _, _ := g.replica.Member(id); m.Status == fsm.Removed {
			g.port.Forget(id)
		}
	}
}
