package api

import "net/http"

// Code is a kind of error. Codes are stable, so programs can act on them.
type Code string

// The codes. Statuses has their HTTP statuses.
const (
	CodeInvalid      Code = "invalid"      // something in the request is wrong
	CodeSignedOut    Code = "signed_out"   // nobody is signed in, or the session or token has ended
	CodeForbidden    Code = "forbidden"    // this person may not do that, or a web page of another site tried to
	CodeLocked       Code = "locked"       // too many wrong passwords
	CodeNotFound     Code = "not_found"    // no such list, entry, member or route
	CodeMethod       Code = "method"       // the route has other methods
	CodeConflict     Code = "conflict"     // the change conflicts with the current state
	CodeGone         Code = "gone"         // a cursor or event id is too old or from before a restore
	CodeMoved        Code = "moved"        // the entry is in another list now
	CodePrecondition Code = "precondition" // If-Match or If-None-Match does not hold
	CodeTooLarge     Code = "too_large"    // the body is too large
	CodeMediaType    Code = "media_type"   // the body has the wrong type
	CodeMisdirected  Code = "misdirected"  // the Host header names another machine
	CodeKeyReused    Code = "key_reused"   // the idempotency key was used with another request
	CodeKeysFull     Code = "keys_full"    // too many new idempotency keys
	CodeMailboxFull  Code = "mailbox_full" // too many commands wait for this list
	CodeNoLeader     Code = "no_leader"    // no leader is known or confirmed
	CodeOverloaded   Code = "overloaded"   // this node or the leader has too much to do
	CodeBehind       Code = "behind"       // the node did not reach Todod-Min-Index in time
	CodeClock        Code = "clock"        // the leader cannot trust its clock yet
	CodeJoining      Code = "joining"      // the node is joining another cluster
	CodeStopping     Code = "stopping"     // the node is stopping
	CodeTimeout      Code = "timeout"      // the outcome is unknown
	CodeStorage      Code = "storage"      // the disks of too many nodes are full
	CodeStalled      Code = "stalled"      // a disk does not respond
	CodeVersion      Code = "version"      // not every member of the cluster can read this change yet
	CodeInternal     Code = "internal"     // a bug
)

// Statuses has the HTTP status of each code.
var Statuses = map[Code]int{
	CodeInvalid:      http.StatusBadRequest,
	CodeSignedOut:    http.StatusUnauthorized,
	CodeForbidden:    http.StatusForbidden,
	CodeLocked:       http.StatusTooManyRequests,
	CodeNotFound:     http.StatusNotFound,
	CodeMethod:       http.StatusMethodNotAllowed,
	CodeConflict:     http.StatusConflict,
	CodeGone:         http.StatusGone,
	CodeMoved:        http.StatusGone,
	CodePrecondition: http.StatusPreconditionFailed,
	CodeTooLarge:     http.StatusRequestEntityTooLarge,
	CodeMediaType:    http.StatusUnsupportedMediaType,
	CodeMisdirected:  http.StatusMisdirectedRequest,
	CodeKeyReused:    http.StatusUnprocessableEntity,
	CodeKeysFull:     http.StatusTooManyRequests,
	CodeMailboxFull:  http.StatusTooManyRequests,
	CodeNoLeader:     http.StatusServiceUnavailable,
	CodeOverloaded:   http.StatusServiceUnavailable,
	CodeBehind:       http.StatusServiceUnavailable,
	CodeClock:        http.StatusServiceUnavailable,
	CodeJoining:      http.StatusServiceUnavailable,
	CodeStopping:     http.StatusServiceUnavailable,
	CodeStalled:      http.StatusServiceUnavailable,
	CodeTimeout:      http.StatusGatewayTimeout,
	CodeStorage:      http.StatusInsufficientStorage,
	CodeVersion:      http.StatusConflict,
	CodeInternal:     http.StatusInternalServerError,
}

// ReasonNoAccounts is the Problem.Reason of a request that needs accounts, in a cluster that has none. With CodeSignedOut,
// the request had a token, which therefore belongs to another cluster.
const ReasonNoAccounts = "no_accounts"

// ReasonSkippedRev is the Problem.Reason of a CodeGone for a rev whose change the cluster has lost, as when its only machine is
// restored from an image. IDs from that time may name other entries now.
const ReasonSkippedRev = "skipped_rev"
