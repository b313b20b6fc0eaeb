package api

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"
)

// Comment is a remark or a file on an entry. It has either Text or Attachment.
type Comment struct {
	ID         uint64      `json:"id"`               // from 1 in each entry, and never used again
	By         string      `json:"by,omitempty"`     // who sent it; "" without accounts
	Author     string      `json:"author,omitempty"` // of an imported comment: its writer, as the file names them
	Time       time.Time   `json:"time"`
	Text       string      `json:"text,omitempty"`
	Attachment *Attachment `json:"attachment,omitempty"`

	// Exports have neither of these.
	Mentions  *[]Mention `json:"mentions,omitempty"`  // nil for none. It is a pointer so that comments can be compared
	Protected bool       `json:"protected,omitempty"` // owning the list does not let the caller delete it
}

// Mention is a name in the text of a comment. The person may read the list.
type Mention struct {
	Person string `json:"person"` // the present account name
	Offset int    `json:"offset"` // of the @, in Unicode code points
	Length int    `json:"length"` // with the @, in Unicode code points
}

// Attachment describes the file of a comment.
type Attachment struct {
	Name   string `json:"name"`
	Type   string `json:"type"`   // the media type, which the bytes decide
	Size   int64  `json:"size"`   // in bytes
	SHA256 string `json:"sha256"` // in hex
}

// Comments are all comments of an entry, oldest first.
type Comments struct {
	Comments []Comment `json:"comments"`
}

// NewComment is the body of POST /v1/lists/{list}/entries/{id}/comments.
type NewComment struct {
	Text string `json:"text"`
}

// AttachmentUsage says how much of the setting attachments_mib is used.
type AttachmentUsage struct {
	UsedBytes  int64 `json:"used_bytes"`
	LimitBytes int64 `json:"limit_bytes"`
}

// Comments returns the comments and attachments of an entry, which may be in the trash.
func (c *Client) Comments(ctx context.Context, list string, id uint64, opt ReadOptions) ([]Comment, Meta, error) {
	all, meta, err := read[Comments](ctx, c, entryPath(list, id)+"/comments", url.Values{}, opt)
	return all.Comments, meta, err
}

// AddComment adds a text of at most 4,096 bytes to an entry.
func (c *Client) AddComment(ctx context.Context, list string, id uint64, text string, opt WriteOptions) (Comment, Meta, error) {
	return write[Comment](ctx, c, http.MethodPost, entryPath(list, id)+"/comments", NewComment{text}, opt)
}

// DeleteComment deletes a comment or an attachment permanently. It fails with CodeForbidden unless the caller wrote it or owns the list.
func (c *Client) DeleteComment(ctx context.Context, list string, id, comment uint64, opt WriteOptions) (Meta, error) {
	return c.drop(ctx, fmt.Sprintf("%s/comments/%d", entryPath(list, id), comment), opt)
}

// Attach adds a file of 1 byte to 10 MiB to an entry, unchanged. If a node fails, the client sends the file to the next one, and it
// is added once. Options.Patience applies only to finding a node; ctx can cancel the upload at any time.
func (c *Client) Attach(
	ctx context.Context, list string, id uint64, name string, from io.ReadSeeker, opt WriteOptions,
) (Comment, Meta, error) {
	var out Comment
	size, err := from.Seek(0, io.SeekEnd)
	if err != nil {
		return out, Meta{}, err
	}
	r := call{method: http.MethodPost, path: entryPath(list, id) + "/attachments", query: url.Values{"name": {name}}, idempotent: true,
		header: http.Header{"Content-Type": {"application/octet-stream"}, "Idempotency-Key": {cmp.Or(opt.Key, NewKey())}}}
	setNonEmpty(r.header, "If-Match", opt.IfMatch)
	setNonEmpty(r.header, "If-None-Match", opt.IfNoneMatch)
	meta, err := c.upload(ctx, r, upload{from: from}, size, &out)
	return out, meta, err
}

// Attachment downloads the file of a comment. If a Read fails, the file is incomplete. Attachment.SHA256 tells whether it is right.
func (c *Client) Attachment(ctx context.Context, list string, id, comment uint64, opt ReadOptions) (*Download, error) {
	return c.download(ctx, readCall(fmt.Sprintf("%s/attachments/%d", entryPath(list, id), comment), url.Values{}, opt))
}
