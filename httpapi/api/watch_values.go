package api

import (
	"context"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
)

// ValueChange is one atomic change of keys or, with Reset, all selected keys as they were at one moment.
type ValueChange struct {
	// ID names the state after the change. As WatchedValues.Since, it continues from there at any node.
	ID string
	// Reset says that Put replaces all earlier keys. Deleted is then empty.
	Reset bool
	// Put has the new values by key, and is never nil. Each Value holds all its bytes, so its field Bytes is nil.
	Put map[string]Value
	// Deleted has the keys that no longer exist, sorted. It may name a key that the same change had created.
	Deleted []string
}

// WatchedValues selects the keys of WatchValues and LoadValues. The zero value selects all keys of the list.
type WatchedValues struct {
	// Prefix selects the keys that begin with it.
	Prefix string
	// Key selects one key, which need not exist yet. It cannot be combined with Prefix.
	Key string
	// Since is the ID of a change, to get only later ones. LoadValues ignores it.
	Since string
	// Consistency is that of the first read at each node, as in ReadOptions. By default it needs a leader.
	// Only with "stale" does a node keep the watch while it is cut off.
	Consistency string
}

// WatchValues yields the selected keys of a list with their values, and then each change of them. A missing list is empty.
// The caller owns what is yielded. A later change has Reset if the cluster cannot tell it otherwise, as after a restore
// or a long absence. A put that changes neither the value nor its TTL is left out, so an ETag can get outdated.
//
// If a node fails, is silent for five seconds or is cut off for about 15, WatchValues continues at the next one.
// It ends with ctx or with an error.
// CodeForbidden means that the caller may not read the list, and CodeConflict that it was renamed.
// CodeUnreachable and similar codes mean that no node answered within the client's patience.
func (c *Client) WatchValues(ctx context.Context, list string, which WatchedValues) iter.Seq2[ValueChange, error] {
	return func(yield func(ValueChange, error) bool) {
		sub := valueSubscription(list, which)
		sub.since = which.Since
		if err := checkPath(sub.path); err != nil {
			yield(ValueChange{}, err)
			return
		}

		var reader valueReader
		err := c.follow(ctx, sub, func(f frame) bool {
			change, isComplete := reader.read(f)
			return reader.err == nil && (!isComplete || yield(change, nil))
		})
		if reader.err != nil {
			err = fmt.Errorf("the node %w", reader.err)
		}
		if err != nil {
			yield(ValueChange{}, err)
		}
	}
}

// LoadValues returns the selected keys of a list with their values, as they were at one moment. The result has Reset.
// It fails as WatchValues does, and with an error if ctx ends. The client's patience does not end a load that makes progress.
func (c *Client) LoadValues(ctx context.Context, list string, which WatchedValues) (ValueChange, error) {
	sub := valueSubscription(list, which)
	sub.query.Set("follow", "false")
	sub.ends = true

	var all ValueChange
	patient, cancel := c.withPatience(ctx)
	defer cancel()
	_, err := c.tryNodes(patient, call{method: http.MethodGet, path: sub.path, idempotent: true}, func(node string) (Meta, *Error) {
		var err *Error
		all, err = c.loadAt(ctx, node, sub)
		return Meta{Addr: node}, err
	})
	return all, err
}

// loadAt reads a load from one node, up to its end. So the connection can be used again.
func (c *Client) loadAt(ctx context.Context, node string, sub subscription) (ValueChange, *Error) {
	var all ValueChange
	var reader valueReader
	err := c.stream(ctx, node, sub, "", func(f frame) bool {
		if change, isComplete := reader.read(f); isComplete {
			all = change
		} else if f.id != "" && len(f.data) == 0 {
			all.ID = f.id
		}
		return reader.err == nil
	})
	switch {
	case reader.err != nil:
		return ValueChange{}, foreignResponse(node, reader.err)
	case err != nil:
		return ValueChange{}, AsError(err)
	case !all.Reset: // a proxy may end an answer early
		return ValueChange{}, transportError(node, io.ErrUnexpectedEOF)
	}
	return all, nil
}

// valueSubscription returns the stream of the selected values.
func valueSubscription(list string, which WatchedValues) subscription {
	query := url.Values{}
	setNonEmpty(query, "prefix", which.Prefix)
	setNonEmpty(query, "key", which.Key)
	setNonEmpty(query, "consistency", which.Consistency)
	return subscription{path: listPath(list) + "/watch", query: query, clusterWideIDs: true}
}
