package web

import (
	"sync"
	"time"

	"todod/server"
)

// refuseStranger refuses a request with a body if its route needs a sign-in and its caller has none. It runs before the
// body is read, because parsing may take many times the body's size. The replica still decides what the caller may do.
func (req *Request) refuseStranger() error {
	isCheckedElsewhere := req.requiredRight == Anyone || req.requiredRight >= Person // Authorize checks the latter
	if req.HTTP.ContentLength == 0 || isCheckedElsewhere || !req.hold.IsStranger {
		return nil
	}

	opt := server.ReadOptions{Level: server.Stale, Principal: req.Principal}
	view, err := req.Server.Node.Read(req.HTTP.Context(), opt)
	if IsSignedOut(err) && req.hasCredential() { // the session or token may be newer than this replica
		view, err = req.Latest()
	}
	if err != nil {
		req.DrainAfterAnswer = req.mayHaveLongBody()
		return err
	}
	view.Close()
	req.Server.callers.add(req.Principal)
	req.Server.Requests.Trust(&req.hold)
	return nil
}

// isStranger reports whether this replica has accounts and does not know the caller. It does not wait for the leader.
func (req *Request) isStranger() bool {
	req.identify(server.Stale)
	if req.Server.callers.has(req.Principal) {
		return false
	}
	view, err := req.Server.Node.Read(req.HTTP.Context(), server.ReadOptions{Level: server.Stale, Principal: req.Principal})
	if err != nil {
		return true
	}
	view.Close()
	req.Server.callers.add(req.Principal)
	return false
}

// recentCallers remembers for up to callerMemory which principals were signed in. It saves a busy client a view for
// each request, and grants no right. It is safe for concurrent use.
type recentCallers struct {
	mu         sync.Mutex
	principals map[string]bool
	expires    time.Time // of all principals together
}

func (c *recentCallers) has(principal string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.principals[principal] && time.Now().Before(c.expires)
}

func (c *recentCallers) add(principal string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now := time.Now(); !now.Before(c.expires) {
		c.principals = map[string]bool{}
		c.expires = now.Add(callerMemory)
	}
	c.principals[principal] = true
}
