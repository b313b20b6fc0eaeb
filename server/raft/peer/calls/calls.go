// Package calls numbers the calls between peers, and encodes their replies. Package peer carries them.
package calls

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"time"

	"todod/server/nodeerr"
	"todod/server/raft/peer"
)

// The kinds of call between peers. Nodes send these numbers to each other: never change one.
const (
	Forward   = 1 // writes of a follower's clients
	Term      = 2 // returns the peer's term
	ReadIndex = 3 // returns the leader's commit index
	Ping      = 4
	Exited    = 5  // asks whether the peer sees that another node's process exited
	Admin     = 6  // a change of the members; for the leader
	Registry  = 7  // returns the list processes; for the leader
	Removed   = 8  // tells a node that it was removed
	Mark      = 9  // exchanges hashes at a mark
	Stage     = 10 // makes the peer download a backup from this node
	Chunk     = 11 // returns a part of a staged backup
	HasBackup = 12 // asks whether the peer has a backup and will keep it
	Restore   = 13 // restores a backup; for the leader
	// A node that lost its replica asks for a copy of the peer's, and then for its parts.
	Replica     = 14
	ReplicaPart = 15
	Member      = 16 // returns what the peer knows about a member
	SignIn      = 17 // counts a sign-in with a password; for the leader
	Silent      = 18 // asks whether the peer finds the leader silent
	Repair      = 19 // returns the progress of a peer that downloads a replica, as text
	EntryHash   = 20 // returns the hash of an entry of the peer's log
	OldCopy     = 21 // tells the peer that this node stops as an old copy
	Commit      = 22 // tells a follower the commit index of a leader that stops
)

// Timeout bounds a call that should be answered at once.
const Timeout = time.Second

// ErrMalformed refuses a call that cannot be decoded.
var ErrMalformed = nodeerr.Refuse(nodeerr.Invalid, "malformed message from a peer")

// reply is the reply to calls that return JSON: an error or a value.
type reply struct {
	Failure *nodeerr.Error  `json:"failure,omitempty"`
	Value   json.RawMessage `json:"value,omitempty"`
}

// Reply encodes the result of a call for Do.
func Reply(value any, err error) []byte {
	if err != nil {
		return JSON(reply{Failure: nodeerr.As(err)})
	}
	return JSON(reply{Value: JSON(value)})
}

// Do makes a call with a JSON request, and decodes its Reply. into may be nil.
func Do(ctx context.Context, to *peer.Client, kind uint8, req, into any) error {
	body, err := to.Call(ctx, kind, JSON(req))
	if err != nil {
		return Outcome(err)
	}
	if len(body) == 0 {
		return nodeerr.New(nodeerr.NoLeader, nodeerr.Unknown, "the leader is stopping: try again")
	}
	var decoded reply
	if err := json.Unmarshal(body, &decoded); err != nil {
		return nodeerr.New(nodeerr.Internal, nodeerr.Unknown, "the leader's answer could not be read")
	}
	switch {
	case decoded.Failure != nil:
		return decoded.Failure
	case into != nil:
		return json.Unmarshal(decoded.Value, into)
	}
	return nil
}

// Outcome returns the outcome of a write whose call failed.
func Outcome(err error) *nodeerr.Error {
	refused, isRefusal := errors.AsType[*peer.Refused](err)
	switch {
	case isRefusal:
		return nodeerr.Refuse(nodeerr.NoLeader, "the leader refused this node: %s", refused.Detail)
	case !peer.Sent(err):
		return nodeerr.Refuse(nodeerr.NoLeader, "the leader cannot be reached: try again")
	}
	return nodeerr.New(nodeerr.Timeout, nodeerr.Unknown, "the connection to the leader broke before the outcome was known")
}

// JSON encodes a plain value. It panics if the value cannot be encoded.
func JSON(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // plain structs of strings and numbers always encode
	}
	return b
}

// DistanceAdvice returns a sentence to append to the error of a connection that timed out, and "" for other errors.
// A new connection takes three round trips, and gets Timeout.
func DistanceAdvice(err error) string {
	if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, os.ErrDeadlineExceeded) {
		return ""
	}
	return ". If the port is open, check that a round trip between the nodes takes at most 300 ms"
}
