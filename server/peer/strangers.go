package peer

import (
	"net"
	"slices"
)

// Limits on concurrent handshakes, in total and per host. Members' hosts are exempt from maxPerHost.
const (
	maxGreets  = 256
	maxPerHost = 16
)

// greet is a connection during its handshake.
type greet struct {
	net.Conn
	host string
}

// makeRoom closes an older handshake if there are too many, so that idle strangers cannot lock members out. It returns false if
// there is no room for host. A stranger never evicts a caller from a member's host.
func (p *Port) makeRoom(host string) bool {
	same, stranger, from := -1, -1, 0
	for i, g := range p.greets {
		if g.host == host {
			if from++; same < 0 {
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
	case len(p.greets) < maxGreets:
		return true
	case stranger >= 0:
		replace = stranger
	case member:
		replace = 0
	default:
		return false
	}
	p.greets[replace].Close()
	p.greets = slices.Delete(p.greets, replace, replace+1)
	return true
}

// greeted ends the handshake of a connection. peer is the member that called, "" for a stranger.
func (p *Port) greeted(conn net.Conn, peer string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, g := range p.greets {
		if g.Conn == conn {
			p.greets = slices.Delete(p.greets, i, i+1)
			if peer != "" {
				p.hosts[g.host] = peer
			}
			return
		}
	}
}
