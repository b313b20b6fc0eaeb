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
	oldestOfHost, oldestStranger := -1, -1 // indexes in p.pending, which has the oldest first
	countOfHost := 0
	for i, conn := range p.pending {
		if conn.host == host {
			countOfHost++
			if oldestOfHost < 0 {
				oldestOfHost = i
			}
		}
		if oldestStranger < 0 && p.memberHosts[conn.host] == "" {
			oldestStranger = i
		}
	}

	evict := -1
	isMemberHost := p.memberHosts[host] != ""
	switch {
	case !isMemberHost && countOfHost >= maxPerHost:
		evict = oldestOfHost
	case len(p.pending) < maxHandshakes:
		return true
	case oldestStranger >= 0:
		evict = oldestStranger
	case isMemberHost:
		evict = 0 // all are from members' hosts, so the oldest goes
	default:
		return false
	}

	p.pending[evict].Close()
	p.pending = slices.Delete(p.pending, evict, evict+1)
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
				p.memberHosts[g.host] = peer
			}
			return
		}
	}
}
