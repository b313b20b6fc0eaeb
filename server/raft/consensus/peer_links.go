package consensus

import (
	"slices"
	"strings"
	"time"
)

// A ping names the members that the sender does not reach, and the pong names those that the receiver does reach.
// So a node can tell a link that is down from a member that is down.

// linkDownAfter is how long only other nodes must reach a member before the link counts as down. Nodes notice the loss
// or the return of a member up to a connection's timeout and a ping apart.
const linkDownAfter = 2 * DownAfter

// sighting is a period in which other nodes reached a member, and this node did not.
type sighting struct{ first, last time.Time }

func (s sighting) continues() bool { return time.Since(s.last) < DownAfter }

// noteReachedByOthers records that another node reaches a member that this node has lost.
func (h *peerHealth) noteReachedByOthers(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.nodes[id]
	if p == nil {
		return
	}

	if !p.sighting.continues() {
		p.sighting.first = time.Now()
	}
	p.sighting.last = time.Now()
}

// unreached returns the IDs of the members to which the link is down, with spaces between them. A link is down once
// a sighting, a period in which only other nodes reach the member, has lasted for linkDownAfter.
func (h *peerHealth) unreached() string {
	h.mu.Lock()
	defer h.mu.Unlock()

	var ids []string
	for id, p := range h.nodes {
		lasted := p.sighting.last.Sub(p.sighting.first)
		if p.sighting.continues() && lasted >= linkDownAfter {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return strings.Join(ids, " ")
}
