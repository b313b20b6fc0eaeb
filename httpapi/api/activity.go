package api

import (
	"context"
	"iter"
	"net/url"
	"time"
)

// Activity is a page of the changes to the entries of a list, newest first. A page may be empty and still have a Next.
type Activity struct {
	Changes []ActivityChange `json:"changes"`
	Next    string           `json:"next,omitempty"`
}

// ActivityChange is the effect of one command on one entry. Op is add, patch, delete, restore, or move if the entry left the list.
type ActivityChange struct {
	EntryChange
	ID    uint64 `json:"id"`
	Title string `json:"title"` // the present title, or the last one in this list
}

// Completes reports whether the change completed the entry. One that repeats stays open, so only its time of completion changes.
func (c *EntryChange) Completes() bool {
	if done, ok := c.Fields["done"]; ok {
		return string(done.To) == "true"
	}
	var from, to time.Time
	times := c.Fields["completed"]
	_, _ = from.UnmarshalJSON(times.From), to.UnmarshalJSON(times.To) // a missing time stays zero
	return to.After(from)
}

// Activity returns a page of the changes to the entries of a list, newest first. Unless by is "", it has only those of the
// person with that name. A limit of 0 means 100.
func (c *Client) Activity(ctx context.Context, list, by string, limit int, cursor string, opt ReadOptions) (Activity, Meta, error) {
	v := url.Values{}
	setPaging(v, limit, cursor)
	if by != "" {
		v.Set("by", by)
	}
	return read[Activity](ctx, c, listPath(list)+"/activity", v, opt)
}

// AllActivity iterates over the changes that Activity returns. An error ends it.
func (c *Client) AllActivity(ctx context.Context, list, by string, opt ReadOptions) iter.Seq2[ActivityChange, error] {
	return allPages("", func(cursor string) ([]ActivityChange, string, error) {
		p, _, err := c.Activity(ctx, list, by, 0, cursor, opt)
		return p.Changes, p.Next, err
	})
}
