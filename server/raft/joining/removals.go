package joining

import (
	"context"
	"slices"
	"sync"

	"todod/server/datadir"
	"todod/server/raft/peer"
)

// Removals collects the members' reports of nodes that were removed while this node was down. Without them this node would admit
// a removed node until it has caught up. It asks all members at startup, and each member that becomes reachable again. These
// requests need no admission. Otherwise nodes that start together would wait for each other.
type Removals struct {
	mu        sync.Mutex
	reporters map[string][]string // data folder of a removed node -> data folders of the members that report it
	unasked   map[string]bool     // the members, by ID, that have not answered since this node started
	asked     chan struct{}       // closed once all were asked
	own       map[string]bool     // the members, by ID, that report the removal of this node
}

// NewRemovals returns a Removals for the members known at startup. If there are any, Removed waits for the first Ask.
func NewRemovals(members map[string]datadir.Peer) *Removals {
	r := &Removals{reporters: map[string][]string{}, unasked: map[string]bool{}, asked: make(chan struct{}), own: map[string]bool{}}
	for id := range members {
		r.unasked[id] = true
	}
	if len(members) == 0 {
		close(r.asked)
	}
	return r
}

// Unasked reports whether a member has not answered since this node started.
func (r *Removals) Unasked(id string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.unasked[id]
}

// Ask asks the members at addrs, or all members, which nodes were removed. It returns when all have answered or ctx ends.
func (r *Removals) Ask(ctx context.Context, ask Asker, cluster string, members map[string]datadir.Peer, addrs []string) {
	var folders []string
	addrsGiven := len(addrs) > 0
	for _, m := range members {
		folders = append(folders, m.Folder)
		if !addrsGiven && m.Raft != "" {
			addrs = append(addrs, m.Raft)
		}
	}

	var requests sync.WaitGroup
	for _, addr := range addrs {
		requests.Go(func() {
			responder, answer, err := ask.ask(ctx, addr, Secret{}, Question{Members: folders})
			// Count only a member of this cluster that has the expected key, and that knows the removals already.
			if err == nil && answer.Removed != nil && responder.ClusterID == cluster && members[responder.Node].Folder == responder.Folder {
				r.recordReport(responder, answer.Removed)
			}
		})
	}
	requests.Wait()
	r.EndWait()
}

// EndWait lets Removed answer before the first Ask has returned. Later answers of the members still count.
func (r *Removals) EndWait() {
	r.mu.Lock()
	defer r.mu.Unlock()
	select {
	case <-r.asked:
	default:
		close(r.asked)
	}
}

func (r *Removals) recordReport(who peer.Identity, removed []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.unasked, who.Node)
	for _, folder := range removed {
		if !slices.Contains(r.reporters[folder], who.Folder) {
			r.reporters[folder] = append(r.reporters[folder], who.Folder)
		}
	}
}

// Removed reports whether a member has reported the removal of the node with a data folder. One report is enough, because removal
// is permanent. A removed node may lie, so a reporter is ignored if it has more reports against it than the node it accuses, or
// if known, the caller's own record of removals, returns true for it.
func (r *Removals) Removed(ctx context.Context, folder string, known func(folder string) bool) bool {
	select {
	case <-r.asked:
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.reporters[folder], func(reporter string) bool {
		return len(r.reporters[reporter]) <= len(r.reporters[folder]) && !known(reporter)
	})
}

// OfThisNode records a member's report that this node was removed. It reports whether a majority of the other voters agree.
func (r *Removals) OfThisNode(by string, voters []string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.own[by] = true
	agree := 0
	for _, id := range voters {
		if r.own[id] {
			agree++
		}
	}
	return agree > len(voters)/2
}
