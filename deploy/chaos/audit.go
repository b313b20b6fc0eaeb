package main

import (
	"hash/crc32"
	"path/filepath"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/raft/raftlog"
)

// audit checks the committed entries in the logs of stopped nodes. They must be identical on all nodes, terms must never
// decrease, and each term must have only one leader.
type audit struct {
	r       *run
	entries map[uint64]entry
	opened  map[uint64]string // the leader that opened each term
	refused int               // committed proposals of an earlier term, which the replicas refuse
}

// entry summarises a log entry.
type entry struct {
	term uint64
	sum  uint32
	by   string // the node whose log it was first seen in
}

// read audits the committed part of a stopped node's log.
func (a *audit) read(n *node) {
	commit := a.r.watch.committed(n)
	s, err := raftlog.OpenReadOnly(filepath.Join(n.Data, n.ID))
	if err != nil || s == nil {
		a.r.fatal("read the log of %s: %v", n.ID, err)
	}
	defer s.Close()
	first, err := s.FirstIndex()
	a.r.must(err)
	last, err := s.LastIndex()
	a.r.must(err)
	term := uint64(0)
	for i := max(first, 1); i <= min(last, commit); i++ {
		var l raft.Log
		if err := s.GetLog(i, &l); err != nil {
			a.r.fatal("read index %d of the log of %s, which has %d to %d: %v", i, n.ID, first, last, err)
		}
		if l.Term < term {
			a.r.fatal("the log of %s goes from term %d back to term %d at index %d", n.ID, term, l.Term, i)
		}
		term = l.Term
		a.note(n, &l)
	}
}

func (a *audit) note(n *node, l *raft.Log) {
	now := entry{l.Term, crc32.ChecksumIEEE(append([]byte{byte(l.Type)}, l.Data...)), n.ID}
	if was, known := a.entries[l.Index]; known {
		if was.term != now.term || was.sum != now.sum {
			a.r.violation("index %d is committed and differs: at %s it is of term %d, at %s of term %d (sums %x and %x)",
				l.Index, was.by, was.term, n.ID, now.term, was.sum, now.sum)
		}
		return
	}

	a.entries[l.Index] = now
	if l.Type != raft.LogCommand {
		return
	}

	stamp, commands, err := machine.DecodeLogEntry(l.Data)
	if err != nil || stamp.Term > l.Term {
		a.r.violation("index %d at %s is of term %d and says that it was proposed in term %d: %v", l.Index, n.ID, l.Term, stamp.Term, err)
	}
	if stamp.Term != 0 && stamp.Term < l.Term {
		a.refused++
	}

	for _, c := range commands {
		if c.Type != fsm.TypeTerm || stamp.Term != l.Term || len(c.Payload) == 0 {
			continue
		}

		// The same leader may propose it again.
		by := string(c.Payload[:min(len(c.Payload), 1+int(c.Payload[0]))])
		if other, known := a.opened[l.Term]; known && other != by {
			a.r.violation("term %d is opened by two leaders: %q and %q", l.Term, other, by)
		}
		a.opened[l.Term] = by
	}
}
