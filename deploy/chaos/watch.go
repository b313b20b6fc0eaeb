package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"todod/httpapi/api"
)

// watch observes every node during the run: the leader of each term, the commit index, and the events of each process.
type watch struct {
	r *run

	mu      sync.Mutex
	leaders map[uint64]string // self-reported leader of each term
	claims  map[string]uint64 // the term in which each node last claimed to be the leader
	commits map[string]uint64 // commit index of each node
	events  []event
	last    map[string]uint64  // number of the last event of each process
	down    map[[2]string]bool // whether a process last reported that another node is down
}

// event is an event and the node that sent it.
type event struct {
	by string
	at time.Time // when it arrived
	api.Event
}

// follow begins to observe a node.
func (w *watch) follow(n *node) {
	go w.sample(n)
	go func() {
		last := "none.0" // matches no process, so all events are sent
		for w.r.ctx.Err() == nil {
			w.listen(n, &last)
			w.r.sleep(20 * time.Millisecond)
		}
	}()
}

func (w *watch) sample(n *node) {
	for w.r.ctx.Err() == nil {
		w.r.sleep(100 * time.Millisecond)
		if !n.Running() {
			continue
		}
		if c, err := w.r.cluster(n); err == nil {
			w.checkOneLeader(c)
		}
	}
}

// checkOneLeader checks that no term has two leaders. A node does not read its leader and its term atomically, so a
// claim counts only if the node makes it twice in the same term.
func (w *watch) checkOneLeader(c api.Cluster) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.commits[c.ID] = max(w.commits[c.ID], c.Commit)
	if c.ID == "" || c.Leader != c.ID || w.claims[c.ID] != c.Term {
		w.claims[c.ID] = 0
		if c.Leader == c.ID {
			w.claims[c.ID] = c.Term
		}
		return
	}
	other, known := w.leaders[c.Term]
	if known && other != c.ID {
		w.r.violation("two nodes lead in term %d: %s and %s", c.Term, other, c.ID)
	}
	w.leaders[c.Term] = c.ID
}

// committed returns the index up to which the log of a node is certainly committed. Beyond it, a dead node may hold entries that
// were never committed.
func (w *watch) committed(n *node) uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.commits[n.ID]
}

// listen reads a node's events after the last one until the stream breaks.
func (w *watch) listen(n *node, last *string) {
	req, err := http.NewRequestWithContext(w.r.ctx, http.MethodGet, "http://"+n.HTTP+"/v1/cluster/events", nil)
	if err != nil {
		return
	}
	req.Header.Set("Last-Event-ID", *last)
	res, err := w.r.http.RoundTrip(req)
	if err != nil {
		return
	}
	defer res.Body.Close()
	for lines := bufio.NewScanner(res.Body); res.StatusCode == http.StatusOK && lines.Scan(); {
		if id, is := strings.CutPrefix(lines.Text(), "id: "); is {
			*last = id
		}
		if data, is := strings.CutPrefix(lines.Text(), "data: "); is {
			w.checkEvent(n, *last, data)
		}
	}
}

// checkEvent checks that each process sends its events in order and without gaps.
func (w *watch) checkEvent(n *node, id, data string) {
	e := event{by: n.ID, at: time.Now()}
	boot, text, _ := strings.Cut(id, ".")
	seq, err := strconv.ParseUint(text, 10, 64)
	if err != nil || json.Unmarshal([]byte(data), &e.Event) != nil {
		w.r.violation("%s sends an event that cannot be read: id %s, %s", n.ID, id, data)
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if seq != w.last[boot]+1 {
		w.r.violation("%s sent event %d after event %d", n.ID, seq, w.last[boot])
	}
	w.checkUpDown(e, boot)
	if e.Type == "diverged" {
		w.r.violation("%s reports that %q has diverged", n.ID, e.Node)
	}
	w.last[boot] = seq
	w.events = append(w.events, e)
}

// checkUpDown checks that node_down and node_up of one node alternate. Called with mu held.
func (w *watch) checkUpDown(e event, boot string) {
	key := [2]string{boot, e.Node}
	switch e.Type {
	case "node_down":
		if w.down[key] {
			w.r.violation("%s reports twice in a row that %s is down", e.by, e.Node)
		}
		w.down[key] = true
	case "node_up":
		if was, known := w.down[key]; known && !was {
			w.r.violation("%s reports twice in a row that %s is up", e.by, e.Node)
		}
		w.down[key] = false
	case "member_removed":
		delete(w.down, key)
	}
}

// checkLeaders checks that some node sent an event for each leader.
func (w *watch) checkLeaders() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for term, id := range w.leaders {
		if !slices.ContainsFunc(w.events, func(e event) bool { return e.Type == "leader_changed" && e.Node == id && e.Term == term }) {
			w.r.violation("no node sent an event that %s led in term %d", id, term)
		}
	}
}

// hasEvent reports whether any node has sent a matching event since the given time.
func (w *watch) hasEvent(typ, about string, since time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := len(w.events) - 1; i >= 0 && !w.events[i].at.Before(since); i-- {
		if e := w.events[i]; e.Type == typ && e.Node == about {
			return true
		}
	}
	return false
}

// awaitEvent waits until a node has sent a matching event.
func (w *watch) awaitEvent(typ, about string, since time.Time) {
	w.r.await("an event "+typ+" about "+about, func() error {
		if !w.hasEvent(typ, about, since) {
			return errors.New("no node has sent one")
		}
		return nil
	})
}
