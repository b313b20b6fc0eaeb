package importer

import (
	"cmp"
	"fmt"
	"slices"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// report collects the outcome of each line.
type report struct {
	list, format, needs                                          string
	dry                                                          bool
	revs                                                         []uint64
	added, changed, unchanged, refused, skipped, kept, lineCount int
	notable, plain                                               []api.ImportLine
	withRemarks                                                  int // lines, listed or not
	withoutReminder                                              int // see isSilent
	defaultReminders                                             int
	remarks                                                      []string

	revealed map[string]int // for each list that gets a to-do: how many values it had as a list of values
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
		return &r.unchanged
	case api.DidRefuse:
		return &r.refused
	}
	return &r.skipped
}

func (r *report) add(l api.ImportLine) {
	*r.count(l.Did)++
	r.lineCount++
	if *r.count(l.Did) > maxPreview {
		l.Preview = nil
	}
	if len(l.Remarks) > 0 {
		r.withRemarks++
	}

	to := &r.plain
	if len(l.Remarks) > 0 || l.Preview != nil {
		to = &r.notable
	}
	if len(*to) < maxReported {
		*to = append(*to, l)
	}
}

// api returns the report as it is sent. If there are too many lines, those with remarks or a preview are kept.
func (r *report) api() api.ImportReport {
	lines := r.notable
	if room := maxReported - len(lines); room > 0 {
		lines = append(lines, r.plain[:min(room, len(r.plain))]...)
	}
	slices.SortStableFunc(lines, func(a, b api.ImportLine) int { return cmp.Or(cmp.Compare(a.File, b.File), a.Line-b.Line) })
	if lines == nil {
		lines = []api.ImportLine{}
	}

	return api.ImportReport{
		List:    r.list,
		Format:  r.format,
		DryRun:  r.dry,
		Added:   r.added,
		Changed: r.changed,
		Left:    r.unchanged,
		Refused: r.refused,
		Skipped: r.skipped,
		Kept:    r.kept,
		Rev:     r.rev(),
		Revs:    r.revs,
		Lines:   lines,
		Omitted: r.lineCount - len(lines),
	}
}

// remark adds a remark about the whole file.
func (r *report) remark(text string) {
	if len(r.remarks) < maxFileRemarks && !slices.Contains(r.remarks, text) {
		r.remarks = append(r.remarks, text)
	}
}

// Report returns the report with the findings of the reader.
func (im *Importer) Report() api.ImportReport {
	out := im.report.api()
	out.Program, out.Columns = im.job.Program, im.job.Columns
	out.Remarks = append(im.files.remarks(im.cfg.DryRun), im.report.remarks...)
	out.Needs = im.report.needs
	out.WithoutReminder = im.report.withoutReminder
	out.DefaultReminders = im.report.defaultReminders
	for _, count := range im.report.revealed {
		out.RevealedValues += count
	}
	for _, l := range im.files.leftOut {
		out.RefusedFiles += l.count
	}
	if lost := im.report.withRemarks - maxReported; lost > 0 {
		out.Remarks = append(out.Remarks, fmt.Sprintf("%d more lines have remarks and are not listed", lost))
	}
	for _, l := range im.lists.all {
		out.Lists = append(out.Lists, l.ImportList)
	}
	return out
}

func (im *Importer) refuse(line api.ImportLine, reason string) {
	line.Did, line.Remarks = api.DidRefuse, []string{reason}
	im.report.add(line)
}
