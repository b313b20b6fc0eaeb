package raftguard

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/server/raftlog"
)

// follower returns the transport of a node in a term, and the contradictions that it reports.
func follower(t *testing.T, term uint64, applied Position) (*Transport, *[]Contradiction) {
	t.Helper()
	log, err := raftlog.Open(t.TempDir(), raftlog.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = log.Close() })
	if err := errors.Join(log.Claim("F", "G", true), log.SetTerm(term)); err != nil {
		t.Fatal(err)
	}
	var found []Contradiction
	return &Transport{cfg: Config{
		Context: t.Context(), SnapshotSilence: time.Hour, Log: log, Replica: fakeReplica{applied.Index, applied.Term},
		Contradicted: func(c Contradiction) { found = append(found, c) },
	}}, &found
}

// messages returns the ways in which a leader tells a follower of an entry.
func messages(term uint64, entry Position) map[string]any {
	from := raft.RPCHeader{ID: []byte("n2")}
	return map[string]any{
		"previous entry": &raft.AppendEntriesRequest{RPCHeader: from, Term: term, PrevLogEntry: entry.Index, PrevLogTerm: entry.Term},
		"new entry": &raft.AppendEntriesRequest{RPCHeader: from, Term: term, PrevLogEntry: 1, PrevLogTerm: 1,
			Entries: []*raft.Log{{Index: 2, Term: 1}, {Index: entry.Index, Term: entry.Term}}},
		"snapshot": &raft.InstallSnapshotRequest{RPCHeader: from, Term: term, LastLogIndex: entry.Index, LastLogTerm: entry.Term},
	}
}

// refusal returns the term in the transport's refusal of a message, or 0 if Raft would get the message.
func refusal(t *testing.T, trans *Transport, message any) uint64 {
	t.Helper()
	answer := make(chan raft.RPCResponse, 1)
	if !trans.refuseContradiction(raft.RPC{Command: message, Reader: strings.NewReader("a replica"), RespChan: answer}) {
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

func TestContradictions(t *testing.T) {
	applied := Position{10, 3}
	for entry, contradicts := range map[Position]bool{
		{9, 2}: false, {9, 3}: false, {9, 4}: true,
		{10, 2}: true, {10, 3}: false, {10, 4}: true,
		{11, 2}: true, {11, 3}: false, {11, 4}: false,
	} {
		for _, own := range []uint64{3, 4} {
			for name, message := range messages(4, entry) {
				trans, found := follower(t, own, applied)
				var want []Contradiction
				if contradicts {
					want = []Contradiction{{"n2", 4, entry, applied}}
				}
				refused := refusal(t, trans, message) != 0
				agreesLater := trans.Agrees("n2", 4, applied)
				if refused != contradicts || agreesLater == contradicts || !slices.Equal(*found, want) {
					t.Errorf("%s %v in term %d: refused %v, agrees later %v, reported %v", name, entry, own, refused, agreesLater, *found)
				}
			}
		}
	}
}

// A late message of a deposed leader may contradict the replica. It is refused with a newer term, and has no other effect.
func TestDeposedLeaderStopsNobody(t *testing.T) {
	for _, c := range []struct {
		why     string
		own     uint64
		applied Position
		leader  uint64
		entry   Position
	}{
		{"the node is in a later term", 5, Position{10, 5}, 4, Position{10, 4}},
		{"the entry was committed in a later term than its own", 5, Position{10, 3}, 4, Position{10, 4}},
		{"the replica came from a later term", 4, Position{10, 5}, 4, Position{11, 4}},
	} {
		for name, message := range messages(c.leader, c.entry) {
			trans, found := follower(t, c.own, c.applied)
			if term := refusal(t, trans, message); term != 5 || len(*found) > 0 || !trans.Agrees("n3", 5, c.applied) {
				t.Errorf("%s, %s: refused with term %d, reported %v", c.why, name, term, *found)
			}
		}
	}
}
