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
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/httpapi/api"
	"todod/httpapi/format"
	"todod/server/nodeerr"
)

// postImport imports a file in parts of up to 1,000 entries. Each part is one atomic command. Entries are matched by uid, so a
// client can safely resend the file.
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
	req.noTimeLimit()
	if err := im.run(&body{from: timedReader{req}}); err != nil {
		req.drain()
		return im.interrupted(err)
	}
	report := im.report.api()
	req.w.Header()["Todod-Index"] = []string{strconv.FormatUint(max(report.Rev, im.saw), 10)}
	return req.answer(report)
}

var errImport = fail(api.CodeTooLarge, "the file must be at most 256 MiB long: split it")

// newImporter reads the parameters of an import.
func newImporter(req *request) (*importer, error) {
	q := &req.query
	opt := format.Options{Zone: q.zone(), DateOrder: q.oneOf("date_order", "must be dmy or mdy", format.DayFirst, format.MonthFirst)}
	im := &importer{req: req, list: req.list, file: q.format(), dry: q.is("dry_run"), seed: maphash.MakeSeed(), known: map[uint64]target{}, ids: map[uint64]uint64{}}
	im.names.Taken = im.taken
	if q.err != nil {
		return nil, q.err
	}
	l, may, err := req.listHere()
	switch {
	case err != nil:
		return nil, err
	case may == todo.NoRight:
		return nil, fail(api.CodeNotFound, "%s", refusals[todo.NoList].detail)
	case may < todo.Write:
		return nil, fail(api.CodeForbidden, "%s", refusals[fsm.Forbidden].detail)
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

// body limits the size of the file.
type body struct {
	from io.Reader
	n    int
}

func (b *body) Read(p []byte) (int, error) {
	n, err := b.from.Read(p)
	if b.n += n; b.n > maxImport {
		return 0, errImport
	}
	switch {
	case err == nil || err == io.EOF:
		return n, err
	case errors.Is(err, os.ErrDeadlineExceeded):
		return n, fail(api.CodeInvalid, "the file must not stall for more than %d seconds", int(streamTimeout.Seconds()))
	}
	return n, fail(api.CodeInvalid, "the file is incomplete: send it again")
}

// run imports the file part by part. If it cannot be read to its end, everything before the fault is imported.
func (im *importer) run(from io.Reader) error {
	f, entries, err := format.Open(from, im.file, im.opt)
	switch err.(type) {
	case nil:
	case *format.PlainText, *format.Fault:
		return fail(api.CodeInvalid, "%s", err)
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
			broken = fail(api.CodeInvalid, "%s", err)
			continue
		case isFault && fault.Extra:
			im.report.add(api.ImportLine{Line: fault.Line, Did: api.DidSkip, Remarks: []string{fault.Reason}})
			continue
		case isFault:
			im.refuse(fault.Line, fault.Reason)
			continue
		case err != nil:
			return err
		}
		it, err := im.item(e)
		if err != nil {
			im.refuse(e.Line, err.Error())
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
	return broken
}

// interrupted returns the error for an interrupted import, with the report so far.
func (im *importer) interrupted(err error) error {
	f := *asFailure(err)
	for _, o := range im.late {
		o.line.Remarks = append(o.line.Remarks, "its parent was not set: the import broke off first")
		im.report.add(o.line)
	}
	report := im.report.api()
	if report.Rev > 0 {
		f.detail += fmt.Sprintf("; %d entries were added and %d changed before: send the file again to continue", report.Added, report.Changed)
		if f.outcome != nodeerr.Unknown {
			im.req.applied = true
		}
	}
	f.report = &report
	return &f
}

// report collects the outcome of each line.
type report struct {
	list, format                              string
	dry                                       bool
	revs                                      []uint64
	added, changed, left, refused, skipped, n int
	notable, plain                            []api.ImportLine
}

// rev returns the rev of the last change, 0 for none.
func (r *report) rev() uint64 {
	if len(r.revs) == 0 {
		return 0
	}
	return r.revs[len(r.revs)-1]
}

// recordRev records the rev of a command if it changed anything.
func (r *report) recordRev(res *fsm.Result) {
	if slices.ContainsFunc(res.Items, func(it todo.Item) bool { return it.Changed }) {
		r.revs = append(r.revs, res.Rev)
	}
}

// count returns the counter for an outcome.
func (r *report) count(did string) *int {
	switch did {
	case api.DidAdd:
		return &r.added
	case api.DidChange:
		return &r.changed
	case api.DidLeave:
		return &r.left
	case api.DidRefuse:
		return &r.refused
	}
	return &r.skipped
}

func (r *report) add(l api.ImportLine) {
	*r.count(l.Did)++
	r.n++
	to := &r.plain
	if len(l.Remarks) > 0 {
		to = &r.notable
	}
	if len(*to) < maxReported {
		*to = append(*to, l)
	}
}

// api returns the report as it is sent. If there are too many lines, those with remarks are kept.
func (r *report) api() api.ImportReport {
	lines := r.notable
	if room := maxReported - len(lines); room > 0 {
		lines = append(lines, r.plain[:min(room, len(r.plain))]...)
	}
	slices.SortStableFunc(lines, func(a, b api.ImportLine) int { return a.Line - b.Line })
	if lines == nil {
		lines = []api.ImportLine{}
	}
	return api.ImportReport{List: r.list, Format: r.format, DryRun: r.dry, Added: r.added, Changed: r.changed, Left: r.left, Refused: r.refused,
		Skipped: r.skipped, Rev: r.rev(), Revs: r.revs, Lines: lines, Omitted: r.n - len(lines)}
}

func (im *importer) refuse(line int, reason string) {
	im.report.add(api.ImportLine{Line: line, Did: api.DidRefuse, Remarks: []string{reason}})
}
