package api

import (
	"cmp"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Export downloads a list as a file in a format such as json, csv, todotxt or ical. The list is as it was at one rev.
// tz is the time zone in which midnight means a date without a time, for formats that need it; "" is the list's zone. The Size of
// the download is -1. If a Read fails, the file is incomplete. The client's patience applies only until the download
// begins; the context ends it at any time.
func (c *Client) Export(ctx context.Context, list, format, tz string, opt ReadOptions) (*Download, error) {
	q := url.Values{"format": {format}}
	setNonEmpty(q, "tz", tz)
	return c.export(ctx, readCall(listPath(list)+"/export", q, opt))
}

// ExportAll downloads all lists that the caller owns as one JSON file, which ImportAll reads. Otherwise it is like Export.
func (c *Client) ExportAll(ctx context.Context, opt ReadOptions) (*Download, error) {
	return c.export(ctx, readCall("/v1/export", url.Values{}, opt))
}

// ExportAllZIP is like ExportAll, but the file is a ZIP archive that also has the attached files. For one list, use Export with the
// format zip.
func (c *Client) ExportAllZIP(ctx context.Context, opt ReadOptions) (*Download, error) {
	return c.export(ctx, readCall("/v1/export", url.Values{"format": {"zip"}}, opt))
}

// LeftOut counts what an export leaves out, by kind, such as comments, attachments or shared_lists.
func (d *Download) LeftOut() map[string]int {
	counts := map[string]int{}
	for pair := range strings.SplitSeq(d.leftOut, ",") {
		if kind, count, ok := strings.Cut(strings.TrimSpace(pair), "="); ok {
			counts[kind], _ = strconv.Atoi(count)
		}
	}
	return counts
}

// export downloads a file that the node may compress.
func (c *Client) export(ctx context.Context, r call) (*Download, error) {
	r.header.Set("Accept-Encoding", "gzip")
	return c.download(ctx, r)
}

// gunzip decompresses a body. It reads nothing before the first Read.
type gunzip struct {
	io.ReadCloser
	z *gzip.Reader
}

func (g *gunzip) Read(b []byte) (n int, err error) {
	if g.z == nil {
		if g.z, err = gzip.NewReader(g.ReadCloser); err != nil {
			return 0, fmt.Errorf("decompressing the download: %v", err) // not io.EOF: the file is incomplete
		}
	}
	return g.z.Read(b)
}

// ImportOptions are the options of an import. The zero value is valid.
type ImportOptions struct {
	Key    string // idempotency key; the client makes one if it is ""
	TZ     string // zone in which midnight means a date without a time; the list's by default
	DryRun bool   // only report what would be done
	Order  string // of dates such as 5/6/2026: dmy or mdy; detected from the file if it is ""
	// Overwrite lets the file replace what was changed in todod since the last import, and bring back deleted entries.
	Overwrite bool
	Progress  func(sent int64) // called with the bytes sent so far; starts again from 0 at another node

	// Map assigns fields to the columns of a table, by heading or by position (#1 is the first). The field "" leaves a column out.
	Map map[string]string
	// Imported is called from another goroutine a few times a second while the node imports the file.
	Imported func(ImportProgress)
	// DefaultReminder gives the caller's default reminder to added entries that have a coming time and no reminder, unless the
	// file is an export of todod.
	DefaultReminder bool
	// MediaType is the file's Content-Type, or "". With text/csv, check boxes below a heading such as "Title" are read as a
	// table of one column, and not as a checklist.
	MediaType string
	// FileOrderWins lets Order count only where the dates of the file do not decide.
	FileOrderWins bool
	// Encoding names the character encoding of a text without a byte order mark, such as windows-1252. "" is UTF-8.
	Encoding string
}

// Import imports a file into a list. If format is "", the node detects it. If a node fails, the client resends the file to the
// next node, which skips the entries already imported. An interrupted import returns an *Error with a report in its Import field,
// and the file can safely be sent again. Options.Patience applies only to finding a node. ctx can cancel the import at any time.
func (c *Client) Import(ctx context.Context, list, format string, from io.ReadSeeker, opt ImportOptions) (ImportReport, Meta, error) {
	return c.importFile(ctx, listPath(list)+"/import", url.Values{}, format, from, opt)
}

// ImportAll is like Import, but imports each list of the file into the caller's list of that name. list receives the entries for
// which the file names no list; "" is inbox.
func (c *Client) ImportAll(ctx context.Context, list, format string, from io.ReadSeeker, opt ImportOptions) (ImportReport, Meta, error) {
	q := url.Values{}
	setNonEmpty(q, "list", list)
	return c.importFile(ctx, "/v1/import", q, format, from, opt)
}

// importFile uploads a file to the import route at path, and returns the node's report. If opt.Imported is set, it
// polls the import's progress meanwhile.
func (c *Client) importFile(
	ctx context.Context, path string, query url.Values, format string, file io.ReadSeeker, opt ImportOptions,
) (ImportReport, Meta, error) {
	var report ImportReport
	key := cmp.Or(opt.Key, NewKey())
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return report, Meta{}, err
	}

	req := call{method: http.MethodPost, path: path, query: query, idempotent: true,
		header: http.Header{"Content-Type": {cmp.Or(opt.MediaType, "application/octet-stream")}, "Idempotency-Key": {key}}}
	setNonEmpty(req.query, "format", format)
	setNonEmpty(req.query, "encoding", opt.Encoding)
	setNonEmpty(req.query, "date_order", opt.Order)
	setNonEmpty(req.query, "tz", opt.TZ)
	if opt.FileOrderWins {
		req.header.Set("Prefer", "file-date-order")
	}
	if opt.DryRun {
		req.query.Set("dry_run", "true")
	}
	if opt.Overwrite {
		req.query.Set("overwrite", "true")
	}
	if opt.DefaultReminder {
		req.query.Set("default_reminder", "true")
	}
	for heading, field := range opt.Map {
		req.query.Add("map", heading+"="+field)
	}

	if opt.Imported != nil {
		polling, stop := context.WithCancel(ctx)
		var poller sync.WaitGroup
		defer poller.Wait()
		defer stop()
		poller.Go(func() { c.pollImport(polling, key, opt.Imported) })
	}

	meta, err := c.upload(ctx, req, upload{from: file, progress: opt.Progress}, size, &report)
	return report, meta, err
}

// pollImport asks the current node for the progress of an import until ctx ends. It ignores errors, which the import itself reports.
func (c *Client) pollImport(ctx context.Context, key string, report func(ImportProgress)) {
	r := call{method: http.MethodGet, path: "/v1/import", query: url.Values{"key": {key}}, idempotent: true}
	for sleep(ctx, 300*time.Millisecond) {
		var p ImportProgress
		if _, err := c.tryNode(ctx, c.nodes[c.preferredNode.Load()], r, nil, &p); err == nil && p.Running {
			report(p)
		}
	}
}

// ImportProgress is the state of a running import.
type ImportProgress struct {
	Running bool  `json:"running"`
	Handled int64 `json:"handled"`         // entries so far
	Total   int64 `json:"total,omitempty"` // an estimate, or 0 if there is none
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

	Program string         `json:"program,omitempty"` // that wrote the file, if it was recognised
	Columns []ImportColumn `json:"columns,omitempty"`
	Lists   []ImportList   `json:"lists,omitempty"`   // that the file names, or that ImportAll imported into
	Remarks []string       `json:"remarks,omitempty"` // about the whole file
	Kept    int            `json:"kept,omitempty"`    // changed or left entries that still differ from the file
	// RefusedFiles counts the attached files of a ZIP export that were left out. Remarks has the reasons.
	RefusedFiles int `json:"refused_files,omitempty"`
	// WithoutReminder counts, in a dry run, the new open entries that have a coming time and no reminder.
	WithoutReminder int `json:"without_reminder,omitempty"`
	// RevealedValues counts the values in the lists of values that get a to-do. They become ordinary lists, which phones sync.
	RevealedValues int `json:"revealed_values,omitempty"`
	// Needs names the parameter without which the file, or a table in it, was refused: format, encoding, date_order or map.
	Needs string `json:"needs,omitempty"`
	// DefaultReminders counts the new entries that got a reminder by ImportOptions.DefaultReminder.
	DefaultReminders int `json:"default_reminders,omitempty"`
}

// ImportColumn says which field a column of a table became. For other JSON, only keys that were left out are listed.
type ImportColumn struct {
	File     string `json:"file,omitempty"`     // as in ImportLine
	Name     string `json:"name"`               // the heading, or the path of the key
	Position int    `json:"position,omitempty"` // from 1; 0 if it cannot be mapped
	Field    string `json:"field,omitempty"`    // "" if it was left out
	Values   int    `json:"values"`             // cells that are not empty
	Example  string `json:"example,omitempty"`  // the beginning of the first value
	Remark   string `json:"remark,omitempty"`
}

// ImportList is a list of an imported file.
type ImportList struct {
	Name    string `json:"name"`
	Entries int    `json:"entries"`           // that the file has for it
	Created bool   `json:"created,omitempty"` // ImportAll created it, or would in a dry run
}

// ImportLine is the outcome of one entry.
type ImportLine struct {
	Line    int      `json:"line"` // where the entry begins, from 1
	Did     string   `json:"did"`  // added, changed, left, refused or skipped
	ID      uint64   `json:"id,omitempty"`
	Remarks []string `json:"remarks,omitempty"` // why it was refused, or what was not understood, replaced or kept

	File    string    `json:"file,omitempty"`    // the file of an archive, or the sheet of a workbook
	List    string    `json:"list,omitempty"`    // set by ImportAll
	Preview *NewEntry `json:"preview,omitempty"` // the entry as it was read, for the first 20 of each outcome of a dry run
}

// Values of ImportLine.Did.
const (
	DidAdd    = "added"
	DidChange = "changed"
	DidLeave  = "left"
	DidRefuse = "refused"
	DidSkip   = "skipped"
)
