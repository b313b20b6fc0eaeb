package consensus

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/datadir"
	"todod/server/raft/peer/calls"
)

// A sole voter is a majority by itself, so an old copy of its folder elects itself too. But a sole voter writes all log entries, and
// syncs each before it sends it. So a member that has more proves a rollback. The voter asks each member before it sends it entries.

// firstCheckTimeout is how long a sole voter waits for its members before it takes office.
const firstCheckTimeout = 500 * time.Millisecond

var errOldCopy = errors.New("this node runs on an old copy of its data folder")

// soleStart is the state of a node that has started as the sole voter.
type soleStart struct {
	lastIndex, lastTerm uint64   // of its log at the start
	members             []string // the non-voters at the start
	isOldCopy           atomic.Bool
}

// noteSoleStart records the end of the log if this node starts as the sole voter with non-voters.
func (g *Group) noteSoleStart() {
	members := slices.DeleteFunc(g.MemberIDs(), func(id string) bool { return id == g.id })
	if g.Replaying() || !g.isSoleVoter() || len(members) == 0 {
		return
	}

	index, term := g.lastLog()
	if index > 0 {
		g.soleStart.Store(&soleStart{lastIndex: index, lastTerm: term, members: members})
	}
}

// soleSinceStart returns what noteSoleStart has recorded, or nil if this node is no longer the sole voter.
func (g *Group) soleSinceStart() *soleStart {
	start := g.soleStart.Load()
	if start == nil || !g.isSoleVoter() { // it may have promoted a member
		return nil
	}
	return start
}

// checkedStreams is a stream layer that opens no stream from an old copy of the sole voter. The copy's entries would
// replace or continue those of the good member.
type checkedStreams struct {
	raft.StreamLayer
	g *Group
}

func (s checkedStreams) Dial(member raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.g.ctx, timeout)
	defer cancel()
	if err := s.g.CheckPeerVersion(ctx, string(member)); err != nil {
		return nil, err
	}
	if err := s.g.checkOwnLog(ctx, string(member)); err != nil {
		return nil, err
	}
	return s.StreamLayer.Dial(member, timeout)
}

// Accept returns the next stream of a peer. A sole voter needs no other leader, so it closes the stream, and checks its
// log again. A copy may have written other entries than its original in the same term, which Raft would take as equal.
func (s checkedStreams) Accept() (net.Conn, error) {
	for {
		stream, err := s.StreamLayer.Accept()
		if err != nil {
			return nil, err
		}
		start := s.g.soleSinceStart()
		if start == nil {
			return stream, nil
		}
		_ = stream.Close()
		s.g.checkWithNonVoters(s.g.ctx, start)
	}
}

// mayTakeOffice reports whether this node may act as leader. A sole voter elects itself even on an old copy of its data
// folder, so it first compares its log with those of the non-voters. Any other node may always lead.
func (g *Group) mayTakeOffice(ctx context.Context) bool {
	start := g.soleSinceStart()
	if start == nil {
		return true
	}
	g.learnAddresses(g.configuration())
	g.checkWithNonVoters(ctx, start)
	return !start.isOldCopy.Load()
}

// checkWithNonVoters calls checkOwnLog for each non-voter of the start, and waits briefly for the answers.
func (g *Group) checkWithNonVoters(ctx context.Context, start *soleStart) {
	ctx, cancel := context.WithTimeout(ctx, firstCheckTimeout)
	defer cancel()

	var wg sync.WaitGroup
	for _, member := range start.members {
		wg.Go(func() { _ = g.checkOwnLog(ctx, member) }) // a silent member is asked again when it returns
	}
	wg.Wait()
}

// checkOwnLog stops a sole voter if a member has log entries that the voter has lost, which proves that the voter runs
// on an old copy of its folder. It returns errOldCopy then, and another error if the member does not answer.
// It does nothing on other nodes, or for a member that has joined since the start.
func (g *Group) checkOwnLog(ctx context.Context, member string) error {
	start := g.soleSinceStart()
	if start == nil || !slices.Contains(start.members, member) {
		return nil
	}
	if start.isOldCopy.Load() {
		return errOldCopy
	}

	lost, err := g.hasLostEntries(ctx, start, member)
	if err != nil || !lost {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, calls.Timeout)
	defer cancel()
	_, _ = g.port.Client(member).Call(ctx, calls.OldCopy, nil) // only the member's status depends on it
	g.EndIfSoleVoter(member)
	return errOldCopy
}

// hasLostEntries reports whether a member has log entries that this sole voter wrote before its start, and no longer
// has. A sole voter stores each entry before it sends it, so a member that is ahead of it proves such a loss.
func (g *Group) hasLostEntries(ctx context.Context, start *soleStart, member string) (bool, error) {
	client := g.port.Client(member)
	body, err := client.Call(ctx, calls.Ping, nil)
	if err != nil {
		return false, err
	}
	var theirs pong
	if err := json.Unmarshal(body, &theirs); err != nil {
		return false, errors.New("the peer does not take part in Raft yet")
	}

	ownLast := g.raft.LastIndex()
	switch {
	case theirs.Applied > ownLast: // applied entries are committed, so this node had them
		return true, nil
	case theirs.LastIndex <= start.lastIndex: // the member has no more than this node began with
		return false, nil
	case theirs.LastTerm < start.lastTerm: // a former leader may have left uncommitted entries
		return false, nil
	case theirs.LastIndex > ownLast: // only this node can have written them
		return true, nil
	}

	// This process has written an entry at that index. A copy may lead the same term as its original, so the content decides.
	theirHash, err := client.Call(ctx, calls.EntryHash, calls.JSON(theirs.LastIndex))
	ownHash := g.entryHash(theirs.LastIndex)
	if err != nil || len(theirHash) == 0 || len(ownHash) == 0 { // without both entries nothing is proved
		return false, err
	}
	return !bytes.Equal(theirHash, ownHash), nil
}

// entryHash returns the SHA-256 of the term and the data of a log entry, or nil if the log lacks the entry.
func (g *Group) entryHash(index uint64) []byte {
	var entry raft.Log
	if g.logs.GetLog(index, &entry) != nil {
		return nil
	}
	hash := sha256.New()
	hash.Write(calls.JSON(entry.Term))
	hash.Write(entry.Data)
	return hash.Sum(nil)
}

// handleEntryHash answers calls.EntryHash.
func (g *Group) handleEntryHash(body []byte) []byte {
	var index uint64
	if json.Unmarshal(body, &index) != nil {
		return nil
	}
	return g.entryHash(index)
}

// EndIfSoleVoter stops this node because its data folder is an old copy, and returns true. witness is the member that
// has more log entries. Unless this node has been the sole voter since its start, it does nothing and returns false.
// The verdict is stored, because each start would lengthen the log and so hide the evidence.
func (g *Group) EndIfSoleVoter(witness string) bool {
	start := g.soleSinceStart()
	if start == nil {
		return false
	}
	if start.isOldCopy.Swap(true) { // already stopping
		return true
	}

	if err := g.cfg.Folder.Change(func(s *datadir.State) { s.OlderThan = witness }); err != nil {
		g.log.Error("could not record that the data folder is an old copy", "err", err)
	}
	go func() { _ = g.port.Close() }() // the copy must not vote while its process ends
	g.cfg.End(datadir.OldSoleVoter(g.id, witness))
	return true
}
