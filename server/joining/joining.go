// Package joining is how a node that belongs to no cluster asks the members of one. Each question goes over a connection of
// its own (peer.Port.Ask). Both sides prove that they know a secret, if there is one: that of a join token, or that of
// --secret-file.
package joining

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"todod/server/datadir"
	"todod/server/dial"
	"todod/server/jointoken"
	"todod/server/nodeerr"
	"todod/server/nodekey"
	"todod/server/peer"
)

// Request describes a node that asks to join.
type Request struct {
	ID, HTTP, Raft string // node ID and advertised addresses
	Folder         string // data folder ID, the hash of its key
	Group          string // the cluster that its folder belongs to, "" for none
	Reads          uint64 // the highest cluster version that it supports; 0 means 1
	Boot           string // the run of its process, if a member announces new addresses
	Token          string // the ID of the token by which it joins, "" for none
}

// Joined is the answer to a Request that was granted.
type Joined struct {
	Group   string                  // cluster ID
	Members map[string]datadir.Peer // the other members by ID; a new node lets in nobody else
}

// Secret is a secret that admits new nodes. The zero value is none, which is enough on one machine.
type Secret struct {
	Token string // the ID of its token
	Hash  string
}

// Question is what a node asks.
type Question struct {
	Token string   // of which the proof is, "" without a proof
	Proof []byte   `json:",omitempty"`
	Join  *Request `json:",omitempty"` // nil: only asks for the state
	// Members asks which of these nodes were removed. They are named by their data folders.
	Members []string `json:",omitempty"`
}

// Answer is the reply to a Question.
type Answer struct {
	Failure *nodeerr.Error `json:",omitempty"`
	Proof   []byte         `json:",omitempty"`
	Joined  Joined
	State   string   // a server.State
	Leader  string   // that the node knows
	Expect  int      // its --bootstrap-expect, while it belongs to no cluster
	Sees    []string // the sorted IDs that it sees for that, its own included
	Removed []string // those of Question.Members that were removed; nil if the node does not know yet
}

// ErrOtherSecret is the error of a node that does not know the secret of this one.
var ErrOtherSecret = errors.New("it does not know the secret of this node")

// Asker is peer.Port.Ask.
type Asker func(ctx context.Context, addr string, question func(binding []byte) string) (who peer.Identity, answer string, binding []byte, err error)

// Ask asks the node at an address of its port for peers or for clients. join is nil to ask for the state only. An
// *nodeerr.Error may be final (nodeerr.Error.Final). Without a secret, nothing proves who answers.
func (ask Asker) Ask(ctx context.Context, addr string, s Secret, join *Request) (who peer.Identity, a Answer, err error) {
	return ask.ask(ctx, addr, s, Question{Token: s.Token, Join: join})
}

func (ask Asker) ask(ctx context.Context, addr string, s Secret, q Question) (who peer.Identity, a Answer, err error) {
	who, text, binding, err := ask(ctx, addr, func(binding []byte) string {
		if s.Hash != "" {
			q.Proof = jointoken.Proof(s.Hash, jointoken.Newcomer, binding)
		}
		b, _ := json.Marshal(q) // these types always encode
		return string(b)
	})
	if err != nil {
		return who, a, fmt.Errorf("ask %s: %w", addr, err)
	}
	switch err := json.Unmarshal([]byte(text), &a); {
	case err != nil:
		return who, a, fmt.Errorf("unexpected answer from %s: %w", addr, err)
	case a.Failure != nil:
		return who, a, a.Failure
	case q.Join != nil && a.Joined.Group == "":
		return who, a, fmt.Errorf("%s answered a request to join without naming its cluster", addr)
	case s.Hash != "" && !jointoken.Proves(a.Proof, s.Hash, jointoken.Member, binding):
		return who, a, fmt.Errorf("ask %s: %w", addr, ErrOtherSecret)
	}
	return who, a, nil
}

// SeenFrom returns the IP address from which the members that a join token names see this node.
func (ask Asker) SeenFrom(ctx context.Context, token string, timeout time.Duration) (ip string, err error) {
	t, err := jointoken.Parse(token)
	if err != nil {
		return "", nodeerr.Refuse(nodeerr.Invalid, "%v", err)
	}
	for _, addr := range t.Addrs {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		_, ip, _, err = ask(ctx, addr, func([]byte) string { return "" })
		cancel()
		if err == nil {
			return ip, nil
		}
	}
	return "", nodeerr.Refuse(nodeerr.NoLeader, "no node answers at %s: open that port there, or make a new token", strings.Join(t.Addrs, ", "))
}

// Look asks the node at an address, of its port for peers or for clients, who it is and which leader it knows, "" for none. The answer
// proves nothing but the node's key, whose hash is its data folder.
func Look(ctx context.Context, addr string) (who peer.Identity, leader string, err error) {
	b, err := nodekey.New()
	if err != nil {
		return who, "", err
	}
	key, folder, err := nodekey.Parse(b)
	if err != nil {
		return who, "", err
	}
	cfg := peer.Config{Key: key, Lookup: dial.Lookup, Self: func() peer.Identity { return peer.Identity{Folder: folder} },
		Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", addr)
		}}
	ask := Asker(func(ctx context.Context, addr string, question func([]byte) string) (peer.Identity, string, []byte, error) {
		return peer.Ask(ctx, &cfg, addr, question)
	})
	who, a, err := ask.Ask(ctx, dial.HostPort(addr), Secret{}, nil)
	return who, a.Leader, err
}
