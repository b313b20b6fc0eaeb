package peer

import (
	"cmp"
	"slices"
	"sync"
)

// Source is the origin of a node's address.
type Source int

// The sources, in the order in which their addresses are tried. The log comes before the node's advertised address, so that a
// process on a copied data folder cannot displace a live original.
const (
	Answered   Source = iota // the node answered there last
	Logged                   // the log has it
	Advertised               // the node names it in its handshakes
	Heard                    // another node knows it
	Unapplied                // a log entry has it, which the replica lacked at the start
	sources
)

// hints holds each node's candidate addresses, one per source. The handshake verifies which node answers at an address.
type hints struct {
	mu    sync.Mutex
	nodes map[string]*[sources]string
}

func (h *hints) learn(id string, from Source, addr string) (news bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	node := h.nodes[id]
	if node == nil {
		node = new([sources]string)
		h.nodes[id] = node
	}
	news = node[from] != addr
	node[from] = addr
	return news
}

// addresses returns the addresses of a node without duplicates, the most trusted one first.
func (h *hints) addresses(id string) (addrs []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if node := h.nodes[id]; node != nil {
		for _, addr := range node {
			if addr != "" && !slices.Contains(addrs, addr) {
				addrs = append(addrs, addr)
			}
		}
	}
	return addrs
}

// reassign records that node other answered at an address of node id. It keeps id's advertised and logged addresses, because the
// node may return there or DNS may soon point to it.
func (h *hints) reassign(id, addr, other string) {
	h.mu.Lock()
	if node := h.nodes[id]; node != nil {
		for _, from := range []Source{Answered, Heard} {
			if node[from] == addr {
				node[from] = ""
			}
		}
	}
	h.mu.Unlock()
	h.learn(other, Heard, addr)
}

// advertised returns the address from a node's handshakes, or else the address in the log.
func (h *hints) advertised(id string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	if node := h.nodes[id]; node != nil {
		return cmp.Or(node[Advertised], node[Logged])
	}
	return ""
}
