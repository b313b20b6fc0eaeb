package api

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/url"
)

// Export downloads a list as a file in a format such as json, csv, todotxt or ical. The list is as it was at one rev.
// tz is the time zone in which midnight means a date without a time, for formats that need it; "" is the list's zone. The Size of
// the download is -1. If a Read fails, the file is incomplete. The client's patience applies only until the download
// begins; the context ends it at any time.
func (c *Client) Export(ctx context.Context, list, format, tz string, opt ReadOptions) (*Download, error) {
	q := url.Values{"format": {format}}
	set(q, "tz", tz)
	return c.download(ctx, reading(listPath(list)+"/export", q, opt))
}

// ImportOptions are the options of an import. The zero value is valid.
type ImportOptions struct {
	Key      string           // idempotency key; the client makes one if it is ""
	TZ       string           // zone in which midnight means a date without a time; the list's by default
	DryRun   bool             // only report what would be done
	Order    string           // of dates such as 5/6/2026: dmy or mdy; detected from the file if it is ""
	Progress func(sent int64) // called with the bytes sent so far; starts again from 0 at another node
}

// Import imports a file into a list. If format is "", the node detects it. If a node fails, the client resends the file to the
// next node, which skips the entries already imported. An interrupted import returns an *Error with a report in its Import field,
// and the file can safely be sent again. Options.Patience applies only to finding a node. ctx can cancel the import at any time.
func (c *Client) Import(ctx context.Context, list, format string, from io.ReadSeeker, opt ImportOptions) (ImportReport, Meta, error) {
	var out ImportReport
	size, err := from.Seek(0, io.SeekEnd)
	if err != nil {
		return out, Meta{}, err
	}
	r := call{method: http.MethodPost, path: listPath(list) + "/import", query: url.Values{}, idempotent: true,
		header: http.Header{"Content-Type": {"application/octet-stream"}, "Idempotency-Key": {cmp.Or(opt.Key, NewKey())}}}
	set(r.query, "format", format)
	set(r.query, "date_order", opt.Order)
	set(r.query, "tz", opt.TZ)
	if opt.DryRun {
		r.query.Set("dry_run", "true")
	}
	meta, err := c.upload(ctx, r, upload{from: from, progress: opt.Progress}, size, &out)
	return out, meta, err
}

// ImportReport is the result of an import.
type ImportReport struct {
	List    string `json:"list"`
	Format  string `json:"format"`
	DryRun  bool   `json:"dry_run"` // nothing was changed
	Added   int    `json:"added"`
	Changed int    `json:"changed"`
	Left    int    `json:"left"`    // unchanged entries
	Refused int    `json:"refused"` // entries with errors; the others were imported
	Skipped int    `json:"skipped"` // things that are not entries
	Rev     uint64 `json:"rev"`     // of the last change, or 0
	// Revs lists the revs of all changes, in order. To undo the import, undo them in reverse order.
	Revs []uint64 `json:"revs,omitempty"`
	// Lines has the outcome of each entry, in file order. It is limited to 10,000 lines and prefers those with remarks.
	Lines   []ImportLine `json:"lines"`
	Omitted int          `json:"omitted,omitempty"` // lines that are not listed
}

// ImportLine is the outcome of one entry.
type ImportLine struct {
	Line    int      `json:"line"` // where the entry begins, from 1
	Did     string   `json:"did"`  // added, changed, left, refused or skipped
	ID      uint64   `json:"id,omitempty"`
	Remarks []string `json:"remarks,omitempty"` // why it was refused, or what was not understood
}

// Values of ImportLine.Did.
const (
	DidAdd    = "added"
	DidChange = "changed"
	DidLeave  = "left"
	DidRefuse = "refused"
	DidSkip   = "skipped"
)
