package httpapi

import (
	"cmp"
	"errors"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/httpapi/api"
	"todod/httpapi/format"
	"todod/httpapi/internal/importer"
	"todod/httpapi/internal/importjob"
	"todod/httpapi/internal/problem"
	"todod/server"
)

// postImport imports a file in parts of up to 1,000 entries. Each part is one atomic command. Entries are matched by uid, so a
// client can safely resend the file. Without a list in the path, each list of the file goes into the list of that name.
func postImport(req *request) error {
	cfg, err := importConfig(req)
	if err != nil {
		return err
	}
	if err := req.isPlain(); err != nil {
		return err
	}
	if req.r.ContentLength > maxImport {
		return errImport
	}
	end, err := req.beginTransfer()
	if err != nil {
		return err
	}
	defer end()
	im, file := importer.New(cfg), &body{from: timedReader{req}}
	defer req.s.imports.begin(&cfg, im, file)()
	req.noTimeLimit()
	if err := im.Run(req.r.Context(), file); err != nil {
		req.drain()
		f, applied := im.Interrupted(err)
		req.applied = applied
		return f
	}
	req.w.Header()["Todod-Index"] = []string{strconv.FormatUint(im.Rev(), 10)}
	return req.answer(im.Report())
}

var errImport = problem.New(api.CodeTooLarge, "the file must be at most 256 MiB long: split it")

// importConfig reads the parameters of an import.
func importConfig(req *request) (cfg importer.Config, err error) {
	q := &req.query
	opt := format.Options{Zone: q.zone(), DateOrder: q.oneOf("date_order", "must be dmy or mdy", format.DayFirst, format.MonthFirst)}
	cfg = importer.Config{Node: req.s.node, Principal: req.principal, Timeout: req.s.cfg.StreamTimeout,
		Format: q.format(format.ImportNames()), DryRun: q.is("dry_run")}
	if opt.Job = (&importjob.Job{Map: q.columnMap(), Split: req.list == ""}); opt.Job.Split {
		req.list = param(q, "list", defaultImportList, todo.ListName)
	}
	if q.err != nil {
		return cfg, q.err
	}
	l, may, err := req.listHere()
	if err == nil && !opt.Job.Split { // otherwise the importer checks each list
		err = importer.MayImport(may)
	}
	if err != nil {
		return cfg, err
	}
	if opt.Zone != nil {
		cfg.Zone = opt.Zone.String()
	}
	opt.Zone = cmp.Or(opt.Zone, due.ZoneOf(&l))
	opt.Now = time.Now().In(opt.Zone)
	cfg.List, cfg.Identity, cfg.Options = req.list, l.Identity, opt
	cfg.Key, err = idempotencyKey(req.r.Header)
	return cfg, err
}

// maxMapped limits the columns that a request maps. No table has more.
const maxMapped = 256

// defaultImportList receives the entries for which neither the file nor the request names a list.
const defaultImportList = "inbox"

// columnMap reads the parameters map=HEADING=FIELD.
func (q *query) columnMap() map[string]string {
	fields := map[string]string{}
	for _, p := range q.params {
		if p.name != "map" {
			continue
		}
		at := strings.LastIndexByte(p.value, '=')
		heading, field := strings.TrimSpace(p.value[:max(0, at)]), strings.ToLower(strings.TrimSpace(p.value[at+1:]))
		if _, twice := fields[heading]; heading == "" || twice || len(fields) == maxMapped {
			q.err = cmp.Or[error](q.err, &todo.Invalid{Field: "map", Reason: "must be COLUMN=FIELD, once for each column"})
		}
		fields[heading] = field
	}
	return fields
}

// body limits the size of the file.
type body struct {
	from  io.Reader
	n     int
	until time.Time // when the upload must end; zero for never
}

func (b *body) Read(p []byte) (int, error) {
	n, err := b.from.Read(p)
	if b.n += n; b.n > maxImport {
		return 0, errImport
	}
	switch {
	case !b.until.IsZero() && time.Now().After(b.until):
		return n, problem.New(api.CodeInvalid, "the file must arrive within %d minutes: send a smaller one", int(largeUpload.Minutes()))
	case err == nil || err == io.EOF:
		return n, err
	case errors.Is(err, os.ErrDeadlineExceeded):
		return n, problem.New(api.CodeInvalid, "the file must not stall for more than %d seconds", int(streamTimeout.Seconds()))
	}
	return n, problem.New(api.CodeInvalid, "the file is incomplete: send it again")
}

// runningImports holds what the imports of a node share.
type runningImports struct {
	byKey sync.Map   // of *importer.Importer, by importKey
	large sync.Mutex // held by the import that keeps a large file in memory
}

// importKey identifies an import to the session or token that sent it.
type importKey struct{ principal, key string }

// largeUpload limits how long the upload of a large file may keep others waiting. 64 MiB take nine minutes at 1 Mbit/s.
const largeUpload = 10 * time.Minute

var errLargeImport = problem.New(api.CodeOverloaded, "another large archive or JSON file is being imported: try again in a minute")

// begin makes the progress of an import visible, and lets it reserve memory until end is called.
func (ri *runningImports) begin(cfg *importer.Config, im *importer.Importer, file *body) (end func()) {
	key, reserved := importKey{cfg.Principal, cfg.Key}, false
	if cfg.Key != "" {
		ri.byKey.Store(key, im)
	}
	cfg.Options.Job.Reserve = func() error {
		if reserved {
			return nil
		}
		if reserved = ri.large.TryLock(); !reserved {
			return errLargeImport
		}
		file.until = time.Now().Add(largeUpload)
		return nil
	}
	return func() {
		if ri.byKey.CompareAndDelete(key, im); reserved {
			ri.large.Unlock()
		}
	}
}

// getImportProgress sends the progress of the caller's import at this node.
func getImportProgress(req *request) error {
	if req.query.require("key"); req.query.err != nil {
		return req.query.err
	}
	r, err := req.open(req.r.Context(), server.ReadOptions{Level: server.Stale}) // refuses strangers
	if err != nil {
		return err
	}
	r.Close()
	var p api.ImportProgress
	if found, ok := req.s.imports.byKey.Load(importKey{req.principal, req.query.text("key")}); ok {
		p = found.(*importer.Importer).Progress()
	}
	return req.answer(p)
}
