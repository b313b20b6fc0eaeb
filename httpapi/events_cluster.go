package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/openapi"
	"todod/server/events"
)

var clusterEventRoutes = []route{
	{http.MethodGet, "/v1/cluster/events", clusterEvents, nil, about{
		id: "clusterEvents", who: person, does: "Follow what happens in the cluster, as this node sees it",
		more: "Kinds include node_down, node_up, leader_changed, " +
			"member_added, member_removed, vote_granted, entries_dropped, snapshot_sent and snapshot_installed. " +
			"New kinds may be added.",
		gives: stream{api.Event{Type: "node_down", Node: "n2", Term: 3, Time: exampleTime}}, fails: []api.Code{api.CodeOverloaded},
	}},
}

var clusterEventWords = openapi.Words{
	"type":              {Description: "The kind of event."},
	"Event.time":        {Description: "When it happened, in UTC."},
	"Event.peer":        {Description: "With vote_granted: the candidate. With snapshot_sent and snapshot_installed: the other node."},
	"Event.first_index": {Description: "With entries_dropped: the first log entry that the node dropped."},
	"Event.last_index":  {Description: "The last log entry that was dropped, or the last one in the snapshot."},
	"entry_term":        {Description: "The term of the log entry at last_index."},
}

// clusterEvents streams the events of this node. An id is BOOT.SEQ, because a node numbers its events from 1 after
// each start. A client with an id of another boot or node gets all events since this start.
func clusterEvents(req *request) error {
	leave, err := req.enterStream()
	if err != nil {
		return err
	}
	defer leave()

	since := req.s.node.LastEvent()
	if last := req.r.Header.Get("Last-Event-ID"); last != "" {
		since = req.s.eventAfter(last)
	}
	ctx, cancel := context.WithCancel(req.r.Context())
	defer cancel()
	stopWatching := context.AfterFunc(req.s.ctx, cancel) // a shutdown ends the stream too
	defer stopWatching()

	ctl := req.control()
	req.beginStream()
	if req.r.Method == http.MethodHead {
		return nil
	}
	pending := []byte("retry: 1000\n\n") // browsers reconnect after 1,000 ms
	for {
		_ = ctl.SetWriteDeadline(time.Now().Add(writeTimeout))
		if _, err := req.w.Write(pending); err != nil {
			return nil // the client disconnected
		}
		if err := ctl.Flush(); err != nil {
			return nil
		}

		events, err := req.s.nextEvents(ctx, since)
		switch {
		case err == nil:
			req.s.clients.Sent(req.r) // the connection limiter closes the longest silent stream first
			pending = pending[:0]
			for i := range events {
				since = events[i].Seq
				pending = req.s.appendEvent(pending, &events[i])
			}
		case ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded): // no event came, so send a heartbeat
			pending = append(pending[:0], ": still here\n\n"...)
		default:
			return nil // the client disconnected or the node stops
		}
	}
}

// nextEvents waits for events, at most until the next heartbeat.
func (s *Server) nextEvents(ctx context.Context, since uint64) ([]events.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Heartbeat)
	defer cancel()
	return s.node.Events(ctx, since)
}

// eventAfter returns the number in an event id, or 0 if the id is from another boot.
func (s *Server) eventAfter(id string) uint64 {
	boot, seq, _ := strings.Cut(id, ".")
	n, err := strconv.ParseUint(seq, 10, 64)
	if err != nil || boot != s.bootID {
		return 0
	}
	return min(n, s.node.LastEvent())
}

func (s *Server) appendEvent(b []byte, e *events.Event) []byte {
	b = append(append(append(b, "id: "...), s.bootID...), '.')
	b = strconv.AppendUint(b, e.Seq, 10)
	b = append(append(append(b, "\nevent: "...), e.Type...), "\ndata: "...)
	data, err := json.Marshal(api.Event{Type: e.Type, Node: e.Node, Term: e.Term, Time: e.Time.UTC(),
		Peer: e.Peer, FirstIndex: e.First, LastIndex: e.Last, EntryTerm: e.EntryTerm})
	if err != nil || bytes.IndexByte(data, '\n') >= 0 {
		return b[:0] // cannot happen: JSON has no line ends
	}
	return append(append(b, data...), "\n\n"...)
}
