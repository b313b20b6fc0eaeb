package server

import (
	"fmt"
	"hash/maphash"
	"sync"

	"github.com/hashicorp/raft"

	"todod/server/raft/raftguard"
)

// position is the index and the term of a log entry.
type position = raftguard.Position

// logRules checks two rules of Raft while a story runs, so that a fault shows without a crash at the right moment.
//
//  1. Log Matching (the thesis, figure 3.2): two nodes that hold the same index and term hold the same entry, and the
//     same ones before it. A message counts as a part of its sender's log.
//  2. A node keeps each entry that it has acknowledged, in its log or its replica, unless a newer leader replaces it.
//
// Each cluster has its own logRules. The methods may be called concurrently.
type logRules struct {
	report func(format string, args ...any) // called for the first violation

	mu      sync.Mutex
	ended   bool                    // a rule was broken, or the story makes a disk forget
	entries map[position]knownEntry // all that any node has held
	folders map[string]*progress    // by the ID of a node's folder, so a wiped node begins again
}

// knownEntry is a log entry as it was first seen. Equal terms before equal entries make all earlier entries equal.
type knownEntry struct {
	content    uint64 // a hash of the type and the data
	termBefore uint64 // of the previous entry
	seenAt     string
}

// progress has, for each leader's term, the last entries that a node was sent and that it has acknowledged.
type progress struct {
	sent, acknowledged map[uint64]position
}

func newLogRules(report func(string, ...any)) *logRules {
	return &logRules{report: report, entries: map[position]knownEntry{}, folders: map[string]*progress{}}
}

// end stops the checks.
func (r *logRules) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended = true
}

// violate reports a broken rule, unless the checks have ended. The caller holds mu.
func (r *logRules) violate(format string, args ...any) {
	if !r.ended {
		r.ended = true
		r.report(format, args...)
	}
}

// checkMatching records consecutive entries that follow an entry of the given term, and checks rule 1.
func (r *logRules) checkMatching(seenAt string, termBefore uint64, entries []*raft.Log) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, entry := range entries {
		at := position{Index: entry.Index, Term: entry.Term}
		content := maphash.Bytes(listSeed, entry.Data) + uint64(entry.Type)

		known, isKnown := r.entries[at]
		switch {
		case !isKnown:
			r.entries[at] = knownEntry{content, termBefore, seenAt}
		case known.content != content:
			r.violate("entry %d of term %d differs between %s and %s", at.Index, at.Term, known.seenAt, seenAt)
		case known.termBefore != termBefore:
			r.violate("entry %d of term %d follows term %d in %s, but term %d in %s",
				at.Index, at.Term, known.termBefore, known.seenAt, termBefore, seenAt)
		}
		termBefore = entry.Term
	}
}

// progressOf returns the progress of a folder. The caller holds mu.
func (r *logRules) progressOf(folder string) *progress {
	if r.folders[folder] == nil {
		r.folders[folder] = &progress{sent: map[uint64]position{}, acknowledged: map[uint64]position{}}
	}
	return r.folders[folder]
}

// noteSent records that the leader of a term has sent a node its log up to an entry.
func (r *logRules) noteSent(folder string, term uint64, last position) {
	r.mu.Lock()
	defer r.mu.Unlock()
	advance(r.progressOf(folder).sent, term, last)
}

// noteAcknowledged records that a node has told the leader of a term that it holds the log up to an entry.
func (r *logRules) noteAcknowledged(folder string, term uint64, last position) {
	r.mu.Lock()
	defer r.mu.Unlock()
	advance(r.progressOf(folder).acknowledged, term, last)
}

func advance(byTerm map[uint64]position, term uint64, last position) {
	if last.Index > byTerm[term].Index {
		byTerm[term] = last
	}
}

// checkKept checks rule 2 for a node. holds reports whether the node has an entry. No message can be recorded
// meanwhile, and so no leader can begin to replace an entry.
func (r *logRules) checkKept(id, folder string, holds func(position) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	node := r.progressOf(folder)
	for term, acknowledged := range node.acknowledged {
		if holds(acknowledged) {
			continue
		}
		mustKeep := acknowledged
		for newerTerm, sent := range node.sent {
			if newerTerm > term {
				mustKeep = r.unreplaced(mustKeep, sent)
			}
		}
		if mustKeep.Index > 0 && !holds(mustKeep) {
			r.violate("%s lacks entry %d of term %d, which it has acknowledged", id, mustKeep.Index, mustKeep.Term)
		}
	}
}

// unreplaced returns the last entry of one log that a newer leader's log does not replace. Each log is given by its
// last entry. The caller holds mu.
func (r *logRules) unreplaced(own, newer position) position {
	index := min(own.Index, newer.Index)
	ownPart, newerPart := r.earlier(own, index), r.earlier(newer, index)
	if ownPart == newerPart { // one log continues the other
		return own
	}
	for ownPart != newerPart {
		index--
		ownPart, newerPart = r.earlier(ownPart, index), r.earlier(newerPart, index)
	}
	return ownPart
}

// earlier returns the entry at an index of the log that ends with last. The caller holds mu.
func (r *logRules) earlier(last position, index uint64) position {
	for last.Index > index {
		last = position{Index: last.Index - 1, Term: r.entries[last].termBefore}
	}
	return last
}

// rulesOf returns the checks of a cluster. A story has several clusters if a new node first runs alone.
func (w *world) rulesOf(cluster string) *logRules {
	rules, _ := w.rules.LoadOrStore(cluster, newLogRules(w.errorf))
	return rules.(*logRules)
}

// checkKeptEntries checks that a node still holds what it has acknowledged. A node that is down is not checked.
func (w *world) checkKeptEntries(id string) {
	p := w.connect(id)
	if p == nil {
		return
	}
	g := p.node.group()
	if g == nil {
		return
	}

	identity := p.node.identity()
	w.rulesOf(p.node.ClusterID()).checkKept(id, identity.Folder, func(entry position) bool {
		term, err := g.termOf(entry.Index) // the log comes first, because entries move from it to the replica
		if err == nil && term == entry.Term {
			return true
		}
		applied, _ := g.replica.Applied()
		hasClosed := p.isDead() || g.Context().Err() != nil
		return applied >= entry.Index || hasClosed
	})
}

// storyLog is a node's log in a story. It checks the entries that are stored, and may pause a sender's read.
type storyLog struct {
	raft.LogStore
	w     *world
	id    string
	rules *logRules
}

func (l storyLog) IsMonotonic() bool { return true }

func (l storyLog) GetLog(index uint64, entry *raft.Log) error {
	l.w.pauseIfAsked(l.id)
	return l.LogStore.GetLog(index, entry)
}

func (l storyLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs checks the entries before any other node can get them from this log. It skips those of a killed node, whose
// folder is rolled back.
func (l storyLog) StoreLogs(entries []*raft.Log) error {
	var before raft.Log
	knowsTermBefore := entries[0].Index == 1 || l.LogStore.GetLog(entries[0].Index-1, &before) == nil
	if knowsTermBefore && !l.w.net.killed(raftAddrOf(l.id)) {
		l.rules.checkMatching(fmt.Sprint("the log of ", l.id), before.Term, entries)
	}
	return l.LogStore.StoreLogs(entries)
}
