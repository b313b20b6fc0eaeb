package api

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Trashed is a deleted entry, as it was.
type Trashed struct {
	Entry
	Deleted    time.Time `json:"deleted"`
	DeletedRev uint64    `json:"deleted_rev"`
	With       uint64    `json:"with,omitempty"` // the parent with which it was deleted
}

// Trash is a page of the deleted entries of a list, by id.
type Trash struct {
	List  string    `json:"list"`
	Trash []Trashed `json:"trash"`
	Next  string    `json:"next,omitempty"`
}

// FoundTrash is a page of the deleted entries of all lists, newest first.
type FoundTrash struct {
	Trash []Trashed `json:"trash"`
	Next  string    `json:"next,omitempty"`

	KeepDays uint64 `json:"keep_days,omitempty"` // how long the trash keeps things
}

// Trash returns a page of the deleted entries of a list, by id. A limit of 0 means 100.
func (c *Client) Trash(ctx context.Context, list string, limit int, cursor string, opt ReadOptions) (Trash, Meta, error) {
	v := url.Values{}
	setPaging(v, limit, cursor)
	return read[Trash](ctx, c, listPath(list)+"/trash", v, opt)
}

// AllTrash iterates over all deleted entries of a list. An error ends it.
func (c *Client) AllTrash(ctx context.Context, list string, opt ReadOptions) iter.Seq2[Trashed, error] {
	return allPages("", func(cursor string) ([]Trashed, string, error) {
		p, _, err := c.Trash(ctx, list, 1000, cursor, opt)
		return p.Trash, p.Next, err
	})
}

// RestoreEntry restores an entry from the trash with its id and its subtasks. It fails with CodeNotFound if it is not
// there.
func (c *Client) RestoreEntry(ctx context.Context, list string, id uint64, opt WriteOptions) (Entry, Meta, error) {
	return write[Entry](ctx, c, http.MethodPost, trashPath(list, id)+"/restore", nil, opt)
}

// PurgeEntry deletes an entry permanently.
func (c *Client) PurgeEntry(ctx context.Context, list string, id uint64, opt WriteOptions) (Meta, error) {
	opt.Purge = true
	return c.DeleteEntry(ctx, list, id, opt)
}

// PurgeTrashed deletes an entry in the trash permanently.
func (c *Client) PurgeTrashed(ctx context.Context, list string, id uint64, opt WriteOptions) (Meta, error) {
	return c.drop(ctx, trashPath(list, id), opt)
}

// RestoreList restores the most recently deleted list with the given name. If as is not "", it is the new name. RestoreList fails
// with CodeConflict if the name is taken, and with CodeNotFound if the list is not in the trash.
func (c *Client) RestoreList(ctx context.Context, list, as string, opt WriteOptions) (List, Meta, error) {
	path := listPath(list) + "/restore"
	if as != "" {
		path += "?as=" + url.QueryEscape(as)
	}
	return write[List](ctx, c, http.MethodPost, path, nil, opt)
}

// PurgeList deletes a list permanently. If no list has that name, it purges the most recently deleted list of that name.
func (c *Client) PurgeList(ctx context.Context, list string, opt WriteOptions) (Meta, error) {
	opt.Purge = true
	return c.DeleteList(ctx, list, opt)
}

// PurgeDeletedList deletes a list in the trash permanently, and never a live list of the same name. rev is its Rev in
// DeletedLists.
func (c *Client) PurgeDeletedList(ctx context.Context, list string, rev uint64) error {
	return c.delete(ctx, listPath(list)+"/deleted/"+strconv.FormatUint(rev, 10))
}

// EraseMoved erases the text and the history of the entries that were moved out of a list.
func (c *Client) EraseMoved(ctx context.Context, list string) error {
	return c.delete(ctx, listPath(list)+"/moved")
}

// History is a page of the changes of an entry, newest first.
type History struct {
	List    string        `json:"list"`
	ID      uint64        `json:"id"`
	Changes []EntryChange `json:"changes"`
	Next    string        `json:"next,omitempty"`
}

// EntryChange is the effect of one command on an entry. Op is add, patch (any change of fields), delete, restore,
// comment or delete_comment.
type EntryChange struct {
	Rev    uint64                 `json:"rev,omitempty"` // 0 for add
	Time   time.Time              `json:"time"`
	By     string                 `json:"by,omitempty"` // who changed it
	Op     string                 `json:"op"`
	Action string                 `json:"action,omitempty"` // of a patch: reopen, skip or hand_over
	Fields map[string]FieldChange `json:"fields"`
}

// FieldChange has the JSON of a field before and after a change, or null.
type FieldChange struct {
	From json.RawMessage `json:"from"`
	To   json.RawMessage `json:"to"`
}

// History returns a page of the changes of an entry, newest first. A limit of 0 means 100.
func (c *Client) History(ctx context.Context, list string, id uint64, limit int, cursor string, opt ReadOptions) (History, Meta, error) {
	v := url.Values{}
	setPaging(v, limit, cursor)
	return read[History](ctx, c, entryPath(list, id)+"/history", v, opt)
}

// AllHistory iterates over all changes of an entry, newest first. An error ends it.
func (c *Client) AllHistory(ctx context.Context, list string, id uint64, opt ReadOptions) iter.Seq2[EntryChange, error] {
	return allPages("", func(cursor string) ([]EntryChange, string, error) {
		p, _, err := c.History(ctx, list, id, 1000, cursor, opt)
		return p.Changes, p.Next, err
	})
}

// Undo reverts a rev by making a new change. Anything modified since is kept, with the op keep in the result. Undo fails with
// CodeConflict if nothing can be reverted, and with CodeGone if the change is too old.
func (c *Client) Undo(ctx context.Context, rev uint64, opt WriteOptions) (BatchResult, Meta, error) {
	return write[BatchResult](ctx, c, http.MethodPost, "/v1/undo", Undo{rev}, opt)
}

func trashPath(list string, id uint64) string {
	return fmt.Sprintf("%s/trash/%d", listPath(list), id)
}
