package server

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/internal/tick"
	"todod/server/nodeerr"
)

// add adds an entry with a unique title to a list, through the node id. It records the title for checkAckedWrites: an
// acknowledged entry must be stored, and an entry with an unknown outcome may be. A refused entry is not recorded, so
// the check fails if it is stored.
func (s *sim) add(id, list string, opt WriteOptions) (fsm.Result, error) {
	title := fmt.Sprintf("t%d", s.next.Add(1))
	n := s.node(id)
	if n == nil {
		return fsm.Result{}, errors.New("the node is down")
	}
	res, err := n.Write(context.Background(), addCommand(list, title), opt)

	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err == nil && res.Code == todo.OK:
		s.acked = append(s.acked, title)
	case err != nil && nodeerr.As(err).Outcome == nodeerr.Unknown:
		s.unknown = append(s.unknown, title)
	}
	return res, err
}

// mustAddEntries adds entries to the list bob at a node, and fails the test on an error.
func (s *sim) mustAddEntries(id string, times int) {
	s.t.Helper()
	for range times {
		if _, err := s.add(id, "bob", WriteOptions{}); err != nil {
			s.t.Fatalf("add at %s: %v", id, err)
		}
	}
}

// addAtLeader adds entries until n are acknowledged.
func (s *sim) addAtLeader(n int) {
	s.t.Helper()
	for range n {
		s.mustAddEntries(s.resolve("leader"), 1)
	}
}

// addRoundRobin adds some entries, each through the next node.
func (s *sim) addRoundRobin(n int) {
	s.t.Helper()
	ids := s.running()
	for i := range n {
		if _, err := s.add(ids[i%len(ids)], fmt.Sprintf("l%d", i%3), WriteOptions{}); err != nil {
			s.t.Fatal(err)
		}
	}
}

// awaitWrite returns how long a node takes to acknowledge a write.
func (s *sim) awaitWrite(id string) time.Duration {
	s.t.Helper()
	began := time.Now()
	for {
		_, err := s.add(id, "bob", WriteOptions{})
		if err == nil {
			return time.Since(began)
		}
		if time.Since(began) > time.Minute {
			s.t.Fatalf("no write was acknowledged for a minute: %v\n%s", err, s.describe())
		}
	}
}

// mustWrite writes one operation at a node, and fails the test unless the result is OK.
func (s *sim) mustWrite(at string, op todo.Op) {
	s.t.Helper()
	res, err := s.node(at).Write(context.Background(), todo.Command{Ops: []todo.Op{op}}, WriteOptions{})
	if err != nil || res.Code != todo.OK {
		s.t.Fatalf("the write gave %+v, %v, want OK", res, err)
	}
}

// startWriters starts writers that add entries at each node in turn, until stop is called.
func (s *sim) startWriters(writers int) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var all sync.WaitGroup
	ids := append([]string(nil), s.ids...)
	for i := range writers {
		all.Go(func() {
			for n := 0; tick.Wait(ctx, 5*time.Millisecond); n++ {
				_, _ = s.add(ids[(i+n)%len(ids)], fmt.Sprintf("l%d", n%7), WriteOptions{}) // add records the outcome
			}
		})
	}
	return func() { cancel(); all.Wait() }
}

// addCommand returns the command that adds one entry to a list.
func addCommand(list, title string) todo.Command {
	return todo.Command{Ops: []todo.Op{{Kind: todo.Add, List: list, Fields: todo.Fields{Title: title, Date: "2018-12-19"}}}}
}

// putCommand returns the put of a value. A ttl of 0 makes it permanent.
func putCommand(list, key string, ttl time.Duration) todo.Command {
	fields := todo.Fields{Set: todo.FieldTitle | todo.FieldNotes, Title: key, More: &todo.More{Notes: "up"}}
	if ttl != 0 {
		fields.Set |= todo.FieldTTL
		fields.More.TTL = uint64(ttl.Seconds())
	}
	return todo.Command{Ops: []todo.Op{{Kind: todo.Patch, List: list, Key: key, Create: true, Fields: fields}}}
}

// titles returns the titles of the entries of all lists at a node, read at a consistency level with full rights. It
// returns an error if a list does not fit one page, or if its IDs do not ascend, which would be a bug in the replica.
func (s *sim) titles(id string, level Level) (titles []string, err error) {
	v, err := s.node(id).Read(context.Background(), ReadOptions{Level: level, Principal: fsm.Root})
	if err != nil {
		return nil, err
	}
	defer v.Close()

	lists, _ := v.Lists("", "", todo.MaxPage) // unfiltered, from the first list on
	for _, l := range lists {
		page, more := v.Entries(l.Name, fsm.Query{Limit: 1 << 20})
		if more {
			return nil, errors.New("more than a page")
		}
		for i, e := range page {
			if i > 0 && e.ID <= page[i-1].ID {
				return nil, fmt.Errorf("ids out of order in %s", l.Name)
			}
			titles = append(titles, e.Title)
		}
	}
	return titles, nil
}

// listAtLeader returns a list as the leader's replica has it. It reports false if the list or a leader is missing.
func (s *sim) listAtLeader(name string) (todo.List, bool) {
	leader := s.leader()
	if leader == nil {
		return todo.List{}, false
	}
	v, err := leader.Read(s.t.Context(), ReadOptions{Level: Stale, Principal: fsm.Root})
	if err != nil {
		return todo.List{}, false
	}
	defer v.Close()
	return v.List(name)
}

// attachmentBytes returns how many bytes the attachments take in a node's replica.
func (s *sim) attachmentBytes(id string) (used int64) {
	_ = s.node(id).group().replica.Read(func(v *fsm.View) { used, _ = v.AttachmentUsage() })
	return used
}
