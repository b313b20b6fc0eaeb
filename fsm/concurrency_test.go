package fsm

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"
)

// One goroutine applies, one flushes, many read, and others send snapshots to another node, which is read too. Each
// list always has pairs of entries: an odd count shows a torn view.
func TestConcurrency(t *testing.T) {
	leader, follower := newNode(t), newNode(t)
	follower.do(addCommand("list0", "x"), addCommand("list0", "x")) // replaced by what it receives
	rounds := 300
	if testing.Short() {
		rounds = 30
	}
	const onlyForward, mayGoBack = true, false // a snapshot can take the follower to an earlier rev
	var stop atomic.Bool
	var readers, others sync.WaitGroup
	for i := range 4 {
		readers.Go(func() { readPairs(t, leader.r, &stop, i, onlyForward) })
		readers.Go(func() { readPairs(t, follower.r, &stop, i, mayGoBack) })
	}
	others.Go(func() {
		for !stop.Load() {
			if err := leader.r.Flush(); err != nil {
				t.Error(err)
			}
		}
	})
	others.Go(func() {
		for !stop.Load() {
			index, _ := leader.r.Applied()
			if err := leader.snapshot(index); err != nil {
				t.Error(err)
			}
			if err := installSnapshot(leader, follower); err != nil {
				t.Error(err)
			}
		}
	})
	others.Go(func() {
		for !stop.Load() {
			follower.r.Hash()
			if _, _, err := follower.r.Durable(); err != nil {
				t.Error(err)
			}
		}
	})

	// Meanwhile apply 20 log entries a round. Each adds a pair to one of seven lists.
	waiter := make(chan error, 1)
	go func() { waiter <- leader.r.WaitRev(context.Background(), uint64(rounds*20)) }()
	for i := range rounds {
		var logs []*raft.Log
		for j := range 20 {
			name := fmt.Sprint("list", (i+j)%7)
			logs = append(logs, leader.append(todoCommand(addOp(name, strings.Repeat("x", j)), addOp(name, "y"))))
		}
		leader.r.ApplyBatch(logs)
	}
	if err := <-waiter; err != nil {
		t.Error(err)
	}

	// After a last snapshot, both nodes have the same state.
	stop.Store(true)
	readers.Wait()
	others.Wait()
	leader.flushAndCheck()
	if err := installSnapshot(leader, follower); err != nil {
		t.Fatal(err)
	}
	wantSameState(t, leader, follower)
	follower.flushAndCheck()
}

// readPairs reads seven lists in turn until it is stopped, while a writer adds entries to them in pairs. Each view must
// show an even number of entries that matches the list's counters, or it has seen half of a command. If forward is set,
// the rev must also never fall from one view to the next.
func readPairs(t *testing.T, r *Replica, stop *atomic.Bool, firstList int, forward bool) {
	lastRev := uint64(0)
	for i := firstList; !stop.Load(); i++ {
		v, err := r.View()
		if err != nil {
			t.Error(err)
			return
		}
		name := fmt.Sprint("list", i%7)
		list, ok := v.List(name)
		count := 0
		for q := (Query{Limit: 100, Date: "2018-12-19"}); ; { // all entries have this date
			page, more := v.Entries(name, q)
			count += len(page)
			if !more {
				break
			}
			q.After = Position{page[len(page)-1].Date, page[len(page)-1].ID}
		}
		if ok && (list.Entries != uint64(count) || count%2 != 0 || list.LastID != uint64(count)) {
			t.Errorf("%s has %d entries and counts %d, want the same even number", name, count, list.Entries)
		}
		if forward && v.Rev() < lastRev {
			t.Errorf("rev %d after %d", v.Rev(), lastRev)
		}
		lastRev = v.Rev()
		v.Close()
	}
}

// A view keeps its state during later commands and flushes.
func TestViewIsFrozen(t *testing.T) {
	n := newNode(t)
	n.do(addCommand("bob", "one"))
	views := []*View{n.view()} // one view before a flush, and one after it
	n.flushAndCheck()
	views = append(views, n.view())

	// A new view in the middle of the next flush shows the later commands.
	n.do(addCommand("bob", "two"), todoCommand(titleOp("bob", 1, "uno")))
	n.r.store.Step = func(step string) {
		if v := n.view(); step == "flush: the rows are frozen" || step == "flush: the rows are in the file" {
			if page, _ := v.Entries("bob", Query{Limit: 9}); len(page) != 2 || page[0].Title != "uno" {
				t.Errorf("at %q the view has %+v, want two entries that begin with uno", step, page)
			}
			v.Close()
		}
	}
	n.flushAndCheck()

	// The two old views do not.
	for i, v := range views {
		page, _ := v.Entries("bob", Query{Limit: 9})
		if e, ok := v.Entry("bob", 1); v.Rev() != 1 || len(page) != 1 || !ok || e.Title != "one" || page[0] != e {
			t.Errorf("view %d at rev %d shows %+v, want rev 1 and only the entry one", i, v.Rev(), page)
		}
		v.Close()
	}
}
