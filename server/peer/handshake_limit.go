package peer

import (
	"net"
	"slices"
)

// Limits on concurrent handshakes, in total and per host. Members' hosts are exempt from maxPerHost.
const (
	maxHandshakes = 256
	maxPerHost    = 16
)

// pendingConn is a connection during its handshake.
type pendingConn struct {
	net.Conn
	host string
}

// makeRoom closes an older handshake if there are too many, so that idle strangers cannot lock members out. It returns false if
// there is no room for host. A stranger never evicts a caller from a member's host.
func (p *Port) makeRoom(host string) bool {
	same, stranger := -1, -1 // indexes in p.pending, which has the oldest first
	from := 0
	for i, g := range p.pending {
		if g.host == host {
			from++
			if same < 0 {
				same = i
			}
		}
		if stranger < 0 && p.hosts[g.host] == "" {
			stranger = i
		}
	}

	replace := -1
	member := p.hosts[host] != ""
	switch {
	case !member && from >= maxPerHost:
		replace = same
	case len(p.pending) < maxHandshakes:
		return true
	case stranger >= 0:
		replace = stranger
	case member:
		replace = 0
	default:
		return false
	}

	p.pending[replace].Close()
	p.pending = slices.Delete(p.pending, replace, replace+1)
	return true
}

// endHandshake ends the handshake of a connection. peer is the member that called, "" for a stranger.
func (p *Port) endHandshake(conn net.Conn, peer string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, g := range p.pending {
		if g.Conn == conn {
			p.pending = slices.Delete(p.pending, i, i+1)
			if peer != "" {
				p.hosts[g.host] = peer
			}
			return
		}
	}
}
