package api

import (
	"context"
	"net/url"
	"time"
)

// NewPublicLink is the body of POST /v1/lists/{list}/links.
type NewPublicLink struct {
	Name  string `json:"name"`            // says who gets it; only the owner sees it
	Days  int    `json:"days,omitempty"`  // 0: until it is revoked
	Notes bool   `json:"notes,omitempty"` // the page shows notes
}

// MadeLink is a new link to a list, or a new feed. Link holds the secret, and is shown once.
type MadeLink struct {
	ID   string    `json:"id"`
	Link string    `json:"link"`
	Ends time.Time `json:"ends,omitzero"`
}

// PublicLink lets people without an account read a list.
type PublicLink struct {
	ID    string    `json:"id"`
	Name  string    `json:"name"`
	Notes bool      `json:"notes"`
	Since time.Time `json:"since"`
	Ends  time.Time `json:"ends,omitzero"`
}

// PublicLinks are the links to a list, the oldest first.
type PublicLinks struct {
	Links []PublicLink `json:"links"`
}

// NewFeed is the body of POST /v1/feeds.
type NewFeed struct {
	Name   string   `json:"name"`           // of the calendar
	Lists  []string `json:"lists,omitzero"` // nil for all that the person can read, now or later; empty is refused
	Filter string   `json:"filter,omitempty"`
}

// Feed lets a calendar program read a person's to-dos as events.
type Feed struct {
	ID     string    `json:"id"`
	Name   string    `json:"name"`
	Lists  []string  `json:"lists,omitzero"` // nil for all; empty if none of its lists can be read any more
	Filter string    `json:"filter,omitempty"`
	Since  time.Time `json:"since"`
}

// Feeds are a person's feeds, the oldest first.
type Feeds struct {
	Feeds []Feed `json:"feeds"`
}

// MakeLink makes a read-only link to a list. Like all methods for links and feeds, it needs a session.
func (c *Client) MakeLink(ctx context.Context, list string, l NewPublicLink) (out MadeLink, err error) {
	err = c.post(ctx, listPath(list)+"/links", l, &out)
	return out, err
}

// Links returns the links to a list, without their secrets.
func (c *Client) Links(ctx context.Context, list string) (PublicLinks, error) {
	return get[PublicLinks](ctx, c, listPath(list)+"/links")
}

// EndLink revokes a link to a list.
func (c *Client) EndLink(ctx context.Context, list, id string) error {
	return c.delete(ctx, listPath(list)+"/links/"+url.PathEscape(id))
}

// MakeFeed makes a calendar feed.
func (c *Client) MakeFeed(ctx context.Context, f NewFeed) (out MadeLink, err error) {
	err = c.post(ctx, "/v1/feeds", f, &out)
	return out, err
}

// Feeds returns the caller's feeds, without their secrets.
func (c *Client) Feeds(ctx context.Context) (Feeds, error) {
	return get[Feeds](ctx, c, "/v1/feeds")
}

// EndFeed revokes a feed.
func (c *Client) EndFeed(ctx context.Context, id string) error {
	return c.delete(ctx, "/v1/feeds/"+url.PathEscape(id))
}
