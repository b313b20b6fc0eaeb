package consensus

import (
	"fmt"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/peer"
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

// AdmitProcess compares a member's process with those seen before. An inbound process may not replace a process that still answers.
func (g *Group) AdmitProcess(p peer.Identity, inbound bool) *peer.Refused {
	h := g.peers
	h.mu.Lock()
	defer h.mu.Unlock()
	if r := h.progress[p.Folder]; p.Last != 0 && r.Exceeds(p) {
		return &peer.Refused{Reason: peer.Older,
			Detail: fmt.Sprintf("node %s had applied log entry %d, but its log ends at %d: its data folder is an old copy", p.Node, r.Applied, p.Last)}
	}
	if w := h.nodes[p.Node]; inbound && w != nil && w.alive() && w.folder == p.Folder && w.boot != p.Boot {
		select { // check that the old process is still alive
		case w.wake <- struct{}{}:
		default:
		}
		return &peer.Refused{Reason: peer.DuplicateFolder, Detail: fmt.Sprintf("node %s is already running in another process", p.Node)}
	}
	return nil
}

// Promoted returns the progress of a member if this node has applied the row with its key and the promotion after it, and else nil.
// A row gets another key only after its ID has left the configuration. So a vote in the same view belongs to the row's key.
func (g *Group) Promoted(m fsm.Member) *Progress {
	votes := false
	_ = g.replica.Read(func(v *fsm.View) { // an error has already stopped the node
		row, _ := v.Member(m.ID)
		s, in := find(v.Configuration(), m.ID)
		votes = row.Folder == m.Folder && row.Status == fsm.Known && in && s.Suffrage == raft.Voter
	})
	if !votes {
		return nil
	}
	g.peers.mu.Lock()
	defer g.peers.mu.Unlock()
	return new(g.peers.progress[m.Folder])
}

// disconnectRemoved closes the connections with removed keys. It keeps those of a replacement, which may be the leader from which
// this node is catching up. members has the IDs in the configuration.
func (g *Group) disconnectRemoved(members map[string]bool) {
	kept := g.port.Disconnect(func(folder string) bool {
		id, removed := "", false
		_ = g.replica.Read(func(v *fsm.View) { id, removed = v.Removed(folder) }) // an error has already stopped the node
		return removed && !members[id]
	})
	for _, id := range g.port.Connected() { // a node may have joined and left since the last update
		if members[id] || kept[id] {
			continue
		}
		if m, _, _ := g.replica.Member(id); m.Status == fsm.Removed {
			g.port.Forget(id)
		}
	}
}
