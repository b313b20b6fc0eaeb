package api

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/url"
	"strconv"
	"strings"
)

// Position returns the place of a read among the changes, from which a watch goes on. Unlike Index it has the epoch, so a
// watch notices a restore since the read. It is only Index if the answer had no ETag.
func (m Meta) Position() string {
	index := strconv.FormatUint(m.Index, 10)
	epoch, _, hasEpoch := strings.Cut(strings.TrimLeft(m.ETag, `W/"`), ".")
	if !hasEpoch {
		return index
	}
	return epoch + "." + index
}

// Watch follows the changes of a list, or of all lists for "". since is the ID of a change, a rev, or the Meta.Position
// of a read; "" starts with the next change. If a node fails, Watch continues at the next one, and every change
// arrives exactly once. Watch also leaves a node that has been unready for about 15 s, if another is ready.
//
// It ends with ctx or with an error. CodeGone means that the changes are no longer kept, or that a restore or a rollback
// (ReasonSkippedRev) has replaced them: read the lists again, then watch from the Position of that read. CodeUnreachable and similar
// codes mean that no node answered within the client's patience.
func (c *Client) Watch(ctx context.Context, list, since string) iter.Seq2[Change, error] {
	if list == "" {
		return c.watch(ctx, "/v1/events", nil, since)
	}
	return c.WatchKeys(ctx, list, "", since)
}

// WatchKeys is Watch for the entries of one list whose keys begin with prefix. Changes of the whole list always come.
// Such an item has no ID, and does not name the entries: read the list again. An entry whose item has another List has moved there.
func (c *Client) WatchKeys(ctx context.Context, list, prefix, since string) iter.Seq2[Change, error] {
	query := url.Values{}
	setNonEmpty(query, "prefix", prefix)
	return c.watch(ctx, listPath(list)+"/events", query, since)
}

// WatchKey is WatchKeys for exactly one key, which need not exist yet. It fails with CodeInvalid for an empty key.
func (c *Client) WatchKey(ctx context.Context, list, key, since string) iter.Seq2[Change, error] {
	return c.watch(ctx, listPath(list)+"/events", url.Values{"key": {key}}, since)
}

// watch iterates over the changes in the event stream at path that follow the event id since. An error ends it.
func (c *Client) watch(ctx context.Context, path string, query url.Values, since string) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		if err := checkPath(path); err != nil {
			yield(Change{}, err)
			return
		}
		var decodeErr error
		err := c.follow(ctx, subscription{path: path, query: query, since: since, clusterWideIDs: true}, func(f frame) bool {
			change := Change{ID: f.id}
			if err := json.Unmarshal(f.data, &change); err != nil {
				decodeErr = fmt.Errorf("the change %s cannot be read: %w", f.id, err)
				return false
			}
			return yield(change, nil)
		})
		if decodeErr != nil {
			err = decodeErr
		}
		if err != nil {
			yield(Change{}, err)
		}
	}
}

// Sync returns what changed in a list since the call that returned cursor. With "" it returns all entries, in pages.
// Call it again with the cursor of the answer, at once if More is true. CodeGone means that the cursor is too old:
// start again with "".
func (c *Client) Sync(ctx context.Context, list, cursor string, limit int, opt ReadOptions) (Synced, Meta, error) {
	v := url.Values{}
	setPaging(v, limit, cursor)
	return read[Synced](ctx, c, listPath(list)+"/sync", v, opt)
}
