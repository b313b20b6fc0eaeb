package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"time"

	"todod/httpapi/api"
)

// housemates take turns with the owner at a daily chore. Both complete it again and again, whoever has the turn.
var housemates = []string{"cal", "dot"}

var (
	rotation  = append([]string{owner}, housemates...)
	firstTurn = time.Date(2400, 1, 1, 0, 0, 0, 0, time.UTC) // in the future, so each completion moves the date by one day
)

// chorePause is the time between two completions by one housemate.
const chorePause = 100 * time.Millisecond

// chores checks that each completion passes exactly one turn. The date counts the completions, and so determines the assignee.
type chores struct {
	l    *load
	list string

	mu      sync.Mutex
	added   bool
	turns   map[int]bool // the turns that acknowledged completions led to
	unknown int          // completions that may have been applied
}

// takeTurns completes a chore until the load ends.
func (l *load) takeTurns() *chores {
	c := &chores{l: l, list: fmt.Sprint("chores.", l.part), turns: map[int]bool{}}
	l.done.Go(func() {
		for key := rand.Text(); !c.added && l.ctx.Err() == nil; l.r.sleep(chorePause) {
			c.added = c.add(key) == nil
		}
		for _, name := range housemates {
			l.done.Go(func() {
				for ; l.ctx.Err() == nil; l.r.sleep(chorePause) {
					l.whenLoud(func() { c.complete(name) })
				}
			})
		}
	})
	return c
}

func (c *chores) add(key string) error {
	client := c.l.r.http.client(owner, c.l.r.members()...)
	for _, name := range housemates {
		if err := client.Share(c.l.ctx, c.list, name, "write"); err != nil {
			return err
		}
	}
	_, _, err := client.AddEntry(c.l.ctx, c.list, api.NewEntry{Title: "Bins", Date: firstTurn.Format(time.DateOnly),
		More: api.More{Repeat: "FREQ=DAILY", Assignee: owner, Rotation: rotation}}, api.WriteOptions{Key: key})
	return err
}

// complete completes the chore once. The client repeats the request at other nodes with the same key.
func (c *chores) complete(name string) {
	r := c.l.r
	ctx, cancel := context.WithTimeout(r.ctx, insistTimeout)
	defer cancel()
	e, _, err := r.http.client(name, r.members()...).PatchEntry(
		ctx, owner+"/"+c.list, 1, api.EntryPatch{Done: new(true)}, api.WriteOptions{})
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		if failed := api.AsError(err); failed == nil || failed.Outcome != api.NotApplied {
			c.unknown++
		} else if failed.Status/100 == 4 && !failed.Retryable() {
			r.violation("%s could not complete the chore: %v", name, err)
		}
		return
	}
	turn := c.turnOf(&e)
	if c.turns[turn] || e.CompletedBy != name {
		r.violation("the completion by %s led to turn %d again, or names %s", name, turn, e.CompletedBy)
	}
	c.turns[turn] = true
}

// turnOf returns how often the chore was completed, and checks whose turn it is.
func (c *chores) turnOf(e *api.Entry) int {
	day, _ := time.Parse(time.DateOnly, e.Date)
	turn := int(day.Sub(firstTurn).Hours() / 24)
	if e.Done || turn < 0 || slices.Index(rotation, e.Assignee) != turn%len(rotation) {
		c.l.r.violation("after %d completions the chore is %+v", turn, *e)
	}
	return turn
}

// check compares the final turn with the number of completions.
func (c *chores) check() {
	if !c.added {
		return
	}
	r := c.l.r
	var e api.Entry
	r.await("the chore", func() (err error) {
		e, _, err = r.http.client(owner, r.members()...).Entry(r.ctx, c.list, 1, api.ReadOptions{})
		return err
	})
	if turn := c.turnOf(&e); turn < len(c.turns) || turn > len(c.turns)+c.unknown {
		r.violation("%d completions were acknowledged and %d are unknown, but %d turns have passed", len(c.turns), c.unknown, turn)
	}
	r.count("turns", len(c.turns))
	r.logf("%d completions of a chore passed one turn each, and %d had an unknown outcome", len(c.turns), c.unknown)
}
