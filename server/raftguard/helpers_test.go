package raftguard

import ()

// fakeReplica is a replica whose last applied entry has this index and term.
type fakeReplica struct{ index, term uint64 }

func (r fakeReplica) LastEntry() (index, term uint64) { return r.index, r.term }
func (r fakeReplica) Applied() (index, rev uint64)    { return r.index, r.index }
