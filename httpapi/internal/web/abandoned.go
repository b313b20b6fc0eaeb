package web

import (
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
)

var errAbandoned = problem.New(api.CodeOverloaded,
	"the request waited longer than its time limit, or its connection was closed: send it again, and keep the connection open")

// CheckAbandoned refuses a write with an idempotency key if its client has hung up, or if its time limit has passed.
//
// When a node resumes from a pause, its sockets hold tries that their clients have repeated elsewhere. The cluster may have
// dropped their idempotency keys since, so they would undo later writes. net/http notices a closed connection too late.
func (req *Request) CheckAbandoned() error {
	if req.HTTP.Header["Idempotency-Key"] == nil { // its client cannot safely repeat it
		return nil
	}
	conn := clientConn{req}.conn()
	if hasHungUp(conn) || sinceLastReceived(conn) > req.TimeLimit() {
		return errAbandoned
	}
	return nil
}
