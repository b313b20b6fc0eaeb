package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"todod/deploy/chaos/history"
	"todod/httpapi/api"
)

// checkTime limits the linearizability check of a history. A timeout is a finding.
const checkTime = 3 * time.Minute

// check checks a part of the run after its load has ended.
func (r *run) check() {
	r.begin("check")
	l := r.load
	l.alarms.check(l.followers[:len(listOwners)])
	l.chores.check()
	l.caldav.check()
	l.guests.check()
	l.album.check()
	l.program.check()

	r.sameHashes()
	for _, b := range l.all {
		r.checkBook(b)
	}
	r.checkMover(l.mover)

	if err := l.regs.Check(history.Registers, checkTime, filepath.Join(r.dir, "registers.html")); err != nil {
		r.violation("registers: %v", err)
	}
	if err := l.keyOps.Check(history.Keys, checkTime, filepath.Join(r.dir, "keys.html")); err != nil {
		r.violation("keys: %v", err)
	}
	if err := l.lists.Check(history.Lists, checkTime, filepath.Join(r.dir, "lists.html")); err != nil {
		r.violation("lists: %v", err)
	}

	l.checkFollowers()
	r.watch.checkLeaders()
	for _, n := range r.all {
		r.must(n.Crashed())
	}
}

// sameHashes waits until all members have applied the same log entry, and compares their hashes.
func (r *run) sameHashes() {
	nodes := r.members()
	r.await("equal hashes on all nodes", func() error {
		var first api.Hash
		for i, n := range nodes {
			h, err := r.client(n).Hash(r.ctx)
			if err != nil {
				return err
			}
			if i == 0 {
				first = h
			}

			if h.Chain == "" || h.Set == "" {
				return fmt.Errorf("%s has an empty hash", n.ID)
			}
			if h.Index == first.Index && h != first {
				r.fatal("%s and %s have diverged at index %d: %+v %+v", nodes[0].ID, n.ID, h.Index, first, h)
			}
			if h != first {
				return fmt.Errorf("%s is at %d, %s at %d", nodes[0].ID, first.Index, n.ID, h.Index)
			}
		}

		return nil
	})
}

// entries reads all entries of a list.
func (r *run) entries(n *node, list, level string) []api.Entry {
	ctx, cancel := r.timeoutContext()
	defer cancel()
	page, _, err := r.client(n).Entries(ctx, list, api.EntriesQuery{Limit: 1000}, api.ReadOptions{Consistency: level})
	if err == nil && page.Next != "" {
		err = errors.New("it has more than one page")
	}
	if err != nil {
		r.fatal("read %s at %s: %v", list, n.ID, err)
	}
	return page.Entries
}

// checkBook resolves unknown outcomes in a book and compares the copies of all nodes.
func (r *run) checkBook(b *book) {
	nodes := r.members()
	var last [2][]api.Entry
	for list := range last {
		last[list] = r.entries(nodes[0], b.listName(list), "linearizable")
	}
	r.load.lists.Settle(b.name, [2]string{rows(last[0]), rows(last[1])})
	for list, all := range last {
		for _, n := range nodes[1:] {
			if other := rows(r.entries(n, b.listName(list), "stale")); other != rows(all) {
				r.violation("%s holds of %s\n%sand %s\n%s", nodes[0].ID, b.listName(list), rows(all), n.ID, other)
			}
		}
		r.checkTitles(b, list, all)
	}
}

// checkTitles reports lost, duplicated and wrongly stored entries by name, which the linearizability checker cannot do.
func (r *run) checkTitles(b *book, list int, all []api.Entry) {
	titles, ids, last := map[string]bool{}, map[uint64]bool{}, uint64(0)
	for _, e := range all {
		if titles[e.Title] {
			r.violation("%s is in %s twice", e.Title, b.listName(list))
		}
		if r.load.refused[e.Title] {
			r.violation("%s was answered as not applied and is in %s", e.Title, b.listName(list))
		}
		if e.ID <= last {
			r.violation("%s has id %d after id %d", b.listName(list), e.ID, last)
		}
		titles[e.Title], ids[e.ID], last = true, true, e.ID
	}
	for _, id := range b.ids[list] {
		if !ids[id] && !b.deleted[list][id] {
			r.violation("entry %d of %s was acknowledged, nobody deleted it, and it is not there", id, b.listName(list))
		}
	}
}

// deleteLists deletes a part's lists so that long runs do not fill the disk. It recreates some to check that IDs are not reused.
func (r *run) deleteLists() {
	ctx, cancel := r.timeoutContext()
	defer cancel()
	for _, list := range []string{r.load.greedyList(), r.load.album.list, r.load.program.list} {
		if _, err := r.client(r.members()...).PurgeList(ctx, list, api.WriteOptions{}); !errors.Is(err, api.CodeNotFound) {
			r.must(err)
		}
	}

	r.delete(probeList)
	r.delete(r.load.keyList())
	for _, list := range r.load.mover.lists {
		r.delete(list)
	}
	for _, s := range r.load.guests.all {
		r.delete(s.name)
	}

	for i, b := range r.load.all {
		for list := range 2 {
			name, ids := b.listName(list), b.ids[list]
			r.delete(name)
			if i > 0 || len(ids) == 0 {
				continue
			}
			if e, _ := r.add(name, "again"); e.ID <= slices.Max(ids) {
				r.violation("%s was deleted and created again, and gave id %d again", name, e.ID)
			}
		}
	}
}

// delete deletes a list, if there is one.
func (r *run) delete(list string) {
	ctx, cancel := r.timeoutContext()
	defer cancel()
	if _, err := r.client(r.members()...).DeleteList(ctx, list, api.WriteOptions{}); !errors.Is(err, api.CodeNotFound) {
		r.must(err)
	}
}

// add adds an entry and returns it with its rev.
func (r *run) add(list, title string) (api.Entry, uint64) {
	ctx, cancel := r.timeoutContext()
	defer cancel()
	e, meta, err := r.client(r.members()...).AddEntry(ctx, list, api.NewEntry{Title: title}, api.WriteOptions{})
	r.must(err)
	return e, meta.Index
}
