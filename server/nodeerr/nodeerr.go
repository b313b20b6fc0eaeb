// Package nodeerr holds the errors of a node: why a request failed, whether its write was applied, and with which
// exit code the process ends.
package nodeerr

import (
	"context"
	"errors"
	"fmt"
)

// Kind classifies why a request failed. Nodes send it to each other as a number: add new kinds at the end.
type Kind uint8

// The kinds of failure.
const (
	NoLeader    Kind = iota + 1 // no leader is known or confirmed: try again
	Overloaded                  // the node or the leader has too many requests waiting
	MailboxFull                 // the list has too many commands waiting
	Behind                      // the replica did not reach the requested rev in time
	Timeout                     // the deadline passed
	Clock                       // the leader's clock is too far off to stamp commands
	Conflict                    // the cluster's state does not allow this change
	NotFound                    // no such member
	Joining                     // the node belongs to no cluster yet
	DiskFull                    // the disk has no room beyond its reserve
	Stopping                    // the node is stopping
	Invalid                     // the request itself is wrong
	Internal                    // a bug
	DiskStalled                 // the disk does not answer
	Version                     // the change needs a higher version of the cluster
	SignedOut                   // the request has no credentials, or its session or token is no longer valid
	Forbidden                   // only an admin may do this
)

// Outcome states whether a failed write was applied. Callers can rely on it.
type Outcome uint8

// The outcomes.
const (
	NotApplied Outcome = iota // it was not applied and never will be
	Applied                   // it was applied
	Unknown                   // it may have been applied, or may be applied later
)

func (o Outcome) String() string {
	return [...]string{"not_applied", "applied", "unknown"}[o]
}

// Error describes a failed request.
type Error struct {
	Kind    Kind
	Outcome Outcome
	Leader  string // the node ID of the leader as this node sees it, "" if it knows none
	Detail  string // one human-readable sentence
}

func (e *Error) Error() string { return e.Detail }

// Retryable reports whether the request may succeed at another leader.
func (e *Error) Retryable() bool {
	return e.Kind == NoLeader || e.Kind == Timeout || e.Kind == Clock || e.Kind == DiskStalled
}

// HalfDone returns an error with the outcome Unknown, for a change that may be half done. A repeated request or the next leader
// finishes it.
func HalfDone(err error) *Error {
	e := *As(err)
	e.Outcome = Unknown
	return &e
}

// Final reports whether the same request would be refused again.
func (e *Error) Final() bool { return e.Kind == Conflict || e.Kind == Invalid }

// WithLeader returns a copy of the error that names the leader. The error itself may be shared by many requests.
func (e *Error) WithLeader(id string) *Error {
	named := *e
	named.Leader = id
	return &named
}

// New returns a request error.
func New(kind Kind, outcome Outcome, format string, args ...any) *Error {
	return &Error{Kind: kind, Outcome: outcome, Detail: fmt.Sprintf(format, args...)}
}

// Refuse returns the error for a request that was not applied and never will be.
func Refuse(kind Kind, format string, args ...any) *Error {
	return New(kind, NotApplied, format, args...)
}

// NodeStopping returns the error of requests that reach a node while it stops.
func NodeStopping() *Error {
	return Refuse(Stopping, "this node is stopping: ask another one")
}

// As returns the *Error in err's chain. It wraps any other error as Timeout or Internal, with an unknown outcome.
func As(err error) *Error {
	e, ok := errors.AsType[*Error](err)
	switch {
	case ok:
		return e
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return New(Timeout, Unknown, "the request did not finish in time")
	}
	return New(Internal, Unknown, "%v", err)
}
