package httpapi

import (
	"cmp"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/httpapi/api"
	"todod/httpapi/format"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/xlsx"
	"todod/server/nodeerr"
)

// postImport imports a file in parts of up to 1,000 entries. Each part is one atomic command. Entries are matched by uid, so a
// client can safely resend the file. Without a list in the path, each list of the file goes into the list of that name.
func postImport(req *request) error {
	im, err := newImporter(req)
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
	file := &body{from: timedReader{req}}
	defer req.s.imports.begin(im, file)()
	req.noTimeLimit()
	if err := im.run(file); err != nil {
		req.drain()
		return im.interrupted(err)
	}
	report := im.fullReport()
	req.w.Header()["Todod-Index"] = []string{strconv.FormatUint(max(report.Rev, im.saw), 10)}
	return req.answer(report)
}

var errImport = problem.New(api.CodeTooLarge, "the file must be at most 256 MiB long: split it")

// newImporter reads the parameters of an import.
func newImporter(req *request) (*importer, error) {
	q := &req.query
	opt := format.Options{Zone: q.zone(), DateOrder: q.oneOf("date_order", "must be dmy or mdy", format.DayFirst, format.MonthFirst)}
	im := &importer{req: req, list: req.list, file: q.format(format.ImportNames()), dry: q.is("dry_run"), seed: maphash.MakeSeed(), known: map[uint64]target{}, ids: map[uint64]uint64{}}
	im.names.Taken, im.claimed = im.taken, map[todo.Ref]bool{}
	im.job.Map, im.job.Sheets, opt.Job = q.columnMap(), xlsx.Sheets, &im.job
	if im.job.Split = req.list == ""; im.job.Split {
		im.list = param(q, "list", defaultImportList, todo.ListName)
		req.list = im.list
	}
	if q.err != nil {
		return nil, q.err
	}
	l, may, err := req.listHere()
	if err == nil && !im.job.Split { // otherwise prepareList checks each list
		err = mayImport(may)
	}
	if err != nil {
		return nil, err
	}
	if im.identity = l.Identity; opt.Zone != nil {
		im.zone = opt.Zone.String()
	}
	opt.Zone = cmp.Or(opt.Zone, due.ZoneOf(&l))
	opt.Now = time.Now().In(opt.Zone)
	im.opt, im.report = opt, report{list: im.list, dry: im.dry}
	im.key, err = idempotencyKey(req.r.Header)
	return im, err
}

const (
	// maxMapped limits the columns that a request maps. No table has more.
	maxMapped = 256
	// maxPreview is how many entries a dry run shows.
	maxPreview = 20
	// maxFileRemarks limits the remarks about a whole file.
	maxFileRemarks = 100
)

// defaultImportList receives the entries for which neither the file nor the request names a list.
const defaultImportList = "inbox"

// mayImport returns the refusal for a right that does not allow an import, or nil.
func mayImport(may todo.Right) error {
	switch {
	case may == todo.NoRight:
		return problem.Refusal(todo.NoList)
	case may < todo.Write:
		return problem.Refusal(fsm.Forbidden)
	}
	return nil
}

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

// run imports the file part by part. If it cannot be read to its end, everything before the fault is imported.
func (im *importer) run(from io.Reader) error {
	f, entries, err := format.Open(from, im.file, im.opt)
	switch fault := err.(type) {
	case nil:
	case *format.PlainText:
		im.report.needs = "format"
		return problem.New(api.CodeInvalid, "%s", err)
	case *format.Fault:
		im.report.needs = fault.Needs
		return problem.New(api.CodeInvalid, "%s", err)
	default:
		return err
	}
	im.report.format = f.Name
	var part []*item
	var broken error
	size := 0
	for e, err := range entries {
		fault, isFault := err.(*format.Fault)
		switch {
		case isFault && fault.End:
			broken, im.report.needs = problem.New(api.CodeInvalid, "%s", err), fault.Needs
			continue
		case isFault && fault.Extra:
			im.report.needs = cmp.Or(im.report.needs, fault.Needs)
			im.report.add(api.ImportLine{File: fault.File, Line: fault.Line, Did: api.DidSkip, Remarks: []string{fault.Reason}})
			continue
		case isFault:
			im.report.needs = cmp.Or(im.report.needs, fault.Needs)
			im.refuse(api.ImportLine{File: fault.File, Line: fault.Line}, fault.Reason)
			continue
		case err != nil:
			return err
		}
		it, err := im.admit(e)
		if err != nil {
			return err
		}
		if it == nil {
			continue
		}
		size += 200 + len(e.Title) + len(e.Notes) + len(e.X)
		if part = append(part, it); len(part) == todo.MaxBatch || size >= partBytes {
			if err := im.importPart(part); err != nil {
				return err
			}
			part, size = nil, 0
		}
	}
	if err := im.importPart(part); err != nil {
		return err
	}
	if err := im.adopt(); err != nil {
		return err
	}
	if broken == nil {
		broken = im.finishLists()
	}
	return cmp.Or(broken, im.listSections())
}

// admit finds the list of an entry and checks the entry. It returns nil if it has reported the entry as refused.
func (im *importer) admit(e *format.Entry) (it *item, err error) {
	im.handled.Add(1)
	list, refusal, err := im.destination(e.From)
	if err != nil {
		return nil, err
	}
	if refusal == nil {
		it, refusal = im.item(list, e)
	}
	if refusal != nil {
		im.refuse(api.ImportLine{File: e.File, Line: e.Line}, refusal.Error())
	}
	return it, nil
}

// interrupted returns the error for an interrupted import, with the report so far.
func (im *importer) interrupted(err error) error {
	f := *problem.From(err)
	for _, o := range im.late {
		o.line.Remarks = append(o.line.Remarks, "its parent was not set: the import broke off first")
		im.report.add(o.line)
	}
	report := im.fullReport()
	if report.Rev > 0 {
		f.Detail += fmt.Sprintf("; %d entries were added and %d changed before: send the file again to continue", report.Added, report.Changed)
		if f.Outcome != nodeerr.Unknown {
			im.req.applied = true
		}
	}
	if !im.dry && f.Outcome != nodeerr.Unknown && slices.ContainsFunc(report.Lists, func(l api.ImportList) bool { return l.Created }) {
		im.req.applied = true
	}
	f.Report = &report
	return &f
}
