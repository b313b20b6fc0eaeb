package e2e_test

import (
	"fmt"

	"todod/httpapi/api"
)

// raftLog finds a write in a node's log, and then cuts that log.
func (d *day) raftLog() {
	ctx := d.t.Context()
	node := d.next()
	at, err := d.c.At(node.HTTP)
	d.ok(err)
	before, err := at.RaftLog(ctx, 0, 1)
	d.ok(err)
	d.entry(at.AddEntry(ctx, d.list("raft"), api.NewEntry{Title: "In the log"}, api.WriteOptions{}))

	var added uint64
	waitFor(d.t, "the add to be applied", func() error {
		log, err := at.RaftLog(ctx, before.LastIndex+1, 100)
		for _, e := range log.Entries {
			if e.Operations["add"] == 1 && e.Index <= log.Applied {
				added = e.Index
				return nil
			}
		}
		return fmt.Errorf("got %+v, %v", log, err)
	})

	var snapshot api.Snapshot
	waitFor(d.t, "a snapshot", func() (err error) {
		snapshot, err = at.TakeSnapshot(ctx)
		return err
	})
	after, err := at.RaftLog(ctx, 1, 1)
	d.ok(err)
	if snapshot.ID != node.ID || snapshot.Index < added || after.FirstIndex < added {
		d.t.Errorf("got the snapshot %+v and the log %+v, want both to reach entry %d", snapshot, after, added)
	}
}
