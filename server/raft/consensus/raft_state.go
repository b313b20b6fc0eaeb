package consensus

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/datadir"
	"todod/server/datadir/diskmeter"
	"todod/server/internal/report"
	"todod/server/raft/peer"
)

// configuration returns the newest configuration in the log, committed or not. Raft does not return its index, so a change cannot
// name the configuration it is based on. Leadership.changing serializes changes instead.
func (g *Group) configuration() raft.Configuration {
	return g.raft.GetConfiguration().Configuration()
}

// settledConfiguration returns the newest Raft configuration, minus the changes that the loss of the leader could undo.
// A new voter counts as a non-voter until this node has applied the promotion, and a leader keeps a removed member
// until the removal is committed. A node without a leader returns the newest configuration unchanged, because its
// replica may be behind after a restart.
func (g *Group) settledConfiguration() raft.Configuration {
	conf := g.configuration()
	var applied raft.Configuration
	if g.LeaderID() == "" || g.replica.Read(func(v *fsm.View) { applied = v.Configuration() }) != nil {
		return conf
	}

	conf = conf.Clone()
	for i, s := range conf.Servers {
		if old, in := findServer(applied, string(s.ID)); !in || old.Suffrage != raft.Voter {
			conf.Servers[i].Suffrage = raft.Nonvoter
		}
	}
	if g.leadership.Load() == nil { // a removal that a follower has stored survives the leader
		return conf
	}
	for _, old := range applied.Servers {
		if _, in := findServer(conf, string(old.ID)); !in {
			conf.Servers = append(conf.Servers, old)
		}
	}
	return conf
}

// IsMember reports whether a node is in the newest configuration, or if this node leads, whether its removal is not committed yet.
func (g *Group) IsMember(id string) bool {
	_, in := findServer(g.settledConfiguration(), id)
	return in
}

func voters(c raft.Configuration) (v []raft.Server) {
	for _, s := range c.Servers {
		if s.Suffrage == raft.Voter {
			v = append(v, s)
		}
	}
	return v
}

func findServer(c raft.Configuration, id string) (raft.Server, bool) {
	for _, s := range c.Servers {
		if string(s.ID) == id {
			return s, true
		}
	}
	return raft.Server{}, false
}

// lastLog returns the index and term of the last log entry. Right after a snapshot install they come from the replica.
func (g *Group) lastLog() (index, term uint64) {
	index = g.raft.LastIndex()
	if term, err := g.termOf(index); err == nil {
		return index, term
	}
	if at, term, err := g.replica.Durable(); err == nil && at == index {
		return index, term
	}
	return 0, 0
}

// lastSnapshot returns the index of the last snapshot. Raft only has it in its statistics.
func (g *Group) lastSnapshot() uint64 {
	index, err := strconv.ParseUint(g.raft.Stats()["last_snapshot_index"], 10, 64)
	if err != nil {
		return 0
	}
	return index
}

// termOf returns the term of an entry of this node's log.
func (g *Group) termOf(index uint64) (uint64, error) {
	var l raft.Log
	if err := g.cache.GetLog(index, &l); err != nil {
		return 0, fmt.Errorf("term of log entry %d: %w", index, err)
	}
	return l.Term, nil
}

// isSoleVoter reports whether this node is the only voter of its cluster.
func (g *Group) isSoleVoter() bool {
	conf := g.configuration()
	v := voters(conf)
	return len(v) == 1 && string(v[0].ID) == g.id
}

// Status is the state of this node's Raft.
type Status struct {
	Term     uint64
	Commit   uint64      // the commit index
	Last     uint64      // the index of the last log entry
	Snapshot uint64      // the index of the last snapshot
	Diverged *Divergence // nil unless the nodes' data differ and no majority decides
}

// Status returns the state of this node's Raft.
func (g *Group) Status() Status {
	return Status{g.raft.CurrentTerm(), g.raft.CommitIndex(), g.raft.LastIndex(), g.lastSnapshot(), g.divergence.undecided.Load()}
}

// MemberIDs returns the members in the newest configuration, committed or not. A node that has just joined may know none.
func (g *Group) MemberIDs() []string { return idsOf(g.configuration().Servers) }

// VoterIDs is MemberIDs without the non-voters.
func (g *Group) VoterIDs() []string { return idsOf(voters(g.configuration())) }

func idsOf(servers []raft.Server) (ids []string) {
	for _, s := range servers {
		ids = append(ids, string(s.ID))
	}
	return ids
}

// Member is a member of the cluster as a node sees it.
type Member struct {
	ID         string
	HTTP       string // advertised address
	Raft       string // advertised address
	Voter      bool
	NonVoter   bool            // it joined to stay without a vote
	Alive      *bool           // nil if unknown
	Contact    time.Duration   // time since it last answered, -1 if never
	RoundTrip  time.Duration   // of its last answer to a ping
	Applied    uint64          // the log index that it last reported as applied
	Version    string          // of its todod
	MaxVersion uint64          // the highest cluster version that it supports, 0 if unknown
	Disk       diskmeter.State // "" if unknown, as for a member that is down
	Upkeep     report.Upkeep   // as last reported
	Report     report.Report   // as last reported; empty for a member that is down or older
	Free       int64           // free bytes on its disk, 0 if unknown

	Holds bool          // it runs with Config.HoldVersion
	Stuck time.Duration // how long its state machine has made no progress; 0 unless that is too long
}

// Members returns the members of settledConfiguration, with what this node knows about them, sorted by ID.
func (g *Group) Members() (members []Member) {
	conf := g.settledConfiguration()
	if err := g.replica.Read(func(view *fsm.View) {
		for _, s := range conf.Servers {
			m := Member{ID: string(s.ID), Voter: s.Suffrage == raft.Voter}
			if row, ok := view.Member(m.ID); ok {
				m.HTTP, m.Raft = row.HTTP, row.Raft
				m.NonVoter = row.Status == fsm.NonVoter
			}
			if m.ID == g.id { // the configured addresses may be newer than the log
				m.HTTP, m.Raft = g.cfg.AdvertiseHTTP, g.cfg.AdvertiseRaft
			}
			members = append(members, m)
		}
	}); err != nil {
		return nil
	}
	for i := range members {
		g.peers.describe(&members[i])
	}
	slices.SortFunc(members, func(a, b Member) int { return strings.Compare(a.ID, b.ID) })
	return members
}

// Self returns this node's health, also before it knows the members.
func (g *Group) Self() Member {
	m := Member{ID: g.id}
	g.peers.describe(&m)
	return m
}

// describe fills in a member's health: from local state for this node, and from the last answer to a ping for a peer.
func (h *peerHealth) describe(member *Member) {
	alive := true
	member.Alive = &alive
	if member.ID == h.g.id {
		notes := h.g.notes()
		member.Applied, _ = h.g.replica.Applied()
		member.Version = h.g.cfg.Version
		member.MaxVersion = h.g.cfg.MaxVersion
		member.Holds = h.g.cfg.HoldVersion
		member.Stuck = h.g.stuck(&notes)
		member.Report = notes.Report
		member.Upkeep = notes.Upkeep
		disk := h.g.disk.Health()
		member.Disk, member.Free = disk.Shown(), disk.Free
		return
	}

	p, _ := h.state(member.ID)
	if p.bootID == "" { // it has never answered
		alive = false
		member.Contact = -1
		return
	}

	alive = !p.down
	member.Contact = time.Since(p.lastHeard)
	member.Applied = p.lastPong.Applied
	member.Version = p.lastPong.Version
	member.MaxVersion = p.lastPong.MaxVersion
	member.RoundTrip = p.roundTrip
	member.Upkeep = p.lastPong.Upkeep
	if alive { // these would be out of date for a member that is down
		member.Disk, member.Free = p.lastPong.Disk.Shown(), p.lastPong.Disk.Free
		member.Holds = p.lastPong.Holds
		member.Stuck = p.lastPong.Stuck
		member.Report = p.lastPong.Report
	}
}

// Alive reports whether another member has answered within DownAfter. It is false for this node.
func (g *Group) Alive(id string) bool {
	_, alive := g.peers.state(id)
	return alive
}

// LiveNotes returns the last notes of each other member that is alive, by ID.
func (g *Group) LiveNotes() map[string]report.Notes {
	notes := map[string]report.Notes{}
	g.peers.anyAlive(func(p *peerState) bool {
		notes[p.id] = p.lastPong.Notes
		return false
	})
	return notes
}

// AnyKnowsLeader reports whether this node or another live member knows a leader.
func (g *Group) AnyKnowsLeader() bool {
	return g.LeaderID() != "" || g.peers.anyAlive(func(p *peerState) bool { return p.lastPong.Leader != "" })
}

// reloadRaftConfig changes settings of the running Raft.
func (g *Group) reloadRaftConfig(change func(*raft.ReloadableConfig)) {
	g.reloading.Lock()
	defer g.reloading.Unlock()
	conf := g.raft.ReloadableConfig()
	change(&conf)
	if err := g.raft.ReloadConfig(conf); err != nil {
		g.log.Error("could not change the settings of Raft", "err", err)
	}
}

// learnAddresses passes the members' logged addresses to the port, and stores the members in the data folder. It returns false if
// this node has not applied the rows of all members yet.
func (g *Group) learnAddresses(conf raft.Configuration) (complete bool) {
	if g.Replaying() { // a new node's log is still from before its join, so node.json has newer members
		return false
	}

	peers := map[string]datadir.Peer{}
	complete = len(conf.Servers) > 0
	err := g.replica.Read(func(v *fsm.View) {
		for _, s := range conf.Servers {
			if m, ok := v.Member(string(s.ID)); ok {
				peers[m.ID] = datadir.Peer{Raft: m.Raft, Folder: m.Folder}
			} else {
				complete = false
			}
		}
	})

	for id, m := range peers {
		if g.port.Learn(id, peer.Logged, m.Raft) { // the address is new
			g.peers.pingNow(id)
		}
	}

	delete(peers, g.id)
	if complete && err == nil { // a partial list must not replace the stored one
		g.cfg.SavePeers(peers)
	}
	return complete
}

// LastContact returns the time since this node heard from a leader: 0 on the leader, -1 for never.
func (g *Group) LastContact() time.Duration {
	if g.raft.State() == raft.Leader {
		return 0
	}
	return g.transport.LastContact()
}
