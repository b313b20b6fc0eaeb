package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"todod/httpapi/api"
)

// alarms adds to-dos with reminders due within seconds, and checks that each fires once. A local webhook records the messages.
type alarms struct {
	l    *load
	mu   sync.Mutex
	set  map[string]time.Time // the due time of each acknowledged reminder, by title
	late []time.Duration      // how late each reminder fired
}

// webhook is a webhook that records the messages for each reminder.
type webhook struct {
	r    *run
	mu   sync.Mutex
	ids  map[string][]string // message IDs, by title
	more int                 // reminders that messages counted but did not list
}

const hookTimeout = 10 * time.Second

// listenForReminders starts the webhook and makes it the target of all reminders.
func (r *run) listenForReminders() {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	r.must(err)
	r.hook = &webhook{r: r, ids: map[string][]string{}}
	s := &http.Server{Handler: r.hook, ReadTimeout: hookTimeout}
	go func() { _ = s.Serve(l) }() // until the run ends
	context.AfterFunc(r.ctx, func() { s.Close() })
	for _, person := range listOwners {
		_, err = r.http.client(person, r.members()...).AddTarget(r.ctx, api.NewTarget{
			Kind:    "webhook",
			Address: "http://" + l.Addr().String() + "/" + person,
		})
		r.must(err)
	}
}

func (h *webhook) ServeHTTP(_ http.ResponseWriter, req *http.Request) {
	var in struct {
		Data struct {
			Reminders []struct{ Title string }
			More      int
		}
	}
	if err := json.NewDecoder(req.Body).Decode(&in); err != nil {
		return // a node died while it sent the message
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.more += in.Data.More
	for _, one := range in.Data.Reminders {
		if req.URL.Path != "/"+ownerIn(one.Title) {
			h.r.violation("%s was sent to the target %s", one.Title, req.URL.Path)
		}
		h.ids[one.Title] = append(h.ids[one.Title], req.Header.Get("Webhook-Id"))
	}
}

// remind adds to-dos until the load ends.
func (l *load) remind() *alarms {
	a := &alarms{l: l, set: map[string]time.Time{}}
	if l.r.opt.alarms == 0 {
		return a
	}
	random := rand.New(rand.NewPCG(l.r.opt.seed, 1<<34+uint64(l.part)))
	l.done.Go(func() {
		for n := 0; l.ctx.Err() == nil; n++ {
			a.add(listOf(listOwners[n%len(listOwners)], fmt.Sprintf("alarm.%d.%d", l.part, n)), time.Duration(2+random.IntN(8))*time.Second)
			l.r.sleep(time.Minute / time.Duration(l.r.opt.alarms))
		}
	})
	return a
}

// add adds a to-do whose reminder fires after a delay. It is tracked only if it was stored before it was due.
func (a *alarms) add(title string, in time.Duration) {
	at := time.Now().Add(in).UTC().Truncate(time.Second)
	c := a.l.r.client(a.l.r.members()...)
	e, _, err := c.AddEntry(a.l.ctx, listOf(ownerIn(title), "alarms"), api.NewEntry{
		Title: title,
		More:  api.More{Remind: []string{at.Format(time.RFC3339)}},
	}, api.WriteOptions{})
	if err == nil && e.Created.Before(at) {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.set[title] = at
	}
}

// check waits until the followers have seen every acknowledged reminder fire, and checks that none fired twice.
func (a *alarms) check(followers []*follower) {
	r := a.l.r
	var rang map[string]int
	r.await("all reminders to ring", func() error {
		rang, a.late = map[string]int{}, nil
		for _, c := range changesOf(followers) {
			for _, it := range c.Items {
				if it.Reminder != nil {
					rang[it.Entry.Title]++
					a.late = append(a.late, c.Time.Sub(it.Reminder.At))
				}
			}
		}

		for title, at := range a.set {
			if rang[title] == 0 {
				return fmt.Errorf("%s was due at %s and did not ring", title, at)
			}
		}
		return nil
	})

	for title, n := range rang {
		if n > 1 {
			r.violation("%s rang %d times", title, n)
		}
	}

	r.count("reminders", len(a.set))
	slices.Sort(a.late)
	if len(a.late) > 0 {
		r.logf("%d reminders rang once each, half of them within %v and all within %v",
			len(a.set), a.late[len(a.late)/2], a.late[len(a.late)-1])
	}

	a.delivered()
}

// delivered checks that redelivered messages keep their ID. With -arrive, it first waits for all reminders to arrive.
func (a *alarms) delivered() {
	r, h := a.l.r, a.l.r.hook
	if r.opt.arrive {
		r.await("all reminders to arrive", func() error {
			h.mu.Lock()
			defer h.mu.Unlock()

			missing := 0
			for title := range a.set {
				if len(h.ids[title]) == 0 {
					missing++
				}
			}
			if missing > h.more {
				return fmt.Errorf("%d of %d did not arrive, and %d were only counted", missing, len(a.set), h.more)
			}
			return nil
		})
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	again := 0
	for title, ids := range h.ids {
		again += len(ids) - 1
		if slices.ContainsFunc(ids, func(id string) bool { return id != ids[0] }) {
			r.violation("%s came with different IDs: %v", title, ids)
		}
	}

	r.logf("%d reminders arrived, %d of them again with the same ID", len(h.ids), again)
}
