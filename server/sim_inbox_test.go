package server

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

// message is a leader's AppendEntries or InstallSnapshot request.
type message struct {
	command  any
	from     string
	term     uint64   // the sender's
	last     position // the last entry that the message covers
	snapshot []byte   // the data of a snapshot that was read in advance
}

// messageOf describes a request. It returns false for one that covers no entry, such as a request for a vote.
func messageOf(command any) (message, bool) {
	switch req := command.(type) {
	case *raft.AppendEntriesRequest:
		last := position{Index: req.PrevLogEntry, Term: req.PrevLogTerm}
		if n := len(req.Entries); n > 0 {
			last = position{Index: req.Entries[n-1].Index, Term: req.Entries[n-1].Term}
		}
		return message{command: req, from: string(req.ID), term: req.Term, last: last}, last.Index > 0
	case *raft.InstallSnapshotRequest:
		last := position{Index: req.LastLogIndex, Term: req.LastLogTerm}
		return message{command: req, from: string(req.ID), term: req.Term, last: last}, true
	}
	return message{}, false
}

// inbox stands between the network and one run of a node's Raft. It shows logRules each message and its answer, and
// holds messages back when the story asks for that.
type inbox struct {
	w          *world
	id, folder string
	rules      *logRules

	ctx     context.Context // ends with this run of Raft
	toRaft  chan raft.RPC
	senders sync.Map // the IDs of the leaders whose streams this run has admitted
}

// open implements raftguard.Inbox.
func (in *inbox) open(ctx context.Context, arrivals <-chan raft.RPC) <-chan raft.RPC {
	in.ctx = ctx
	in.toRaft = make(chan raft.RPC)
	in.w.inboxes.Store(in.id, in)
	go func() {
		for {
			select {
			case rpc := <-arrivals:
				in.receive(rpc)
			case <-ctx.Done():
				return
			}
		}
	}()
	return in.toRaft
}

// receive handles a request from the network.
func (in *inbox) receive(rpc raft.RPC) {
	m, coversEntries := messageOf(rpc.Command)
	if !coversEntries {
		in.pass(rpc)
		return
	}
	in.senders.Store(m.from, true)
	if req, ok := rpc.Command.(*raft.AppendEntriesRequest); ok {
		in.rules.checkMatching("a message of "+m.from, req.PrevLogTerm, req.Entries)
	}

	switch fate := in.w.drawFate(m); {
	case fate == onTime:
		in.deliver(m, rpc)
	case rpc.Reader == nil:
		in.keep(m, rpc, fate)
	default:
		go in.keepSnapshot(m, rpc, fate) // its sender may go silent
	}
}

var errHeldBack = errors.New("the story holds the message back")

// keep saves a message for later. A copied message also arrives now, and the sender of a held one gives it up.
func (in *inbox) keep(m message, rpc raft.RPC, fate fate) {
	in.w.late.add(in.id, m)
	if fate == copied {
		in.deliver(m, rpc)
	} else {
		rpc.Respond(nil, errHeldBack)
	}
}

// keepSnapshot reads the data of a snapshot, and then calls keep.
func (in *inbox) keepSnapshot(m message, rpc raft.RPC, fate fate) {
	data, err := io.ReadAll(rpc.Reader)
	if err != nil || int64(len(data)) < rpc.Command.(*raft.InstallSnapshotRequest).Size {
		rpc.Respond(nil, io.ErrUnexpectedEOF)
		return
	}
	m.snapshot = data
	rpc.Reader = bytes.NewReader(data)
	in.keep(m, rpc, fate)
}

// deliverLate delivers a message whose sender no longer waits for the answer. Such a message comes on a stream, so the
// node must have admitted its sender.
func (in *inbox) deliverLate(m message) {
	if _, admitted := in.senders.Load(m.from); admitted {
		in.deliver(m, raft.RPC{Command: m.command, Reader: bytes.NewReader(m.snapshot), RespChan: make(chan raft.RPCResponse, 1)})
	}
}

// deliver passes a message to Raft. When Raft has answered, it checks that the node has kept its entries.
func (in *inbox) deliver(m message, rpc raft.RPC) {
	toSender := rpc.RespChan
	fromRaft := make(chan raft.RPCResponse, 1)
	rpc.RespChan = fromRaft
	in.rules.noteSent(in.folder, m.term, m.last)
	in.pass(rpc)

	go func() {
		select {
		case response := <-fromRaft:
			isKilled := in.w.net.killed(raftAddrOf(in.id)) // its folder is rolled back, and its answer reaches nobody
			if isSuccess(response) && !isKilled {
				in.rules.noteAcknowledged(in.folder, m.term, m.last)
			}
			toSender <- response
			in.w.checkKeptEntries(in.id)
		case <-in.ctx.Done():
		}
	}()
}

func (in *inbox) pass(rpc raft.RPC) {
	select {
	case in.toRaft <- rpc:
	case <-in.ctx.Done():
	}
}

// isSuccess reports whether a node has acknowledged entries or a snapshot.
func isSuccess(answer raft.RPCResponse) bool {
	switch response := answer.Response.(type) {
	case *raft.AppendEntriesResponse:
		return response.Success
	case *raft.InstallSnapshotResponse:
		return response.Success
	}
	return false
}
