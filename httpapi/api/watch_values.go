package api

import (
	"context"
	"fmt"
	"iter"
	"net/url"
)

// ValueEvent is an event of /watch as it is sent: one atomic change of keys, or a part of a load.
type ValueEvent struct {
	Reset   bool     `json:"reset,omitzero"`
	Put     []Pair   `json:"put,omitempty"`
	Deleted []string `json:"deleted,omitempty"`
	More    bool     `json:"more,omitzero"`
}

// Pair is a key with its value, which is in either Value or Base64.
type Pair struct {
	Key    string  `json:"key"`
	Value  *string `json:"value,omitzero"`
	Base64 []byte  `json:"base64,omitempty"`
	ETag   string  `json:"etag"`
	TTL    uint64  `json:"ttl,omitzero"`
}

// ValueChange is one atomic change of keys or, with Reset, all keys as they were at one moment.
type ValueChange struct {
	ID      string
	Reset   bool
	Put     map[string]Value
	Deleted []string
}

// WatchedValues selects what WatchValues follows.
type WatchedValues struct {
	Prefix, Key string // at most one of them
	Since       string // the ID of a change, to get only later ones
	Consistency string // as in ReadOptions, for the start
}

// WatchValues yields all selected keys with their values, and then each change of them. Renewals are left out.
// A later change has Reset if it cannot be told otherwise. WatchValues fails over and ends like Watch, but never with CodeGone.
func (c *Client) WatchValues(ctx context.Context, list string, which WatchedValues) iter.Seq2[ValueChange, error] {
	sub := subscription{path: listPath(list) + "/watch", query: url.Values{}, since: which.Since, clusterWideIDs: true}
	setNonEmpty(sub.query, "prefix", which.Prefix)
	setNonEmpty(sub.query, "key", which.Key)
	setNonEmpty(sub.query, "consistency", which.Consistency)

	return func(yield func(ValueChange, error) bool) {
		var parts []ValueEvent // of the next change
		err := checkPath(sub.path)
		var decodeErr error
		if err == nil {
			err = c.follow(ctx, sub, func(f frame) bool {
				var event ValueEvent
				if decodeErr = unmarshal(f.data, &event); decodeErr != nil {
					return false
				}
				if event.Reset {
					parts = nil
				}
				parts = append(parts, event)
				if event.More {
					return true
				}
				change := merge(f.id, parts)
				parts = nil
				return yield(change, nil)
			})
		}
		if decodeErr != nil {
			err = fmt.Errorf("reading an event of %s: %w", list, decodeErr)
		}
		if err != nil {
			yield(ValueChange{}, err)
		}
	}
}

// merge returns the change that some events make together. Its map never grows, because that would cost more than decoding.
func merge(id string, parts []ValueEvent) ValueChange {
	count := 0
	for _, part := range parts {
		count += len(part.Put)
	}
	c := ValueChange{ID: id, Reset: parts[0].Reset, Put: make(map[string]Value, count)}
	for _, part := range parts {
		for _, p := range part.Put {
			value := Value{Key: p.Key, Value: string(p.Base64), ETag: p.ETag, TTL: p.TTL}
			if p.Value != nil {
				value.Value = *p.Value
			}
			c.Put[p.Key] = value
		}
		for _, key := range part.Deleted {
			delete(c.Put, key)
		}
		if !c.Reset {
			c.Deleted = part.Deleted
		}
	}
	return c
}

// LoadValues returns the selected keys with their values, as they were at one moment.
func (c *Client) LoadValues(ctx context.Context, list string, which WatchedValues) (ValueChange, error) {
	which.Since = ""
	for all, err := range c.WatchValues(ctx, list, which) {
		return all, err
	}
	return ValueChange{}, context.Cause(ctx)
}
