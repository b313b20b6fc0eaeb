package web

import (
	"net/http"
	"runtime"

	"todod/httpapi/api"
	"todod/httpapi/internal/budget"
	"todod/httpapi/internal/problem"
)

// errCrowded is the answer to a request that has no room among the requests in progress.
var errCrowded = problem.New(api.CodeOverloaded, "too many requests are running at this node: try again, or ask another node")

// enter counts a request among those in progress, and reports whether it may be served. Probes and requests on the admin
// socket always may.
func (req *Request) enter() bool {
	r, requests := req.HTTP, req.Server.Requests
	req.hold.Client = clientConn{req}
	req.hold.HeaderBytes = headerBytes(r)
	if FromAdminSocket(r) {
		req.hold.IsExempt = true
		return true
	}
	if isProbe(r) && r.ContentLength == 0 && req.hold.HeaderBytes <= usualHeader {
		// The limit of connections bounds the probes of HTTP/1. Those of HTTP/2 are as short as refusals.
		return r.ProtoMajor == 1 || requests.Refuse(&req.hold)
	}

	if r.ContentLength != 0 || requests.ChecksCallers() {
		req.hold.IsStranger = req.isStranger()
		req.hold.IsPerson = !req.hold.IsStranger
	}
	if req.hold.IsStranger {
		req.W.stranger = req
	}
	return requests.Enter(&req.hold, requestBytes+req.bodyBytes())
}

// headerBytes estimates the memory of a parsed header.
func headerBytes(r *http.Request) int64 {
	size := len(r.Method) + len(r.Host) + 2*len(r.RequestURI) // the URL is also kept unescaped
	for name, values := range r.Header {
		for _, value := range values {
			size += headerLineBytes + len(name) + len(value)
		}
	}
	return int64(size + headerLineBytes*len(r.Trailer))
}

// bodyBytes estimates the memory that the body takes outside the budget.
func (req *Request) bodyBytes() int64 {
	declared := req.HTTP.ContentLength // -1 if it is unknown
	mayLieUnread := req.hold.IsStranger && req.HTTP.ProtoMajor > 1
	switch {
	case 0 <= declared && declared <= budget.Small:
		return declared * copiesOfSmallBody
	case mayLieUnread:
		return http2Window
	case declared < 0:
		return budget.Small * copiesOfSmallBody
	}
	return largeBodyHead * copiesOfSmallBody
}

// refuseCrowded answers a request that got no room, or has lost it.
func (req *Request) refuseCrowded() {
	req.isRefused = true
	if !req.Server.Requests.Refuse(&req.hold) {
		req.Abort = true
		return
	}
	if req.hold.IsStranger && req.HTTP.ProtoMajor > 1 {
		_ = req.HTTP.Body.Close() // frees the bytes that have arrived
	}
	req.Server.cors.handle(req, req.Server.Routes.unknownPath) // adds the headers, and answers no preflight request
	req.failAndDrain(errCrowded)
}

// leave gives the request's room back. After the handler, net/http would skip an unread body and send the buffered answer.
// A client can stall both, so leave does them first if many goroutines or a large header could be stuck there.
func (req *Request) leave() {
	s := req.Server
	isBusy := runtime.NumGoroutine() > s.Clients.MaxConnections()/2
	mayStall := isBusy || req.hold.HeaderBytes > usualHeader
	if mayStall && !req.Abort && !req.W.aborted {
		req.awaitClient()
		_ = req.Control().Flush()
		_ = req.HTTP.Body.Close()
	}
	s.Requests.Leave(&req.hold)

	// An eviction may have cancelled the context of the connection, so that must carry no further request.
	if req.hold.Evicted() && !req.isRefused && req.HTTP.ProtoMajor == 1 {
		_ = req.Control().Flush()
		req.Abort = true
	}
}

// flush sends the buffered answer. A client that stalls it may be evicted.
func (req *Request) flush() {
	req.awaitClient()
	_ = req.Control().Flush()
	req.Server.Requests.EndWait(&req.hold)
}

// awaitClient lets a request be evicted while its answer is sent. With HTTP/1, net/http first skips the rest of the body.
func (req *Request) awaitClient() {
	req.body.endWait()
	if req.HTTP.ProtoMajor == 1 && !req.body.isComplete && !req.isRefused {
		req.Server.Requests.AwaitBody(&req.hold)
	} else {
		req.Server.Requests.AwaitReader(&req.hold)
	}
}
