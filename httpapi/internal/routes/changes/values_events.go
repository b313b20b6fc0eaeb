package changes

import (
	"maps"
	"slices"
	"strings"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
)

// noPosition is the id of an unfinished load. It replaces the client's last id, which no longer describes its copy.
const noPosition = "id: 0"

// valueStream is the state of a stream of values. During a load, the client has the keys up to lastKey as of sentRev.
// Each part comes from a new view. It brings those keys up to that view, and then adds the next ones.
type valueStream struct {
	storedList string // what the name of the list stood for when the stream began
	needsReset bool
	loading    bool
	lastKey    string
}

// isLoading reports whether the client's copy is incomplete. It is false for nil.
func (v *valueStream) isLoading() bool { return v != nil && (v.needsReset || v.loading) }

// readValues encodes the next events of a stream of values into f.unsent, and advances f.readRev. It reads up to limit changes.
// An error ends the stream, and the client's next request gets a reset or the refusal.
func (f *follower) readValues(view *fsm.View, limit int) error {
	v := f.values
	_, isRenamed := view.Renamed(f.list)
	if isRenamed || view.Epoch() != f.epoch || view.Stored(f.list) != v.storedList { // Stored also changes when the right ends
		return problem.NoList(view, f.list)
	}

	part, ok := f.changedValues(view, limit)
	if !ok {
		part = valueEvent{reset: true}
		*v = valueStream{storedList: v.storedList, loading: true}
		f.readRev = view.Rev()
		f.changes, _ = view.Follow(f.list, f.readRev) // the present name is always known
	}
	if !v.loading {
		return nil
	}

	if f.readRev == view.Rev() {
		buf := f.req.Server.Buffer()
		defer f.req.Server.Release(buf)
		buf.Grow(valuePart + valuePart/2)
		part.put = append(buf.AvailableBuffer(), part.put...)
		v.loading = f.addNextKeys(view, &part)
	}
	part.more = v.loading
	f.appendValues(f.readRev, part)
	return nil
}

// addNextKeys adds at least one key after lastKey to a part of a load, and reports whether there are more.
func (f *follower) addNextKeys(view *fsm.View, part *valueEvent) (more bool) {
	if f.keys.exact {
		view.ScanKeys(f.list, f.keys.prefix, "", func(e *todo.Entry) bool { // the key is the first with its prefix
			if f.keys.has(e.More.UID) {
				part.add(view, e)
			}
			return false
		})
		return false
	}

	full := len(part.put) + valuePart
	view.ScanKeys(f.list, f.keys.prefix, f.values.lastKey, func(e *todo.Entry) bool {
		more = len(part.put) >= full
		if more {
			return false
		}
		part.add(view, e) // an entry holds its bytes
		if len(part.put) >= full {
			f.values.lastKey = strings.Clone(e.More.UID) // it must outlive the view
		}
		return true
	})
	return more
}

// changedValues encodes an event for each change after f.sentRev. During a load it returns their net effect instead, so that a
// busy key cannot starve the load. ok is false if events cannot describe the changes, and the client must load again.
func (f *follower) changedValues(view *fsm.View, limit int) (part valueEvent, ok bool) {
	if f.values.needsReset {
		return part, false
	}
	size := catchUpRead
	if f.values.loading {
		size = loadCatchUpRead
	}
	changes, readRev, ok := f.changes.Changes(view, f.sentRev, limit, size)
	if !ok || f.changes.HidKey(view, f.keys.has) { // a batch without its hidden items would give a state that never existed
		return part, false
	}

	list := view.DisplayName(f.values.storedList)
	net := netEffect{entries: map[string]*todo.Entry{}}
	for i := range changes {
		change := &changes[i]
		if !f.addChange(&net, change, list, view.Me()) {
			return part, false
		}
		if !f.values.loading && len(net.entries) > 0 {
			event, kept := net.take(view)
			if !kept {
				return part, false
			}
			f.appendValues(change.Rev, event)
		}
		if len(f.unsent) >= valuePart || net.size >= maxValueEvent/2 { // the rest follows in the next read
			readRev = change.Rev
			break
		}
	}
	f.readRev = readRev
	return net.take(view)
}

// addChange adds what a change does to the client's keys. It returns false if no event can tell that.
// list and reader are names as the items have them.
func (f *follower) addChange(net *netEffect, change *fsm.Change, list, reader string) bool {
	for i := range change.Items {
		item := &change.Items[i]
		if replacesList(item, reader) {
			return false
		}
		if f.wantsValue(item, net) {
			net.add(item, list)
		}
	}
	return !change.LostKey && net.size <= maxValueEvent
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
	return false
}

// wantsValue reports whether an item changes a watched key that the client has, or should have.
func (f *follower) wantsValue(item *todo.Item, net *netEffect) bool {
	key := item.Entry.More.Get().UID
	switch {
	case key == "", !f.keys.has(key), item.Kind == todo.Purge, item.Kind == todo.Ring:
		return false
	case f.values.loading: // a load has exact ETags, so it includes renewals
		return key <= f.values.lastKey
	}
	_, isChanged := net.entries[key] // an earlier item of the batch may have had another value
	return isChanged || !item.KeepsValue
}

// valueEvent is an api.ValueEvent whose pairs are encoded.
type valueEvent struct {
	reset, more bool
	put         []byte // the field with its open array, or empty
	deleted     []string
}

// add puts the key and the value of an entry. It returns false if the bytes are no longer kept.
func (event *valueEvent) add(view *fsm.View, e *todo.Entry) (kept bool) {
	if len(event.put) == 0 {
		event.put = append(event.put, `,"put":[`...)
	}
	event.put, kept = wire.AppendPair(event.put, view, e)
	return kept
}

// appendValues adds an event to f.unsent. rev is the state that it leads to.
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
	if len(event.put) > 0 {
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

// add applies an item to the keys of a list.
func (n *netEffect) add(item *todo.Item, list string) {
	key := item.Entry.More.UID
	e := &item.Entry
	if item.Kind == todo.Delete || item.List != list { // it was deleted or moved away
		e = nil
	}
	n.size += sizeOf(e) - sizeOf(n.entries[key])
	n.entries[key] = e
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
