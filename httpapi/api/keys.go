package api

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"strings"
)

// GetKey returns the entry of a list with a key, which is its UID. It fails with CodeNotFound if there is none.
func (c *Client) GetKey(ctx context.Context, list, key string, opt ReadOptions) (Entry, Meta, error) {
	return read[Entry](ctx, c, keyPath(list, key), url.Values{}, opt)
}

// PutKey replaces the entry with a key, or creates it and its list. Meta.Created tells which. With IfNoneMatch "*" it only
// creates.
func (c *Client) PutKey(ctx context.Context, list, key string, e NewEntry, opt WriteOptions) (Entry, Meta, error) {
	return write[Entry](ctx, c, http.MethodPut, keyPath(list, key), e, opt)
}

// PatchKey changes some fields of the entry with a key. With WriteOptions.Create and a title, it creates a missing entry.
func (c *Client) PatchKey(ctx context.Context, list, key string, p EntryPatch, opt WriteOptions) (Entry, Meta, error) {
	return write[Entry](ctx, c, http.MethodPatch, keyPath(list, key), p, opt)
}

// DeleteKey moves the entry with a key to the trash of its list.
func (c *Client) DeleteKey(ctx context.Context, list, key string, opt WriteOptions) (Meta, error) {
	return c.drop(ctx, keyPath(list, key), opt)
}

// Keys returns a page of the entries whose keys begin with prefix, in the byte order of the keys. A limit of 0 means 100.
func (c *Client) Keys(ctx context.Context, list, prefix string, limit int, cursor string, opt ReadOptions) (Entries, Meta, error) {
	return c.FindKeys(ctx, list, KeysQuery{Prefix: prefix, Limit: limit, Cursor: cursor}, opt)
}

// AllKeys iterates over all pages of Keys. An error ends it.
func (c *Client) AllKeys(ctx context.Context, list, prefix string, opt ReadOptions) iter.Seq2[Entry, error] {
	return c.AllFoundKeys(ctx, list, KeysQuery{Prefix: prefix, Limit: 1000}, opt)
}

// KeysQuery filters and reduces a page of the entries that have keys.
type KeysQuery struct {
	Prefix string   // of the keys
	Filter string   // as in EntriesQuery
	TZ     string   // the time zone that decides which day is today; the list's by default
	Fields []string // the fields to send; all by default
	Limit  int      // 100 by default, 1,000 at most
	Cursor string
}

// FindKeys is Keys with a filter or a choice of fields. A filtered page can be empty and still have a next one.
func (c *Client) FindKeys(ctx context.Context, list string, q KeysQuery, opt ReadOptions) (Entries, Meta, error) {
	v := url.Values{}
	setNonEmpty(v, "prefix", q.Prefix)
	setNonEmpty(v, "filter", q.Filter)
	setNonEmpty(v, "tz", q.TZ)
	setNonEmpty(v, "fields", strings.Join(q.Fields, ","))
	setPaging(v, q.Limit, q.Cursor)
	return read[Entries](ctx, c, listPath(list)+"/keys", v, opt)
}

// AllFoundKeys iterates over all pages of FindKeys. An error ends it.
func (c *Client) AllFoundKeys(ctx context.Context, list string, q KeysQuery, opt ReadOptions) iter.Seq2[Entry, error] {
	return allPages(q.Cursor, func(cursor string) ([]Entry, string, error) {
		q := q
		q.Cursor = cursor
		p, _, err := c.FindKeys(ctx, list, q, opt)
		return p.Entries, p.Next, err
	})
}

func keyPath(list, key string) string { return listPath(list) + "/keys/" + escapeKey(key) }

// escapeKey returns a key as a segment of a path. It also escapes the keys . and .., which a proxy would resolve.
func escapeKey(key string) string {
	escaped := url.PathEscape(key)
	if key == "." || key == ".." {
		escaped = strings.Repeat("%2E", len(key))
	}
	return escaped
}
