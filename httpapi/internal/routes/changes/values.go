package changes

import (
	"net/http"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/openapi"
	"todod/httpapi/internal/web"
	"todod/server"
)

const watchDoc = "For each event, empty your copy if `reset` is set, store `put`, and remove `deleted`. " +
	"Unless `more` is set, the copy then equals the list at the event's id. " +
	"The stream begins with a load of all keys. After that, each event is one atomic change.\n\n" +
	"After a lost connection, continue with the last id at any node. The parts of an unfinished load have the id 0. " +
	"Whatever events cannot tell exactly comes as a new load: " +
	"an old id, a restore, a list that was deleted, or a change of more than 4 MiB.\n\n" +
	"A missing list is empty. The stream ends when the list is renamed or you lose the right to read it, " +
	"and the next request gets 409 or 403.\n\n" +
	"It also ends when its node has been cut off for about 15 s, unless `consistency` is `stale`. Continue at another node.\n\n" +
	"A put that changes neither the value nor its `ttl` sends nothing, so an `etag` in your copy can be outdated. " +
	"A quiet stream sends a comment every 10 s, or as `Prefer: heartbeat=N` asks."

var ValueRoutes = []web.Route{{
	Method: http.MethodGet, Path: "/v1/lists/{list}/watch",
	Serve: watchValues, Params: []string{"since", "prefix", "key", "follow", "consistency"},
	About: web.About{
		ID:    "watchValues",
		Who:   web.Person,
		Does:  "Load keys with their values, and follow them",
		More:  watchDoc,
		How:   web.Reads | web.StreamsChanges | web.ReachesKeys,
		Gives: web.Stream{Of: api.ValueEvent{Put: []api.Pair{{Key: "db/host", Value: new("10.0.0.7"), ETag: "7.42"}}}},
		Words: openapi.Words{
			"prefix": {Description: "Only the keys that begin with this.", MaxLength: todo.MaxUID},
			"key": {
				Description: "Only this key, which need not exist yet. It cannot be combined with prefix.",
				MinLength:   1, MaxLength: todo.MaxUID,
			},
			"since": {Description: "The id of an event, to get only later changes. Last-Event-ID takes precedence."},
			"follow": {
				Type:        web.Truth,
				Description: "With false, the answer ends when your copy is up to date, and may be compressed. Default: true.",
			},
		},
	},
}}

var ValueWords = openapi.Words{
	"ValueEvent":         {Description: "One atomic change of keys, or a part of a load."},
	"ValueEvent.reset":   {Description: "A load begins: empty your copy first."},
	"ValueEvent.more":    {Description: "The load goes on: do not use your copy yet."},
	"ValueEvent.put":     {Description: "The keys with a new value."},
	"ValueEvent.deleted": {Description: "The keys that no longer exist.", Items: &openapi.Schema{}},
	"Pair":               {Description: "A key with either value or base64."},
	"Pair.key":           {Description: "The key."},
	"Pair.value":         {Description: "The value, if it is text."},
	"Pair.base64":        {Description: "Any other value, in base64."},
}

// watchValues streams the keys of a list with their values, and then their changes.
func watchValues(req *web.Request) error {
	follows := req.Query.OneOf("follow", "must be true or false", "true", "false") != "false"
	keys, err := parseWatchedKeys(&req.Query)
	if err != nil {
		return err
	}
	epoch, rev, _, err := parseLastEvent(req)
	if err != nil {
		return err
	}
	if err := req.Server.Node.CheckYielding(); err != nil && follows { // no change will come
		return err
	}

	view, err := firstValueView(req, epoch, rev)
	if err != nil {
		return err
	}
	stream := newValueFollower(req, view.View, keys, epoch, rev)
	newestRev := view.Rev()
	view.Close()

	leave, err := req.EnterStream()
	if err != nil {
		return err
	}
	defer leave()
	if follows {
		if level, _ := req.Query.Lookup("consistency"); level != string(server.Stale) {
			stream.lastReady = stream.began
		}
		stream.serve(stream.follow)
		return nil
	}
	stream.gzip = req.BeginGzipStream()
	stream.serve(func() { req.Abort = !stream.sendUpTo(newestRev) })
	return nil
}

// firstValueView opens the view at which a stream of values begins. All later views are at least as new. If a stale view may be
// older than the client's id, a leader must confirm it, because the client's copy must not go back in time.
func firstValueView(req *web.Request, epoch, rev uint64) (*server.Reading, error) {
	view, err := req.Read(server.Linearizable)
	if err != nil || view.Level != server.Stale || epoch == 0 {
		return view, err
	}
	if epoch == view.Epoch() && rev <= view.Rev() {
		return view, nil
	}
	view.Close()
	req.W.Header().Del("Todod-Last-Contact")
	return req.ReadWithOptions(server.ReadOptions{Level: server.Linearizable})
}

// newValueFollower returns a stream that continues after the id epoch.rev if it can, and else begins with a load.
func newValueFollower(req *web.Request, view *fsm.View, keys watchedKeys, epoch, rev uint64) *follower {
	f := newFollower(req, req.List, keys, view.Epoch(), rev)
	knowsNames := f.prepare(view)
	owner, _ := todo.CutOwner(req.List)
	isSameList := knowsNames && !f.changes.Renamed(rev) && (owner == "" || !view.RenamedSince(rev))
	continues := epoch == view.Epoch() && view.Window().Has(rev) && isSameList

	f.values = &valueStream{storedList: view.Stored(req.List), needsReset: !continues}
	if !continues {
		f.sentRev, f.readRev = view.Rev(), view.Rev()
	}
	return f
}

// isCutOff reports whether a stream of values must end, because its node has not been ready at any heartbeat for maxUnready.
// Such a node gets no changes, and its client would keep an old copy without noticing.
func (f *follower) isCutOff() bool {
	if f.lastReady.IsZero() {
		return false
	}
	if f.req.Server.Node.Ready() == nil {
		f.lastReady = time.Now()
	}
	return time.Since(f.lastReady) > maxUnready
}

// sendUpTo sends events until the client's copy is complete and at least as new as a rev, and ends the stream.
// It reports whether it got that far.
func (f *follower) sendUpTo(rev uint64) bool {
	for f.values.isLoading() || f.sentRev < rev {
		if !f.catchUp(catchUpChanges) {
			return false
		}
	}
	if f.req.Server.Node.CheckYielding() != nil {
		f.disownIfOldCopy()
	} else if !f.sendID("") {
		return false
	}

	if f.gzip != nil {
		_, _ = f.req.W.Write(f.gzip.End()) // an error means that the client is gone
	}
	return true
}
