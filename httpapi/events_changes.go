package httpapi

import (
	"net/http"
	"strconv"
	"strings"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/wire"
	"todod/httpapi/strict"
	"todod/server"
)

// allChanges streams the changes of all lists.
func allChanges(req *request) error { return req.follow("") }

// listChanges streams the changes of one list.
func listChanges(req *request) error { return req.follow(req.list) }

// follow sends the changes after a rev and all later ones as server-sent events. The id EPOCH.REV is the same on
// every node, so a client can continue at any of them.
func (req *request) follow(list string) error {
	at, w, err := req.startOfStream()
	if err != nil {
		return err
	}
	var names fsm.Names
	if _, given := req.lastEvent(); given && list != "" {
		if names, err = req.namesSince(list, at); err != nil {
			return err
		}
	}
	req.w.Header()["Todod-Index"] = []string{strconv.FormatUint(w.Rev, 10)}
	if req.beginStream(); req.r.Method == http.MethodHead {
		return nil
	}
	fl := follower{req: req, list: list, wakes: list, names: names, epoch: w.Epoch, at: at, done: req.r.Context().Done()}
	if req.principal != "" {
		fl.wakes = "" // the feed is keyed by internal list names, so wake on any change
	}
	fl.feed = req.s.joinFeed()
	defer fl.feed.leave()
	fl.run()
	return nil
}

// beginStream sends the header of an event stream.
func (req *request) beginStream() {
	h := req.w.Header()
	h["Content-Type"] = eventStream
	h["Cache-Control"] = noCache
	h["X-Content-Type-Options"] = noSniff
	h["X-Accel-Buffering"] = isNo // nginx would hold events back until they fill a buffer
	req.w.WriteHeader(http.StatusOK)
	req.s.clients.Sent(req.r)
}

// lastEvent returns the event id after which the client wants to continue. Last-Event-ID takes precedence over since,
// because a browser that reconnects sends both.
func (req *request) lastEvent() (text string, given bool) {
	if text = req.r.Header.Get("Last-Event-ID"); text != "" {
		return text, true
	}
	text, given = req.query.lookup("since")
	return text, given
}

// startOfStream returns the rev after which the stream begins.
func (req *request) startOfStream() (at uint64, w fsm.Window, err error) {
	field, epoch := "since", uint64(0)
	if req.r.Header.Get("Last-Event-ID") != "" {
		field = "Last-Event-ID"
	}
	text, given := req.lastEvent()
	if given {
		if epoch, at, err = parseSince(field, text); err != nil {
			return 0, w, err
		}
	}
	if w, err = req.s.node.Window(req.r.Context(), fsm.Window{}); err != nil || !given {
		return w.Rev, w, err
	}
	if at > w.Rev || epoch != 0 && epoch != w.Epoch {
		if w, err = req.confirmedWindow(); err != nil { // this node may be behind the one that sent the id
			return 0, w, err
		}
	}
	switch {
	case epoch != 0 && epoch != w.Epoch:
		err = fail(api.CodeGone, "the id is from before a restore: read the lists again, then follow from the Todod-Index of that answer")
	case at > w.Rev:
		err = &todo.Invalid{Field: field, Reason: "must not be above " + strconv.FormatUint(w.Rev, 10) + ", the newest rev of the cluster"}
	case !w.Has(at):
		err = fail(api.CodeGone, "the changes after rev %d are no longer kept: read the lists again, then follow from the Todod-Index of that answer", at)
	}
	return at, w, err
}

// namesSince returns the names that a list has had after a rev. If the list is unknown locally, it retries with a linearizable
// read, because a rename may not have arrived yet.
func (req *request) namesSince(list string, at uint64) (fsm.Names, error) {
	ctx, cancel := req.bounded()
	defer cancel()
	for level := server.Stale; ; level = server.Linearizable {
		r, err := req.open(ctx, server.ReadOptions{Level: level})
		if err != nil {
			return fsm.Names{}, err
		}
		_, here := r.List(list)
		names, ok := r.Names(list, at)
		r.Close()
		switch {
		case !here && level == server.Stale:
		case !ok:
			return names, fail(api.CodeGone, "the name of the list after rev %d is no longer known: read the list again, then follow from the Todod-Index of that answer", at)
		default:
			return names, nil
		}
	}
}

// confirmedWindow waits until this node has applied everything that was acknowledged before.
func (req *request) confirmedWindow() (w fsm.Window, err error) {
	ctx, cancel := req.bounded()
	defer cancel()
	r, err := req.open(ctx, server.ReadOptions{Level: server.Linearizable})
	if err != nil {
		return w, err
	}
	defer r.Close()
	return r.Window(), nil
}

// parseSince reads EPOCH.REV, or REV alone, which gives epoch 0.
func parseSince(field, text string) (epoch, rev uint64, err error) {
	first, last, both := strings.Cut(text, ".")
	if !both {
		first, last = "", first
	}
	rev, err = strconv.ParseUint(last, 10, 64)
	if err == nil && both {
		epoch, err = strict.Number(first)
	}
	if err != nil || len(last) > 1 && last[0] == '0' {
		return 0, 0, &todo.Invalid{Field: field, Reason: "must be the id of an event, or a rev"}
	}
	return epoch, rev, nil
}

// follower writes a stream to one client.
type follower struct {
	req   *request
	feed  *feed
	list  string    // "" for all
	wakes string    // the list whose changes wake the follower, "" for all
	names fsm.Names // of the list
	epoch uint64
	at    uint64 // the client has everything up to this rev
	live  bool   // it has caught up with the feed at least once
	done  <-chan struct{}
}

// run writes until the client disconnects, the node stops, the client is too slow, or the next change is missing.
func (f *follower) run() {
	select {
	case <-f.feed.ready:
	case <-f.done:
		return
	}
	ok := f.write(func(b []byte) []byte { return f.appendID(append(b, "retry: 1000\n"...)) })
	beat := time.NewTimer(f.req.s.cfg.Heartbeat)
	defer beat.Stop()
	for ok {
		l := f.feed.after(f.at, f.wakes)
		switch {
		case l.ended || f.feed.epoch != f.epoch:
			return
		case l.behind && f.live: // the client reads too slowly; it may reconnect and continue
			f.req.s.log.Info("disconnected a client that reads changes too slowly", "client", f.req.r.RemoteAddr)
			f.req.cut = true
			return
		case l.behind, !f.names.Same(f.at + 1): // the feed does not track renames
			ok = f.catchUp()
		case l.wake == nil && f.req.principal != "": // only the replica can check access rights
			f.live = true
			ok = f.catchUp()
		case l.wake == nil:
			f.live = true
			ok = f.send(l.events)
		default:
			f.live = true
			beat.Reset(f.req.s.cfg.Heartbeat)
			ok = f.wait(l.wake, beat)
		}
	}
}

// wait waits for the next change. Meanwhile it sends heartbeats with an id, so that the position of a client on a
// quiet list does not get too old.
func (f *follower) wait(w *wake, beat *time.Timer) bool {
	select {
	case <-w.fired:
		f.at = f.feed.endWait(w, f.wakes, f.at)
		return true
	case <-beat.C:
		f.at = f.feed.endWait(w, f.wakes, f.at)
		return f.write(func(b []byte) []byte { return f.appendID(append(b, ": still here\n"...)) })
	case <-f.done:
	case <-f.req.s.ctx.Done():
	}
	f.feed.endWait(w, f.wakes, f.at)
	return false
}

func (f *follower) appendID(b []byte) []byte {
	return append(wire.AppendEventID(b, f.epoch, f.at), "\n\n"...)
}

func (f *follower) write(text func([]byte) []byte) bool {
	buf := f.req.s.buffer()
	defer f.req.s.release(buf)
	f.deadline()
	_, err := f.req.w.Write(text(buf.AvailableBuffer()))
	return err == nil && f.req.control().Flush() == nil
}

// deadline sets the deadline for the next write, which is at most sendChunk plus one event.
func (f *follower) deadline() {
	_ = f.req.control().SetWriteDeadline(time.Now().Add(f.req.s.cfg.StreamTimeout))
}

// send writes some of the events. The caller asks for the rest again, because the client may have fallen behind by
// then.
func (f *follower) send(events []*changeEvent) bool {
	f.deadline()
	sent := 0
	for _, e := range events {
		if sent >= sendChunk {
			break
		}
		f.at = e.rev
		text := e.of(f.list)
		if len(text) == 0 {
			continue
		}
		if _, err := f.req.w.Write(text); err != nil {
			return false
		}
		sent += len(text)
	}
	if sent == 0 {
		return true
	}
	f.req.s.clients.Sent(f.req.r)
	return f.req.control().Flush() == nil
}

// catchUp sends changes that are no longer in the feed, from the replica. Only a few followers may do so at a time,
// because each reads and encodes for itself.
func (f *follower) catchUp() bool {
	s := f.req.s
	select {
	case s.catchUps <- struct{}{}:
	case <-f.done:
		return false
	case <-s.ctx.Done():
		return false
	}
	events, upto, ok := f.read()
	<-s.catchUps
	if !ok || !f.send(events) {
		return false
	}
	f.at = upto
	return true
}

// event encodes a change as this follower sees it.
func (f *follower) event(c *fsm.Change) *changeEvent {
	if f.names.Same(c.Rev) {
		return newChangeEvent(f.epoch, c)
	}
	var items []todo.Item
	for i := range c.Items {
		if it := &c.Items[i]; f.names.Has(c.Rev, it.List) || f.names.Has(c.Rev, it.Left().List) {
			items = append(items, *it)
		}
	}
	return &changeEvent{rev: c.Rev, list: f.list, text: wire.AppendChange(nil, f.epoch, c, items)}
}

func (f *follower) read() (events []*changeEvent, upto uint64, ok bool) {
	r, err := f.req.open(f.req.r.Context(), server.ReadOptions{Level: server.Stale})
	if err != nil { // also if the person was signed out
		return nil, 0, false
	}
	defer r.Close()
	changes, upto, _ := r.Changes(f.list, f.at, catchUpChanges, catchUpRead)
	if w := r.Window(); w.Epoch != f.epoch || !w.Has(f.at) {
		return nil, 0, false
	}
	events = make([]*changeEvent, len(changes))
	size := 0
	for i := range changes {
		events[i] = f.event(&changes[i])
		if size += len(events[i].of(f.list)); size >= sendChunk { // as much as send writes at a time
			return events[:i+1], changes[i].Rev, true
		}
	}
	return events, upto, true
}
