package raftguard

import (
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

var errDialed = errors.New("the transport has dialed")

// deadLayer is a network on which no node answers.
type deadLayer struct{ net.Listener }

func (deadLayer) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) { return nil, errDialed }

// The answer to an early request counts once, and only for a request that equals it.
func TestEarlyVoteCountsForItsOwnRequest(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	trans := &Transport{NetworkTransport: raft.NewNetworkTransport(deadLayer{listener}, 1, time.Minute, io.Discard)}
	defer trans.NetworkTransport.Close()

	asked := raft.RequestVoteRequest{Term: 5, LastLogIndex: 7, LastLogTerm: 4}
	for _, c := range []struct {
		name    string
		req     raft.RequestVoteRequest
		granted bool
	}{
		{"the same request", asked, true},
		{"a later term", raft.RequestVoteRequest{Term: 6, LastLogIndex: 7, LastLogTerm: 4}, false},
		{"a shorter log", raft.RequestVoteRequest{Term: 5, LastLogIndex: 6, LastLogTerm: 4}, false},
	} {
		early := &earlyVote{req: asked, done: make(chan struct{}), resp: raft.RequestVoteResponse{Term: 5, Granted: true}}
		close(early.done)
		trans.paceOf("n2").vote.Store(early)

		for try, want := range []bool{c.granted, false} {
			var resp raft.RequestVoteResponse
			err := trans.RequestVote("n2", "n2", &c.req, &resp)
			if resp.Granted != want || errors.Is(err, errDialed) == want {
				t.Errorf("%s, try %d: granted %v, %v; want the early vote: %v", c.name, try+1, resp.Granted, err, want)
			}
		}
	}
}
