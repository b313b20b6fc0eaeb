package changes

import (
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/openapi"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/web"
	"todod/httpapi/internal/wire"
	"todod/server"
)

var ValueRoutes = []web.Route{{
	Method: http.MethodGet, Path: "/v1/lists/{list}/watch",
	Serve: watchValues, Params: []string{"since", "prefix", "key", "consistency"},
	About: web.About{
		ID: "watchValues", Who: web.Person, Does: "Load keys with their values, and follow them",
		More: "For each event, empty your copy if `reset` is set, store `put`, and remove `deleted`. " +
			"Unless `more` is set, the copy then equals the list at the event's id.\n\n" +
			"Continue with that id at any node. If the changes since then cannot be told, you get a `reset`.",
		How:   web.Reads | web.StreamsChanges,
		Gives: web.Stream{Of: api.ValueEvent{Put: []api.Pair{{Key: "db/host", Value: new("10.0.0.7"), ETag: "7.42"}}}},
		Words: openapi.Words{
			"prefix": {Description: "Only the keys that begin with this.", MaxLength: todo.MaxUID},
			"key":    {Description: "Only this key, which need not exist yet.", MinLength: 1, MaxLength: todo.MaxUID},
			"?since": {Description: "The id of an event, to get only later changes. Last-Event-ID takes precedence."},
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

// noPosition is the id of an unfinished load. It replaces the client's last id, which no longer describes its copy.
const noPosition = "id: 0"

// valueStream is the state of a stream of values. During a load, the client has the keys up to lastKey as of sentRev.
// Each part comes from a new view. It brings those keys up to that view, and then adds the next page.
type valueStream struct {
	needsReset bool
	loading    bool
	lastKey    string
}

func (v *valueStream) isLoading() bool { return v != nil && (v.needsReset || v.loading) }

// watchValues streams the keys of a list with their values, and then their changes.
func watchValues(req *web.Request) error {
	keys, err := parseWatchedKeys(&req.Query)
	if err != nil {
		return err
	}
	var epoch, rev uint64
	if text, given := lastEvent(req); given {
		if epoch, rev, err = parseSince("since", text); err != nil {
			return err
		}
	}

	view, err := req.Read(server.Linearizable) // all later views are at least as new
	if err != nil {
		return err
	}
	window := view.Window()
	_, namesKnown := view.Follow(req.List, rev)
	view.Close()

	values := &valueStream{needsReset: epoch != window.Epoch || !window.Has(rev) || !namesKnown}
	if values.needsReset {
		rev = window.Rev
	}
	return serve(&follower{req: req, list: req.List, keys: keys, values: values, epoch: window.Epoch, sentRev: rev}, window)
}

// readValues encodes the next events of a stream of values into f.unsent, and advances f.readRev.
// An error ends the stream, and the client's next request gets a reset or the refusal.
func (f *follower) readValues(view *fsm.View) error {
	if view.Epoch() != f.epoch || view.May(f.list) == todo.NoRight {
		return problem.NoList(view, f.list)
	}

	v := f.values
	part, ok := f.changedValues(view)
	if !ok {
		part = valueEvent{reset: true}
		*v = valueStream{loading: true}
		f.readRev = view.Rev()
		f.changes, _ = view.Follow(f.list, f.readRev)
	}
	if !v.loading {
		return nil
	}

	if f.readRev == view.Rev() {
		view.LimitPages(f.req.HTTP.Context(), sendChunk)
		v.loading = view.PageOfKeys(f.list, f.keys.prefix, v.lastKey, math.MaxInt, func(e *todo.Entry) {
			v.lastKey = e.More.UID
			if f.keys.has(v.lastKey) {
				part.add(view, e) // an entry holds its bytes
			}
		})
		v.lastKey = strings.Clone(v.lastKey)   // it must outlive the view
		v.loading = v.loading && !f.keys.exact // such a key is the first with its prefix
	}
	part.more = v.loading
	f.appendValues(f.readRev, part)
	return nil
}

// changedValues encodes an event for each change after f.sentRev. During a load it returns their net effect instead.
// ok is false if events cannot describe the changes, so that the client must load again.
func (f *follower) changedValues(view *fsm.View) (part valueEvent, ok bool) {
	if f.values.needsReset || f.changes.Renamed(f.sentRev) { // the stream follows the name, and not the list
		return part, false
	}
	changes, readRev, ok := f.changes.Changes(view, f.sentRev, catchUpChanges, catchUpRead)
	if !ok || f.changes.HidPurged() {
		return part, false
	}

	list := view.DisplayName(view.Stored(f.list))
	net := netEffect{entries: map[string]*todo.Entry{}}
	for _, change := range changes {
		for i := range change.Items {
			item := &change.Items[i]
			if replacesList(item, view.Me()) {
				return part, false
			}
			if f.wantsValue(item) {
				net.add(item, list)
			}
		}
		if net.size > maxValueEvent {
			return part, false
		}
		if !f.values.loading && len(net.entries) > 0 {
			event, kept := net.take(view)
			if !kept {
				return part, false
			}
			f.appendValues(change.Rev, event)
		}
		if len(f.unsent) >= sendChunk || net.size >= maxValueEvent/2 { // the rest follows in the next read
			readRev = change.Rev
			break
		}
	}
	f.readRev = readRev
	return net.take(view)
}

// replacesList reports whether an item may have changed all keys that the reader sees.
func replacesList(item *todo.Item, reader string) bool {
	switch item.Kind {
	case todo.DeleteList, todo.UntrashList, todo.PurgeList:
		return true
	case todo.PatchList:
		return item.Left().List != "" // a rename
	case todo.Share:
		return item.Origin.List == reader
	}
	return item.Pair == todo.PairLostKey // the change does not name that key
}

// wantsValue reports whether an item changes a watched key that the client has, or should have.
func (f *follower) wantsValue(item *todo.Item) bool {
	key := item.Entry.More.Get().UID
	switch {
	case key == "", !f.keys.has(key), item.Kind == todo.Purge, item.Kind == todo.Ring:
		return false
	case f.values.loading: // a load has exact ETags, so it includes renewals
		return key <= f.values.lastKey
	}
	return item.Pair != todo.PairKept
}

// valueEvent is an api.ValueEvent whose pairs are encoded.
type valueEvent struct {
	reset, more bool
	put         []byte // the field with its open array; nil if it is empty
	deleted     []string
}

// add puts the key and the value of an entry. It returns false if the bytes are no longer kept.
func (event *valueEvent) add(view *fsm.View, e *todo.Entry) (kept bool) {
	if event.put == nil {
		event.put = []byte(`,"put":[`)
	}
	event.put, kept = wire.AppendPair(event.put, view, e)
	return kept
}

func (f *follower) appendValues(rev uint64, event valueEvent) {
	b := slices.Grow(f.unsent, len(event.put)+128)
	if event.more {
		b = append(b, noPosition...)
	} else {
		b = wire.AppendEventID(b, f.epoch, rev)
	}
	b = append(b, "\ndata: "...)

	first := len(b) // each field begins with a comma, and the first comma becomes the brace
	if event.reset {
		b = append(b, `,"reset":true`...)
	}
	if event.put != nil {
		b = append(append(b, event.put...), ']')
	}
	b = wire.AppendTexts(b, `,"deleted":`, event.deleted)
	if event.more {
		b = append(b, `,"more":true`...)
	}
	if len(b) == first {
		b = append(b, ',')
	}
	b[first] = '{'
	f.unsent = append(b, "}\n\n"...)
}

// netEffect is the last state of each key that some items changed.
type netEffect struct {
	entries map[string]*todo.Entry // nil if the key is gone
	size    int                    // of the entries with their bytes
}

func (n *netEffect) add(item *todo.Item, list string) {
	key := item.Entry.More.UID
	old, e := n.entries[key], &item.Entry
	if item.Kind == todo.Delete || item.List != list {
		leftID := item.Entry.ID
		if item.Kind == todo.Move {
			leftID = item.Origin.ID
		}
		if old != nil && old.ID != leftID { // an undo lists the new holder of a key first
			return
		}
		e = nil
	}
	n.entries[key] = e
	n.size += sizeOf(e) - sizeOf(old)
}

func sizeOf(e *todo.Entry) int {
	if e == nil {
		return 0
	}
	return len(e.More.UID) + len(e.More.Notes) + e.More.BytesRef().Size
}

// take returns the effect as an event, and empties n. kept is false if the bytes of a value are no longer kept.
func (n *netEffect) take(view *fsm.View) (event valueEvent, kept bool) {
	for _, key := range slices.Sorted(maps.Keys(n.entries)) {
		if n.entries[key] == nil {
			event.deleted = append(event.deleted, key)
		} else if !event.add(view, n.entries[key]) {
			return event, false
		}
	}
	clear(n.entries)
	n.size = 0
	return event, true
}
