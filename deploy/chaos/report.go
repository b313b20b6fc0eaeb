package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"todod/cmd/chart"
)

// totals summarises the run so far.
func (r *run) totals() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	faults := 0
	for _, n := range r.faults {
		faults += n
	}
	all := []string{fmt.Sprintf("%d faults of %d kinds", faults, len(r.faults))}
	for _, what := range slices.Sorted(maps.Keys(r.counts)) {
		all = append(all, fmt.Sprintf("%s %d", what, r.counts[what]))
	}
	return strings.Join(all, ", ")
}

// summary prints the result of the run.
func (r *run) summary() {
	fmt.Fprintf(r.out, "\n%v: %s\n", time.Since(r.began).Round(time.Second), r.totals())
	for _, kind := range slices.Sorted(maps.Keys(r.faults)) {
		fmt.Fprintf(r.out, "  %s %d", kind, r.faults[kind])
	}
	fmt.Fprintf(r.out, "\nlogs: %d entries committed and compared, %d terms opened, %d proposals of an earlier term refused\n",
		len(r.audit.entries), len(r.audit.opened), r.audit.refused)
	for _, text := range r.findings {
		fmt.Fprintln(r.out, "FINDING:", text)
	}
	if len(r.findings) == 0 {
		fmt.Fprintln(r.out, "no findings")
	}
}

// writePage writes an HTML report: throughput and latency over time with the faults marked, and tables of events.
func (r *run) writePage(path string) error {
	about := []string{fmt.Sprintf("Seed %d, from %s, %d nodes at the beginning, %d clients. %s.",
		r.opt.seed, r.began.Format(time.RFC3339), r.opt.nodes, r.opt.clients, r.totals())}
	page := chart.Page{Title: fmt.Sprintf("todod chaos: %d findings", len(r.findings)), About: append(about, r.findings...),
		Points: r.tape.Points(), Marks: r.marks, Seconds: time.Since(r.began).Seconds()}

	faults := chart.Table{Title: "Kinds of fault"}
	held := chart.Table{Title: "What each process held when idle, beside a restarted process in the same role"}
	story := chart.Table{Title: "What happened when"}
	for _, kind := range slices.Sorted(maps.Keys(r.faults)) {
		k, _ := kindOf(kind)
		faults.Rows = append(faults.Rows, []string{fmt.Sprint(r.faults[kind]), kind, k.does})
	}
	for _, u := range r.used {
		held.Rows = append(held.Rows, []string{u[0].String(), u[1].String()})
	}
	for _, m := range r.marks {
		story.Rows = append(story.Rows, []string{fmt.Sprintf("%.1f s", m.At), fmt.Sprintf("%.1f s", m.For), m.Text})
	}
	page.Tables = []chart.Table{faults, held, story}

	file, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("write the page: %w", err)
	}
	defer file.Close()
	return page.Write(file)
}
