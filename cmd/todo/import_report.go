package main

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// showProgress makes an import show its progress, if w is a terminal. erase removes the line.
func showProgress(w io.Writer, opt *api.ImportOptions) (erase func()) {
	const clearLine = "\r\x1b[K"
	shown := false
	if cli.Terminal(w) {
		opt.Imported = func(p api.ImportProgress) {
			shown = true
			switch {
			case p.Handled == 0:
				fmt.Fprint(w, clearLine+"reading the file")
			case p.Total == 0:
				fmt.Fprintf(w, clearLine+"importing: %d to-dos", p.Handled)
			default:
				fmt.Fprintf(w, clearLine+"importing: %d of %d rows (%d%%)", p.Handled, p.Total, 100*p.Handled/p.Total)
			}
		}
	}
	return func() {
		if shown {
			fmt.Fprint(w, clearLine)
		}
	}
}

// printReport prints the import counts and the lines that have remarks.
func (a *app) printReport(cmd *cobra.Command, r api.ImportReport, all bool) error {
	cells := func(l api.ImportLine) []string {
		return []string{strconv.Itoa(l.Line), l.Did, id(l.ID), strings.Join(l.Remarks, "; ")}
	}
	err := printable[api.ImportLine]{
		whole: r,
		rows:  r.Lines,
		head:  []string{"line", "did", "id", "remarks"},
		cells: cells,
		text: func(w io.Writer) error {
			return writeReport(cmd, w, &r, all)
		},
	}.print(cmd, a.Output)

	if err == nil && r.Refused > 0 {
		err = fmt.Errorf("%s refused, the others were imported", cli.Count(r.Refused, "to-do was", "to-dos were"))
		if r.DryRun {
			err = fmt.Errorf("%s would be refused", cli.Count(r.Refused, "to-do", "to-dos"))
		}
		return &cli.Error{Code: cli.Failed, Err: err}
	}
	if err == nil && r.RefusedFiles > 0 {
		return &cli.Error{
			Code: cli.Failed,
			Err:  fmt.Errorf("%s cannot be imported", cli.Count(r.RefusedFiles, "attached file", "attached files")),
		}
	}
	return err
}

// maxPlaces is how many further lines of the file a repeated remark names.
const maxPlaces = 10

// remarkLines returns a line of text for each line of the file that has remarks. A repeated remark comes once, with its count.
func remarkLines(lines []api.ImportLine) (all []string) {
	type remark struct{ file, did, text string }
	places := map[remark][]int{}
	for _, l := range lines {
		for _, text := range l.Remarks {
			key := remark{l.File, l.Did, text}
			places[key] = append(places[key], l.Line)
		}
	}

	for _, l := range lines {
		start := fmt.Sprintf("%s %d: %s: ", strings.TrimPrefix(l.File+", line", ", "), l.Line, l.Did)
		var single []string
		for _, text := range l.Remarks {
			key := remark{l.File, l.Did, text}
			at := places[key]
			delete(places, key)
			if len(at) == 1 {
				single = append(single, text)
			} else if len(at) > 1 {
				others := furtherLines(slices.Compact(at)[1:])
				all = append(all, fmt.Sprintf("%s%s (%d times%s)", start, text, len(at), others))
			}
		}
		if single != nil {
			all = append(all, start+strings.Join(single, "; "))
		}
	}
	return all
}

func furtherLines(numbers []int) (text string) {
	for i, n := range numbers {
		if i == maxPlaces {
			return text + ", …"
		}
		separator := ", "
		if i == 0 {
			separator = ", also in line "
		}
		text += separator + strconv.Itoa(n)
	}
	return text
}

func writeReport(cmd *cobra.Command, to io.Writer, r *api.ImportReport, all bool) error {
	w := bufio.NewWriter(to)
	say := func(format string, args ...any) { fmt.Fprintln(w, cli.Safe(cli.Hintf(cmd, format, args...))) }
	if r.Program != "" && r.Program != "todod" {
		say("read as an export of %s", r.Program)
	}

	var mapped, remarks []string
	for _, c := range r.Columns {
		pair := c.Name + "=" + c.Field
		renamed := c.Field != "" && c.Field != c.Name
		if renamed && !slices.Contains(mapped, pair) {
			mapped = append(mapped, pair)
		}
		if c.Remark != "" {
			remarks = append(remarks, fmt.Sprintf("column %q: %s", c.Name, c.Remark))
		}
	}
	if mapped != nil {
		say("columns: %s (--map changes them)", strings.Join(mapped, ", "))
	}

	for _, remark := range append(remarks, r.Remarks...) {
		say("%s", remark)
	}
	for _, line := range remarkLines(r.Lines) {
		say("%s", line)
	}

	subject := r.List
	would := ""
	if all {
		subject = cli.Count(len(r.Lists), "list", "lists")
		for _, l := range r.Lists {
			name := l.Name
			if l.Created {
				name += " (new)"
			}
			say("%s: %s", name, cli.Count(l.Entries, "to-do", "to-dos"))
		}
	} else if len(r.Lists) > 1 {
		say("the file has %d lists: 'todo import --all FILE' keeps them apart", len(r.Lists))
	}

	if r.Kept > 0 {
		say("%s from the file: --overwrite lets the file win", cli.Count(r.Kept, "to-do still differs", "to-dos still differ"))
	}
	if r.DryRun {
		would = "nothing was changed; this would be: "
	}
	say("%s: %sadded %d, changed %d, left %d, refused %d, skipped %d", subject, would, r.Added, r.Changed, r.Left, r.Refused, r.Skipped)
	return w.Flush()
}
