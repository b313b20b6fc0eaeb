package raftlog

import "encoding/binary"

// CurrentVote returns the current term, and the candidate that got this node's vote in it, or "".
func (l *Log) CurrentVote() (term uint64, candidate string) {
	l.hard.mu.Lock()
	votedIn, votedFor := l.hard.values[string(voteTermKey)], l.hard.values[string(voteKey)]
	l.hard.mu.Unlock()

	// The term is read last. It rises before Set pairs a new candidate with the term of the old vote.
	term = l.Term.Load()
	if votedIn == nil || binary.BigEndian.Uint64(votedIn) != term {
		return term, ""
	}
	return term, string(votedFor)
}
