package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"todod/deploy/chaos/history"
	"todod/httpapi/api"
)

// How many entries a mover works on at a time, and its pause after each change. The pause limits the entries to check.
const (
	keeps      = 8
	moverPause = 50 * time.Millisecond
	firstDate  = "2100-01-01"
)

// mover is a client that moves, deletes, restores, undoes and completes daily repeating entries. No other client changes its
// lists, so it knows where each entry must be. After a change with an unknown outcome, an entry may be in either place, and the
// mover stops changing it.
type mover struct {
	l      *load
	lists  []string
	random *rand.Rand
	all    []*trackedEntry
	work   []*trackedEntry // the entries in use, whose place is known
}

// place is the location of an entry. An empty List means that it does not exist. ID 0 matches any ID.
type place struct {
	List  string
	ID    uint64
	Trash bool
	Date  string
}

// trackedEntry is an entry and the places where it may be: the last known one, and another after an unknown outcome.
type trackedEntry struct {
	title  string
	may    []place
	was    place  // before its last change
	rev    uint64 // of its last change
	undone bool   // whether that change was undone
}

// startMover starts a mover.
func (l *load) startMover() *mover {
	k := &mover{l: l, random: rand.New(rand.NewPCG(l.r.opt.seed, 1<<33+uint64(l.part)))}
	for _, c := range "abc" {
		k.lists = append(k.lists, fmt.Sprintf("kept-%d-%c", l.part, c))
	}
	l.done.Go(func() {
		for l.ctx.Err() == nil {
			k.step(fmt.Sprintf("kept.%d.%d", l.part, len(k.all)))
			l.r.sleep(moverPause)
		}
	})
	return k
}

// step adds, changes or reads one entry. title must be unused.
func (k *mover) step(title string) {
	if len(k.work) < keeps || k.random.IntN(10) == 0 {
		e := &trackedEntry{title: title, may: []place{{}}}
		k.all, k.work = append(k.all, e), append(k.work, e)
		list := k.lists[k.random.IntN(len(k.lists))]
		k.send("add", e, place{List: list, Date: firstDate}, func(ctx context.Context, c *api.Client) (uint64, api.Meta, error) {
			added, meta, err := c.AddEntry(ctx, list, api.NewEntry{
				Title: e.title,
				Date:  firstDate,
				More:  api.More{Repeat: "FREQ=DAILY"},
			}, api.WriteOptions{})
			return added.ID, meta, err
		})
	} else {
		k.change(k.work[k.random.IntN(keeps)])
	}
	k.work = slices.DeleteFunc(k.work, func(e *trackedEntry) bool { return len(e.may) > 1 || e.may[0] == place{} })
	if len(k.work) > keeps {
		k.work = k.work[1:]
	}
}

// change changes an entry, or reads it.
func (k *mover) change(e *trackedEntry) {
	at := e.may[0]
	next := at
	switch kind := k.random.IntN(6); {
	case kind == 0:
		k.undo(e)
	case kind == 1:
		k.checkPlace(e)
	case at.Trash:
		next.Trash = false
		k.send("restore", e, next, func(ctx context.Context, c *api.Client) (uint64, api.Meta, error) {
			_, meta, err := c.RestoreEntry(ctx, at.List, at.ID, api.WriteOptions{})
			return at.ID, meta, err
		})
	case kind == 2:
		next.Trash = true
		k.send("delete", e, next, func(ctx context.Context, c *api.Client) (uint64, api.Meta, error) {
			meta, err := c.DeleteEntry(ctx, at.List, at.ID, api.WriteOptions{})
			return at.ID, meta, err
		})
	case kind == 3:
		done := true
		next.Date = nextDay(at.Date)
		k.send("complete", e, next, func(ctx context.Context, c *api.Client) (uint64, api.Meta, error) {
			_, meta, err := c.PatchEntry(ctx, at.List, at.ID, api.EntryPatch{Done: &done}, api.WriteOptions{})
			return at.ID, meta, err
		})
	default:
		for next.List == at.List {
			next.List = k.lists[k.random.IntN(len(k.lists))]
		}
		next.ID = 0
		k.send("move", e, next, func(ctx context.Context, c *api.Client) (uint64, api.Meta, error) {
			moved, meta, err := c.MoveEntry(ctx, at.List, at.ID, next.List, api.WriteOptions{})
			return moved.ID, meta, err
		})
	}
}

// undo undoes the last change of an entry. Undoing the same change twice must fail.
func (k *mover) undo(e *trackedEntry) {
	what, next, rev, again := "undo", e.was, e.rev, e.undone
	if again {
		what, next = "undo again", e.may[0]
	} else if e.was == (place{}) { // the entry was added
		next = e.may[0]
		next.Trash = true
	}
	outcome := k.send(what, e, next, func(ctx context.Context, c *api.Client) (uint64, api.Meta, error) {
		_, meta, err := c.Undo(ctx, rev, api.WriteOptions{})
		return next.ID, meta, err
	})
	if outcome == history.Done {
		if again {
			k.l.r.violation("rev %d, of %s, was undone twice", rev, e.title)
		}
		e.rev, e.undone = rev, true // the undo itself is not undone
	}
}

// checkPlace reads an entry at its expected place.
func (k *mover) checkPlace(e *trackedEntry) {
	ctx, cancel := context.WithTimeout(context.Background(), tryTimeout)
	defer cancel()
	at := e.may[0]
	got, _, err := k.client().Entry(ctx, at.List, at.ID, api.ReadOptions{})
	switch {
	case errors.Is(err, api.CodeNotFound) || errors.Is(err, api.CodeMoved):
		if !at.Trash {
			k.l.r.violation("%s must be at %+v: %v", e.title, at, err)
		}
	case err == nil && (at.Trash || got.Title != e.title || got.Date != at.Date):
		k.l.r.violation("%s must be at %+v, and a read there gives %+v", e.title, at, got)
	}
}

// client returns a client that tries the current members in random order.
func (k *mover) client() *api.Client {
	all := addrs(k.l.r.members())
	k.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	c, err := api.NewClient(all, api.Options{PerTry: tryTimeout, Transport: k.l.web.client.Transport})
	k.l.r.must(err)
	return c
}

// send makes a change that should move an entry to next, and records the outcome. do returns the entry's id at next.
func (k *mover) send(what string, e *trackedEntry, next place, do func(context.Context, *api.Client) (uint64, api.Meta, error)) string {
	ctx, cancel := context.WithTimeout(context.Background(), insistTimeout)
	defer cancel()
	id, meta, err := do(ctx, k.client())
	outcome := history.Unknown
	if err == nil {
		outcome, next.ID = history.Done, id
		k.l.r.count("kept: "+what, 1)
	} else if fail := api.AsError(err); fail != nil {
		if fail.Outcome == api.NotApplied {
			outcome = history.NotApplied
		}
		switch fail.Status {
		case http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden,
			http.StatusNotFound, http.StatusUnprocessableEntity, http.StatusInternalServerError:
			k.l.r.violation("%s of %s, which is at %+v: %d %v", what, e.title, e.may, fail.Status, err)
		}
	}
	k.l.r.countWrite(outcome)
	e.settle(outcome, next, meta.Index)
	return outcome
}

// settle records the outcome of a change that should have moved the entry to next.
func (e *trackedEntry) settle(outcome string, next place, rev uint64) {
	switch outcome {
	case history.Done:
		e.was, e.may, e.rev, e.undone = e.may[0], []place{next}, rev, false
	case history.Unknown:
		e.may = append(e.may, next)
	}
}

// mismatch returns a finding if found does not match the entry's expected places, or "".
func (e *trackedEntry) mismatch(found []place) string {
	if len(found) > 1 {
		return fmt.Sprintf("%s is there %d times: %+v", e.title, len(found), found)
	}
	is := append(found, place{})[0]
	for _, may := range e.may {
		if may.ID == 0 {
			may.ID = is.ID
		}
		if may == is {
			return ""
		}
	}
	return fmt.Sprintf("%s must be at %+v, and is at %+v", e.title, e.may, is)
}

func nextDay(date string) string {
	t, _ := time.Parse(time.DateOnly, date) // this program generated the date
	return t.AddDate(0, 0, 1).Format(time.DateOnly)
}

// checkMover compares a mover's lists on every node with the expected state. The load must have ended.
func (r *run) checkMover(k *mover) {
	ctx, cancel := r.timeoutContext()
	defer cancel()

	for _, n := range r.members() {
		c, found, stale := r.client(n), map[string][]place{}, api.ReadOptions{Consistency: "stale"}
		for _, list := range k.lists {
			for e, err := range c.AllEntries(ctx, list, api.EntriesQuery{Limit: 1000}, stale) {
				r.must(err)
				found[e.Title] = append(found[e.Title], place{e.List, e.ID, false, e.Date})
			}
			for e, err := range c.AllTrash(ctx, list, stale) {
				if errors.Is(err, api.CodeNotFound) {
					break // the list was never used
				}
				r.must(err)
				found[e.Title] = append(found[e.Title], place{e.List, e.ID, true, e.Date})
			}
		}

		for _, e := range k.all {
			if text := e.mismatch(found[e.title]); text != "" {
				r.violation("at %s %s", n.ID, text)
			}
		}
	}
}
