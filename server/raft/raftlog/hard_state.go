package raftlog

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"todod/fsm/machine"
	"todod/server/raft/raftlog/segment"
)

// The keys in raft.db.
var (
	termKey     = []byte("CurrentTerm")
	voteTermKey = []byte("LastVoteTerm") // the term of the last vote, in format 1
	voteKey     = []byte("LastVoteCand") // the candidate that got it; see wholeVoteMark for format 2
	ownerKey    = []byte("Owner")        // see Claim
	endKey      = []byte("End")          // where the entries ended at a clean stop; empty while the node runs

	// allKeys lists the valid keys. Any other key indicates corruption.
	allKeys = []string{string(termKey), string(voteTermKey), string(voteKey), string(ownerKey), string(endKey)}
)

// hardState is Raft's term and vote. With a flipped bit in one of them a node could vote twice in a term, or return to an old
// one, so each value is stored with a checksum. The values are read when the file is opened and kept in memory. Later damage on
// disk has no effect until the next start detects it.
type hardState struct {
	mu              sync.Mutex
	vote            vote   // the last one that Raft has cast
	withTerm        vote   // stored by SetTermAndVote, and not cast yet
	pendingVoteTerm uint64 // the term of a vote whose candidate Raft has not passed yet

	storing    atomic.Bool // a value is being written
	wholeVotes atomic.Bool // the log has format 2
}

// vote is a node's vote. The zero value is no vote.
type vote struct {
	term      uint64
	candidate string
}

// wholeVoteMark begins a row of format 2, which holds a vote's term and its candidate. No node ID begins with it. The
// row has the old key, because older programs report an unknown key as damage before they look at the log's format.
const wholeVoteMark = 0

// wholeVoteHead is the length of the mark and the term in that row.
const wholeVoteHead = 1 + 8

// errUnknownKey stops a version of Raft that stores more than a term and a vote, before it overwrites either.
var errUnknownKey = errors.New("the hard state has no such key")

// seal appends a checksum to a value. It covers the key too, so that no value is mistaken for another.
func seal(key, value []byte) []byte {
	sealed := append(make([]byte, 0, len(value)+crc32.Size), value...)
	return binary.BigEndian.AppendUint32(sealed, crc32.Update(crc32.Checksum(key, castagnoli), castagnoli, value))
}

// unseal verifies and strips the checksum. It fails with machine.ErrDamaged.
func unseal(key, sealed []byte) ([]byte, error) {
	end := len(sealed) - crc32.Size
	holdsTerm := bytes.Equal(key, termKey) || bytes.Equal(key, voteTermKey)
	wrongSize := holdsTerm && end != 8
	if end < 0 || wrongSize || !bytes.Equal(sealed, seal(key, sealed[:end])) {
		return nil, fmt.Errorf("%s has a wrong checksum: %w", key, machine.ErrDamaged)
	}
	return sealed[:end], nil
}

// readHardState loads the term and the vote from raft.db into memory, and verifies their checksums.
func (l *Log) readHardState() error {
	term, termErr := l.readRow(termKey)
	voteTerm, voteTermErr := l.readRow(voteTermKey)
	candidate, candidateErr := l.readRow(voteKey)
	if err := cmp.Or(termErr, voteTermErr, candidateErr); err != nil {
		return err
	}

	if len(candidate) >= wholeVoteHead && candidate[0] == wholeVoteMark {
		voteTerm, candidate = candidate[1:wholeVoteHead], candidate[wholeVoteHead:]
	}
	if voteTerm != nil {
		l.hard.vote = vote{binary.BigEndian.Uint64(voteTerm), string(candidate)}
	}
	l.Term.now.Store(l.hard.vote.term) // a vote raises the term; see SetTermAndVote
	if term != nil {
		l.Term.now.Store(max(l.hard.vote.term, binary.BigEndian.Uint64(term)))
	}
	return nil
}

// readRow returns the value of a row without its checksum, or nil if there is none.
func (l *Log) readRow(key []byte) ([]byte, error) {
	sealed, err := l.bolt.Get(key)
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return unseal(key, sealed)
}

// Set implements raft.StableStore, which uses it only for a vote. It stores the candidate durably, with the term that
// SetUint64 held back.
func (l *Log) Set(key, candidate []byte) error {
	if !bytes.Equal(key, voteKey) {
		return errUnknownKey
	}

	l.hard.mu.Lock()
	v := vote{l.hard.pendingVoteTerm, string(candidate)}
	isStored := v == l.hard.withTerm
	l.hard.withTerm = vote{}
	l.hard.mu.Unlock()
	if !isStored {
		if err := l.storeVote(v); err != nil {
			return err
		}
	}

	l.hard.mu.Lock()
	defer l.hard.mu.Unlock()
	l.hard.vote = v
	return nil
}

// storeVote writes a vote as one row, or in format 1 as two.
//
// raft-boltdb has no transaction over two keys. A crash between the two writes leaves the new candidate with the term of the
// last vote. That is harmless: the current term is already higher, so Raft refuses all requests of that term. And the new vote
// was not sent. See raftguard/vote_half_written.go for the other order.
func (l *Log) storeVote(v vote) error {
	term := binary.BigEndian.AppendUint64(nil, v.term)
	if l.hard.wholeVotes.Load() {
		return l.store(voteKey, slices.Concat([]byte{wholeVoteMark}, term, []byte(v.candidate)))
	}
	if err := l.store(voteKey, []byte(v.candidate)); err != nil {
		return err
	}
	return l.store(voteTermKey, term)
}

// syncsPerTransaction is the number of syncs in a transaction of bolt: one for the data, and one for the meta page.
const syncsPerTransaction = 2

// store writes one row of the hard state with its checksum, in a transaction of its own. It reports the time of one sync.
func (l *Log) store(key, value []byte) error {
	l.hard.storing.Store(true)
	defer l.hard.storing.Store(false)

	doing := "write the vote"
	if bytes.Equal(key, termKey) {
		doing = "write the term"
	}
	began := time.Now()
	err := l.write(doing, func() error {
		l.opt.Delay(syncsPerTransaction)
		return l.put(key, seal(key, value))
	})
	if err != nil {
		return err
	}
	l.opt.Voted(time.Since(began) / syncsPerTransaction)
	l.opt.Step("hard state: stored " + string(key))
	return nil
}

// put writes a row of raft.db, and counts the transaction in the manifest of the segments.
func (l *Log) put(key, value []byte) error {
	if err := catchBoltPanic(func() error { return l.bolt.Set(key, value) }); err != nil || l.entries == nil {
		return err
	}
	return l.entries.AdvanceStamp()
}

// SetUint64 implements raft.StableStore. It stores the current term durably, and waits while Term is locked. The term
// of a vote is only held in memory until Set has stored the candidate. Otherwise a crash in between would pair the new
// term with the candidate of an earlier vote.
func (l *Log) SetUint64(key []byte, value uint64) error {
	if bytes.Equal(key, voteTermKey) {
		l.hard.mu.Lock()
		defer l.hard.mu.Unlock()
		l.hard.pendingVoteTerm = value
		return nil
	}
	if !bytes.Equal(key, termKey) {
		return errUnknownKey
	}

	if l.Term.Load() == value {
		return nil // before the lock, because a heartbeat's handler gets here while it holds the lock
	}
	l.Term.Lock()
	defer l.Term.Unlock()
	if err := l.store(termKey, binary.BigEndian.AppendUint64(nil, value)); err != nil {
		return err
	}
	l.Term.now.Store(value)
	return nil
}

// SetTermAndVote stores a new term, together with the vote that Raft is about to cast in it. That takes one write, and
// the vote's own Set takes none. Get reports the vote only after that Set, so Raft still decides. In format 1, it stores
// only the term.
func (l *Log) SetTermAndVote(term uint64, candidate []byte) error {
	if !l.hard.wholeVotes.Load() {
		return l.SetTerm(term)
	}
	l.Term.Lock()
	defer l.Term.Unlock()
	v := vote{term, string(candidate)}
	if err := l.storeVote(v); err != nil {
		return err
	}
	l.Term.now.Store(term)

	l.hard.mu.Lock()
	defer l.hard.mu.Unlock()
	l.hard.withTerm = v
	return nil
}

// HasWholeVotes reports whether the log has format 2, in which a term and its vote take one write.
func (l *Log) HasWholeVotes() bool { return l.hard.wholeVotes.Load() }

// Voting reports whether a term or a vote is being stored.
func (l *Log) Voting() bool { return l.hard.storing.Load() }

// lastVote returns the last vote that Raft has stored.
func (l *Log) lastVote() vote {
	l.hard.mu.Lock()
	defer l.hard.mu.Unlock()
	return l.hard.vote
}

// VotedIn reports whether the stored vote has this term.
func (l *Log) VotedIn(term uint64) bool { return l.lastVote().term == term }

// CurrentVote returns the current term, and the candidate that got this node's vote in it, or "".
func (l *Log) CurrentVote() (term uint64, candidate string) {
	v := l.lastVote()
	if term = l.Term.Load(); v.term != term {
		return term, ""
	}
	return term, v.candidate
}

// SetTerm stores the term of a log that Raft has not used yet.
func (l *Log) SetTerm(term uint64) error { return l.SetUint64(termKey, term) }

// Get returns the candidate of the last vote, or raftboltdb.ErrKeyNotFound.
func (l *Log) Get([]byte) ([]byte, error) {
	if v := l.lastVote(); v.candidate != "" {
		return []byte(v.candidate), nil
	}
	return nil, raftboltdb.ErrKeyNotFound
}

// GetUint64 returns the current term or that of the last vote, or raftboltdb.ErrKeyNotFound. Raft recognizes a new log by
// the text of this error.
func (l *Log) GetUint64(key []byte) (uint64, error) {
	term := l.Term.Load()
	if bytes.Equal(key, voteTermKey) {
		term = l.lastVote().term
	}
	if term == 0 {
		return 0, raftboltdb.ErrKeyNotFound
	}
	return term, nil
}

// readEnd returns where the entries ended at the last stop, nil if that was a crash.
func (l *Log) readEnd() (*segment.End, error) {
	value, err := l.readRow(endKey)
	if err != nil || len(value) != 12 { // index (8 bytes) and checksum (4); a crash leaves the value empty
		return nil, err
	}
	return &segment.End{Index: binary.BigEndian.Uint64(value), Sum: binary.BigEndian.Uint32(value[8:])}, nil
}

// writeEnd stores the end of the log. nil marks the node as running.
func (l *Log) writeEnd(end *segment.End) error {
	var value []byte
	if end != nil {
		value = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, end.Index), end.Sum)
	}
	return l.write("write the end of the log", func() error { return l.put(endKey, seal(endKey, value)) })
}
