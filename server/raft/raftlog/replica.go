package raftlog

// ExpectReplica durably announces a replica from another node. Without that, a log that ends before its replica counts as damaged.
// Call it before the replica is put in place, and store only entries that follow the replica afterwards.
func (l *Log) ExpectReplica() error {
	if l.entries == nil {
		return nil
	}
	return l.write("write the log", l.entries.Detach)
}

// checkEnd fails with machine.ErrDamaged if the log has lost entries of its replica, whose last entry is index.
func (l *Log) checkEnd(index uint64) error {
	if l.entries == nil {
		return nil
	}
	err := l.entries.CheckEnd(index)
	if err != nil {
		l.failed.Store(true) // Close must not record this end as the right one
	}
	return err
}
