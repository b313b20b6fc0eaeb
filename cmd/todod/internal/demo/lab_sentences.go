package demo

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/logtable"
	"todod/server/events"
)

// This file writes the lab's answers. It compares the nodes' logs and roles before and after a command, and asks the nodes
// for what their logs do not show: dropped entries, snapshots, and the cause of an election.

// tellPut explains the outcome of a put that was sent to a node, from the HTTP response and the new entry in the logs.
func (s *step) tellPut(nodeID, key string, res response) {
	id, entryFound := s.labelNewEntry(s.before, s.after, "put", "put "+key)
	holders := s.after.holders(id)
	switch {
	case res.status == http.StatusGatewayTimeout && entryFound:
		s.say("%s stored %s as entry %d of term %d, and could not commit it in time.", joinAnd(holders), key, id.index, id.term)
		s.say("%s answered 504: the client cannot know whether the write will happen.", nodeID)
		s.undecided = append(s.undecided, id) // a later command reports if it gets committed
	case res.status >= http.StatusMultipleChoices: // any other failure
		s.tellRefusal(nodeID, res)
		if !entryFound {
			s.say("No log has the put.")
		}
	case !entryFound:
		s.say("%s answered %d, so the put is committed. Other writes came with it, and the lab cannot tell its entry.", nodeID, res.status)
	default:
		if leader, _ := s.after.leader(); leader.id != nodeID && leader.log.Term == id.term {
			s.say("%s passed the put to the leader, %s.", nodeID, leader.id)
		}
		s.say("%s is entry %d of term %d. It is in the logs of %s. A majority needs %d of the %d nodes.",
			key, id.index, id.term, joinAnd(holders), s.after.majority(), s.after.voters())
		s.say("So it is committed, and %s answered %d.", nodeID, res.status)
	}
}

func (s *step) tellRefusal(node string, res response) {
	s.say("%s answered %d: %s.", node, res.status, cli.Safe(res.detail))
	if leader, ok := s.before.leader(); ok && !s.before.statusOf(node).connected() {
		s.say("%s is cut off, so it cannot know that %s leads.", node, leader.id)
	}
}

// tellChanges says what Raft has done during the command.
func (s *step) tellChanges() {
	for _, now := range s.after {
		s.tellThawedLeader(now)
	}
	s.tellLeader()
	for _, now := range s.after {
		s.tellFollower(now, s.newEvents(now))
	}
	s.tellDecided()
}

// newEvents returns the events of a node that no command has reported yet. The data of a snapshot shows a moment before its
// event, so it waits for that event if the node has lost its whole log.
func (s *step) newEvents(now nodeStatus) (all []events.Event) {
	was := s.before.statusOf(now.id)
	installs := len(now.log.Entries) == 0 && now.log.FirstIndex > was.log.FirstIndex
	isInstall := func(e events.Event) bool { return e.Type == events.SnapshotInstalled }

	for n := s.node(now.id); n.status().awake(); cli.Sleep(s.ctx, settlePause) {
		r, _ := n.send(orderEvents) // a node that fails shows as killed
		all = append(all, r.Events...)
		if !installs || slices.ContainsFunc(all, isInstall) || s.ctx.Err() != nil {
			break
		}
	}
	return all
}

// tellLeader explains what the command has done to the leadership: a leader stepped down, no leader can be elected, a
// new one was elected, or the leader survived the loss of a follower.
func (s *step) tellLeader() {
	oldLeader, hadLeader := s.before.leader()
	leader, hasLeader := s.after.leader()
	if now := s.after.statusOf(oldLeader.id); hadLeader && now.running && now.log.Leader == "" {
		s.say("%s no longer hears from a majority, and has stepped down.", oldLeader.id)
	}

	connected := s.after.names(nodeStatus.connected)
	connectedChanged := !slices.Equal(connected, s.before.names(nodeStatus.connected))
	switch {
	case !hasLeader && connectedChanged:
		s.say("No node leads: an election needs %d of the %d nodes, and %s.",
			s.after.majority(), s.after.voters(), onlyConnected(connected))
	case hasLeader && leader.log.Term != oldLeader.log.Term:
		s.tellCause(leader)
		s.tellElection(leader)
	case hasLeader && len(connected) < len(s.before.names(nodeStatus.connected)):
		s.say("%s still leads in term %d, because %s are a majority.", leader.id, leader.log.Term, joinAnd(connected))
	}
}

func onlyConnected(ids []string) string {
	switch len(ids) {
	case 0:
		return "none is connected"
	case 1:
		return "only " + ids[0] + " is connected"
	}
	return "only " + joinAnd(ids) + " are connected"
}

// tellCause says what started the election of a new leader. Only the node knows: a cut can lead to a shortcut too, and a
// kill to a timeout.
func (s *step) tellCause(leader nodeStatus) {
	r, err := s.node(leader.id).send(orderShortcut)
	switch {
	case err != nil || r.Term != leader.log.Term: // the node has died, or is in a later term
	case r.Shortcut != "":
		s.say("%s started an election at once, because %s. That is todod's shortcut: Raft would wait for a timeout.",
			leader.id, r.Shortcut)
	default:
		s.say("%s heard no heartbeat until its random timeout ran out, so it started an election.", leader.id)
	}
}

// tellElection names the nodes that voted for a new leader, and those whose logs were older than the leader's.
func (s *step) tellElection(leader nodeStatus) {
	voters := s.after.names(func(n nodeStatus) bool { return n.log.Term == leader.log.Term && n.log.Vote == leader.id })
	s.say("%s leads in term %d, with the votes of %s.", leader.id, leader.log.Term, joinAnd(voters))

	leaderLast, known := lastEntry(s.before.statusOf(leader.id))
	behind := s.after.names(func(n nodeStatus) bool {
		nodeLast, ok := lastEntry(s.before.statusOf(n.id))
		older := nodeLast.term < leaderLast.term || nodeLast.term == leaderLast.term && nodeLast.index < leaderLast.index
		return known && ok && n.connected() && older
	})
	if behind != nil {
		s.say("Its log was newer than that of %s, and no node votes for a log older than its own.", joinAnd(behind))
	}
}

func lastEntry(s nodeStatus) (id entryID, known bool) {
	if len(s.log.Entries) == 0 {
		return entryID{}, false
	}
	return idOf(s.log.Entries[len(s.log.Entries)-1]), true
}

// tellFollower explains how a node has caught up during the command: whom it follows, which entries it dropped, which
// snapshot it installed and which entries it received. now is its status after the command.
func (s *step) tellFollower(now nodeStatus, happened []events.Event) {
	was := s.before.statusOf(now.id)
	reconnected := !was.connected() && now.connected() && now.log.Leader != "" && now.log.Leader != now.id
	if reconnected {
		s.say("%s follows %s in term %d.", now.id, now.log.Leader, now.log.Term)
	}

	firstReceived := was.log.LastIndex + 1 // the first entry that it has received
	for _, e := range happened {
		switch e.Type {
		case events.EntriesDropped:
			s.tellDrop(e)
			firstReceived = min(firstReceived, e.First)
		case events.SnapshotInstalled:
			s.say("%s needed entries that %s no longer has in its log.", now.id, e.Peer)
			s.say("So %s sent its snapshot up to entry %d, and %s replaced its data and its log with that.", e.Peer, e.Last, now.id)
			s.tellLostBySnapshot(was)
			firstReceived = e.Last + 1
		}
	}
	if reconnected && firstReceived <= now.log.LastIndex {
		s.say("%s received %s from %s.", now.id, logtable.Entries(firstReceived, now.log.LastIndex), now.log.Leader)
	}
}

func (s *step) tellDrop(e events.Event) {
	dropped := fmt.Sprintf("%s of term %d", logtable.Entries(e.First, e.Last), e.EntryTerm)
	if label := s.label(entryID{e.First, e.EntryTerm}); label != "" && e.First == e.Last {
		dropped += " (" + label + ")"
	}
	s.say("%s dropped %s, which was never committed.", e.Node, dropped)
	if other, found := s.after.committedAt(e.First); found {
		s.say("The leader has an entry of term %d at index %d, and a follower's log must match the leader's.", other.Term, e.First)
	}
}

// tellLostBySnapshot names the puts that were in a node's log before a snapshot replaced it, and are not in the snapshot.
func (s *step) tellLostBySnapshot(was nodeStatus) {
	for _, e := range was.log.Entries {
		if s.lost[idOf(e)] {
			s.say("With its old log, %s lost entry %d of term %d (%s), which was never committed.", was.id, e.Index, e.Term, s.kind(e))
		}
	}
}

// tellDecided reports the puts that got 504, and have been committed since. It notes those that never will be.
func (s *step) tellDecided() {
	s.undecided = slices.DeleteFunc(s.undecided, func(id entryID) bool {
		entry, decided := s.after.committedAt(id.index)
		s.lost[id] = decided && idOf(entry) != id
		if decided && idOf(entry) == id {
			s.say("Entry %d (%s) is committed now, although its client got 504. It is in the logs of %s.",
				id.index, s.label(id), joinAnd(s.after.holders(id)))
		}
		return decided
	})
}

// joinAnd joins names for a sentence: n1, n2 and n3.
func joinAnd(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

var nodeName = regexp.MustCompile(`^n\d`)

// sentence capitalises the text of an error, unless it begins with the name of a node.
func sentence(text string) string {
	if text == "" || nodeName.MatchString(text) {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}
