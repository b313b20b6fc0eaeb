package server

import (
	"context"
	"fmt"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
)

// The actions of the simulator's stories that take some time.

// doAsync starts an action in a goroutine.
func (w *world) doAsync(word, id string) {
	l := w.sim.leader()
	switch word {
	case "usurp":
		w.usurp(id)
	case "join":
		w.join()
	case "remove":
		at := w.node(w.pick(append(w.running(), id)))
		if at != nil && len(w.gone)+len(w.wiped) == 0 { // at most once per story
			w.gone[id] = true
			w.background.Go(func() { w.tracef("remove: %s", errorDetail(at.RemoveMember(context.Background(), id))) })
		}
	case "transfer":
		if l != nil {
			w.background.Go(func() { w.tracef("transfer: %s", errorDetail(l.Transfer(context.Background(), ""))) })
		}
	case "snapshot":
		w.background.Go(func() { w.snapshot(id) })
	case "session":
		if l != nil {
			w.background.Go(func() { w.loseSession(l, id) })
		}
	case "late":
		w.background.Go(func() { w.forwardDuplicates(id) })
	case "upload":
		w.background.Go(func() { w.upload(id) })
	default:
		w.t.Fatalf("unknown story action %q", word)
	}
}

// usurp elects another leader while the old one is isolated and has not noticed, as after a pause of its process.
func (w *world) usurp(id string) {
	l := w.sim.leader()
	n := w.node(id)
	if l == nil || n == nil || n.group() == nil {
		return
	}
	for _, other := range w.running() {
		if l.id == id && other != id {
			n = w.node(other)
		}
	}
	if n == l || n.group() == nil {
		return
	}
	w.isolate(l.id)
	w.background.Go(func() { n.group().startElection("forced by the story") })
}

func (w *world) join() {
	fresh := fmt.Sprintf("n%d", len(w.ids)+1)
	if len(w.ids) > w.size {
		return
	}
	w.lifecycle <- struct{}{}
	defer func() { <-w.lifecycle }()
	if _, err := w.start(fresh, w.joinViaAllNodes); err != nil {
		w.errorf("%s does not start: %v", fresh, err)
	}
}

// joinViaAllNodes adds the client address of every node to Config.Join.
func (w *world) joinViaAllNodes(c *Config) {
	for _, id := range w.ids {
		c.Join = append(c.Join, w.hostOf(id)+":80")
	}
}

// snapshot makes a node take a snapshot and truncate its log completely.
func (w *world) snapshot(id string) {
	g := w.groupOf(id)
	if g == nil {
		return
	}
	conf := g.raft().ReloadableConfig()
	conf.TrailingLogs = 1
	if err := g.raft().ReloadConfig(conf); err != nil {
		w.errorf("%v", err)
	}
	if err := g.raft().Snapshot().Error(); err != nil {
		w.tracef("snapshot of %s: %v", id, err)
	}
}

// loseSession closes the session of a running node as if it had opened another one.
func (w *world) loseSession(leader *Node, id string) {
	l := leader.group().Leadership()
	if l == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, err := l.Propose(ctx, fsm.Command{Type: fsm.TypeSession, Version: 1, Payload: fsm.Session{Node: id, Boot: "another"}.Encode()})
	w.tracef("session of %s: %s", id, errorDetail(err))
}

// forwardDuplicates forwards one add three times: twice at about the same time, and again when its number is closed.
func (w *world) forwardDuplicates(id string) {
	g := w.groupOf(id)
	if g == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	call, floor := w.history.clock.Add(1), w.rev.Load()
	op := w.addOf(8, simLists[0])
	cmd := todo.Command{Ops: []todo.Op{op}}
	send, done, err := g.hooks().Duplicate(ctx, fsm.Command{Type: fsm.TypeTodo, Version: 1, Principal: fsm.HashSecret(owner), Payload: fsm.EncodeTodo(&cmd)}, op.List)
	if err != nil {
		return
	}
	type answer struct {
		res fsm.Result
		err error
	}
	forward := func(within int) answer {
		time.Sleep(time.Duration(w.intN(within)) * time.Millisecond)
		res, err := send()
		return answer{res, err}
	}
	twin := make(chan answer, 1)
	go func() { twin <- forward(30) }()
	got, other := forward(30), <-twin
	done()
	for _, a := range []answer{other, forward(600)} {
		switch {
		case a.err != nil:
		case got.err != nil:
			got = a
		case a.res.Code != got.res.Code || a.res.Rev != got.res.Rev:
			w.errorf("one number was answered with %+v and with %+v", got.res, a.res)
		}
	}
	w.recordWrite(8, call, floor, id, cmd.Ops, got.res, got.err)
}
