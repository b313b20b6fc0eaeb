package raftguard

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/raft/raftlog"
)

// newFollower returns the transport of a follower that is in the given term, and whose replica has applied the given
// entry. The slice collects each contradiction that the transport reports: a leader's entry that cannot be in one log
// with the applied entry.
func newFollower(t *testing.T, term uint64, applied Position) (*Transport, *[]Contradiction) {
	t.Helper()
	log, err := raftlog.Open(t.TempDir(), raftlog.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = log.Close() })
	if err := errors.Join(claimNewLog(log), log.SetTerm(term)); err != nil {
		t.Fatal(err)
	}
	var found []Contradiction
	return &Transport{cfg: Config{
		Context: t.Context(), SnapshotSilence: time.Hour, Log: log, Replica: fakeReplica{applied.Index, applied.Term},
		Contradicted: func(c Contradiction) { found = append(found, c) },
	}}, &found
}

// messagesNaming returns the ways in which a leader tells a follower of an entry.
func messagesNaming(term uint64, entry Position) map[string]any {
	from := raft.RPCHeader{ID: []byte("n2")}
	return map[string]any{
		"previous entry": &raft.AppendEntriesRequest{RPCHeader: from, Term: term,
			PrevLogEntry: entry.Index, PrevLogTerm: entry.Term},
		"new entry": &raft.AppendEntriesRequest{RPCHeader: from, Term: term, PrevLogEntry: 1, PrevLogTerm: 1,
			Entries: []*raft.Log{{Index: 2, Term: 1}, {Index: entry.Index, Term: entry.Term}}},
		"snapshot": &raft.InstallSnapshotRequest{RPCHeader: from, Term: term, LastLogIndex: entry.Index, LastLogTerm: entry.Term},
	}
}

// refusalTerm offers a leader's message to the transport's check for contradictions. If the transport refuses the
// message, it answers in Raft's place, and refusalTerm returns the term in that answer. It returns 0 if the message
// would be passed on to Raft.
func refusalTerm(t *testing.T, trans *Transport, message any) uint64 {
	t.Helper()
	answer := make(chan raft.RPCResponse, 1)
	snapshotData := strings.NewReader("a replica") // read only if the message is a snapshot
	rpc := raft.RPC{Command: message, Reader: snapshotData, RespChan: answer}
	refused := trans.refuseContradiction(rpc)
	if !refused {
		return 0
	}

	switch resp := (<-answer).Response.(type) {
	case *raft.AppendEntriesResponse:
		if !resp.Success {
			return resp.Term
		}
	case *raft.InstallSnapshotResponse:
		if !resp.Success {
			return resp.Term
		}
	}
	t.Fatalf("%+v was answered with a success", message)
	return 0
}

// A follower has applied entry 10 of term 3, and the leader n2 names an entry of its own log. Terms never fall along a
// log, so some entries cannot be in one log with the applied entry. The follower refuses such a message, reports the
// contradiction, and agrees with nothing afterwards.
func TestContradictions(t *testing.T) {
	const leaderTerm = 4
	applied := Position{Index: 10, Term: 3}
	for entry, contradicts := range map[Position]bool{ // each key is an index and a term
		{9, 2}: false, {9, 3}: false, {9, 4}: true,
		{10, 2}: true, {10, 3}: false, {10, 4}: true,
		{11, 2}: true, {11, 3}: false, {11, 4}: false,
	} {
		for _, ownTerm := range []uint64{3, leaderTerm} {
			for name, message := range messagesNaming(leaderTerm, entry) {
				trans, reported := newFollower(t, ownTerm, applied)
				var want []Contradiction
				if contradicts {
					want = []Contradiction{{Leader: "n2", LeaderTerm: leaderTerm, Entry: entry, Applied: applied}}
				}

				refused := refusalTerm(t, trans, message) != 0
				agreesLater := trans.Agrees("n2", leaderTerm, applied)
				if refused != contradicts || agreesLater == contradicts || !slices.Equal(*reported, want) {
					t.Errorf("%s %v in term %d: refused %v, agrees later %v, reported %v",
						name, entry, ownTerm, refused, agreesLater, *reported)
				}
			}
		}
	}
}

// A late message of a deposed leader may contradict the replica. It is refused with a newer term, and has no other effect.
func TestDeposedLeaderStopsNobody(t *testing.T) {
	const newerTerm = 5
	for _, c := range []struct {
		why        string
		ownTerm    uint64
		applied    Position // the index and term of the follower's last applied entry
		leaderTerm uint64
		entry      Position // the entry that the deposed leader names
	}{
		{"the node is in a later term", 5, Position{10, 5}, 4, Position{10, 4}},
		{"the entry was committed in a later term than its own", 5, Position{10, 3}, 4, Position{10, 4}},
		{"the replica came from a later term", 4, Position{10, 5}, 4, Position{11, 4}},
	} {
		for name, message := range messagesNaming(c.leaderTerm, c.entry) {
			trans, reported := newFollower(t, c.ownTerm, c.applied)
			term := refusalTerm(t, trans, message)
			acceptsNewLeader := trans.Agrees("n3", newerTerm, c.applied)
			if term != newerTerm || len(*reported) > 0 || !acceptsNewLeader {
				t.Errorf("%s, %s: refused with term %d, reported %v", c.why, name, term, *reported)
			}
		}
	}
}
