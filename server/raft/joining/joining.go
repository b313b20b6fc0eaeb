// Package joining implements the requests that a non-member sends to the members of a cluster. Each request uses a separate
// connection (peer.Port.Ask). If there is a join token or a --secret-file, both sides prove that they know the secret.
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
	"todod/server/datadir/nodekey"
	"todod/server/dial"
	"todod/server/nodeerr"
	"todod/server/raft/joining/jointoken"
	"todod/server/raft/peer"
	"todod/server/raft/peer/calls"
)

// Request describes a node that asks to join.
type Request struct {
	ID, HTTP, Raft string // node ID and advertised addresses
	Folder         string // data folder ID, the hash of its key
	ClusterID      string `json:"Group"` // the cluster that its folder belongs to, "" for none
	MaxVersion     uint64 `json:"Reads"` // the highest cluster version that it supports; 0 means 1
	Boot           string // boot ID, set if a member announces new addresses
	Token          string // the ID of the token by which it joins, "" for none
	NonVoter       bool   // it wants no vote
	Bits           int    `json:",omitempty"` // the word size of its program; 0 if unknown
}

// Joined is the answer to a Request that was granted.
type Joined struct {
	ClusterID string                  `json:"Group"`
	Members   map[string]datadir.Peer // the other members by ID; a new node admits only these
}

// Secret is a secret that admits new nodes. The zero value means no secret, which is enough on one machine.
type Secret struct {
	Token string // the ID of its token
	Hash  string
}

// Question is a request that needs no admission.
type Question struct {
	Token string   // ID of the token that Proof refers to, "" without a proof
	Proof []byte   `json:",omitempty"`
	Join  *Request `json:",omitempty"` // nil: only asks for the state
	// Members asks which of these nodes were removed. They are named by their data folders.
	Members []string `json:",omitempty"`
	Claim   *Claim   `json:",omitempty"`
}

// Answer is the reply to a Question.
type Answer struct {
	Failure    *nodeerr.Error `json:",omitempty"`
	Proof      []byte         `json:",omitempty"`
	Joined     Joined
	State      string   // a server.State
	Version    uint64   // of its cluster
	MaxVersion uint64   `json:"Reads"` // the highest cluster version that it supports; 0 if it does not say
	Leader     string   // the leader that the node knows
	Expect     int      // its --bootstrap-expect, while it belongs to no cluster
	Sees       []string // the sorted IDs that it sees while bootstrapping, its own included
	Removed    []string // those of Question.Members that were removed; nil if the node does not know yet
	// Successor says that the node's cluster was recovered from that of the asking node.
	Successor bool `json:",omitempty"`
	// OldCopy says that the node yields to Question.Claim.
	OldCopy bool `json:",omitempty"`
	// Starting says that Version may be too low, because the node or its cluster is still starting.
	Starting bool `json:",omitempty"`
	// Unused says that the node is an empty cluster of one, so it could join another cluster.
	Unused bool `json:",omitempty"`

	// Only a node that has proved a secret gets these.
	Address  json.RawMessage `json:",omitempty"` // a server.ClusterAddress
	IDTaken  bool            `json:",omitempty"` // another member has or had the ID of the asking node
	Replaces bool            `json:",omitempty"` // the token replaces the member with the ID of the asking node
}

// errOtherSecret means that the other node does not know this node's secret.
var errOtherSecret = errors.New("it does not know the secret of this node")

// Asker is peer.Port.Ask.
type Asker func(
	ctx context.Context,
	addr string,
	question func(binding []byte) string,
) (who peer.Identity, answer string, binding []byte, err error)

// Ask sends a request to the node at a peer or client address. A nil join only asks for the state. An *nodeerr.Error may be final
// (nodeerr.Error.Final). Without a secret, the answer is not authenticated.
func (ask Asker) Ask(ctx context.Context, addr string, s Secret, join *Request) (who peer.Identity, a Answer, err error) {
	return ask.ask(ctx, addr, s, Question{Token: s.Token, Join: join})
}

// ask sends a question to the node at addr, and returns that node's identity and answer. With a secret, both sides
// prove that they know it. Each proof covers the TLS channel binding, so it is valid on this connection only.
func (ask Asker) ask(
	ctx context.Context,
	addr string,
	secret Secret,
	question Question,
) (responder peer.Identity, answer Answer, err error) {
	responder, text, binding, err := ask(ctx, addr, func(binding []byte) string {
		if secret.Hash != "" {
			question.Proof = jointoken.Proof(secret.Hash, jointoken.Newcomer, binding)
		}
		b, _ := json.Marshal(question) // these types always encode
		return string(b)
	})
	if err != nil {
		return responder, answer, fmt.Errorf("ask %s: %w", addr, err)
	}
	switch err := json.Unmarshal([]byte(text), &answer); {
	case err != nil:
		return responder, answer, fmt.Errorf("unexpected answer from %s: %w", addr, err)
	case answer.Failure != nil:
		return responder, answer, answer.Failure
	case question.Join != nil && answer.Joined.ClusterID == "":
		return responder, answer, fmt.Errorf("%s answered a request to join without naming its cluster", addr)
	case secret.Hash != "" && !jointoken.Proves(answer.Proof, secret.Hash, jointoken.Member, binding):
		return responder, answer, fmt.Errorf("ask %s: %w", addr, errOtherSecret)
	}
	return responder, answer, nil
}

// SeenFrom returns this node's IP address as seen by the members named in a join token.
func (ask Asker) SeenFrom(ctx context.Context, token string, timeout time.Duration) (ip string, err error) {
	t, err := jointoken.Parse(token)
	if err != nil {
		return "", nodeerr.Refuse(nodeerr.Invalid, "%v", err)
	}
	for _, addr := range t.Addrs {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		_, ip, _, err = ask(ctx, addr, func([]byte) string { return "" }) // the answer to an empty question is the IP
		cancel()
		if err == nil {
			return ip, nil
		}
	}
	return "", nodeerr.Refuse(nodeerr.NoLeader, "no node answers at %s: open that port there, or make a new token%s",
		strings.Join(t.Addrs, ", "), calls.DistanceAdvice(err))
}

// Identify returns the identity of the node at a peer or client address, and that node's leader or "". It connects with
// a throwaway key. Only the node's key is authenticated, whose hash is the folder ID.
func Identify(ctx context.Context, addr string) (who peer.Identity, leader string, err error) {
	keyBytes, err := nodekey.New()
	if err != nil {
		return who, "", err
	}
	key, folderID, err := nodekey.Parse(keyBytes)
	if err != nil {
		return who, "", err
	}
	cfg := peer.Config{Key: key, Lookup: dial.Lookup, Self: func() peer.Identity { return peer.Identity{Folder: folderID} },
		Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", addr)
		}}
	ask := Asker(func(ctx context.Context, addr string, question func([]byte) string) (peer.Identity, string, []byte, error) {
		return peer.Ask(ctx, &cfg, addr, question)
	})
	who, answer, err := ask.Ask(ctx, dial.HostPort(addr), Secret{}, nil)
	return who, answer.Leader, err
}
