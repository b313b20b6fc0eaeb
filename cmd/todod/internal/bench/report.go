package bench

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/cmd/chart"
	"todod/cmd/internal/cli"
)

// benchReport is the result of a run, as --output json prints it.
type benchReport struct {
	Version  string         `json:"version"`
	When     time.Time      `json:"when"`
	Nodes    []string       `json:"nodes"`
	What     string         `json:"what"`
	Seconds  float64        `json:"seconds"`
	All      opStats        `json:"all"`
	Writes   opStats        `json:"writes"`
	Reads    opStats        `json:"reads"`
	Accepted opStats        `json:"accepted"` // successful attempts, timed from when they were sent
	Retried  map[string]int `json:"retried"`  // attempts that failed and were retried
	Failed   map[string]int `json:"failed"`   // operations that failed
	NodesCPU float64        `json:"nodes_cpu_s"`
	Per1000  float64        `json:"nodes_cpu_s_per_1000"`
	LoadCPU  float64        `json:"load_cpu_s"`
	Faults   []fault        `json:"faults,omitempty"`
	Audit    audit          `json:"audit"`
	Series   []chart.Point  `json:"series"`
}

// opStats holds the throughput and latencies of one kind of operation.
type opStats struct {
	Ops  int     `json:"ops"`
	PerS float64 `json:"ops_per_s"`
	P50  float64 `json:"p50_ms"`
	P90  float64 `json:"p90_ms"`
	P99  float64 `json:"p99_ms"`
	P999 float64 `json:"p99_9_ms"`
	Max  float64 `json:"max_ms"`
}

func opStatsOf(took []time.Duration, seconds float64) opStats {
	if len(took) == 0 {
		return opStats{}
	}
	slices.Sort(took)
	at := func(q float64) float64 { return chart.Millis(took[int(q*float64(len(took)-1))]) }
	return opStats{Ops: len(took), PerS: float64(len(took)) / seconds, P50: at(.5), P90: at(.9), P99: at(.99), P999: at(.999), Max: at(1)}
}

// count computes the statistics for the operations that ended in [from, to].
func (r *benchReport) count(l *load, from, to time.Duration) {
	r.Seconds = (to - from).Seconds()
	r.Retried, r.Failed = map[string]int{}, map[string]int{}

	var writes, reads, accepted []time.Duration
	for _, w := range l.workers {
		for why, n := range w.retried {
			r.Retried[why] += n
		}
		for why, n := range w.failed {
			r.Failed[why] += n
		}

		for _, op := range w.ops {
			if op.outcome != acknowledged || op.done < from || op.done > to {
				continue
			}
			// accepted times only the last attempt. The other latencies count from when the operation was due, with all
			// retries.
			accepted = append(accepted, op.done-op.sent)
			if op.write {
				writes = append(writes, op.done-op.due)
			} else {
				reads = append(reads, op.done-op.due)
			}
		}
	}

	r.Writes, r.Reads, r.Accepted = opStatsOf(writes, r.Seconds), opStatsOf(reads, r.Seconds), opStatsOf(accepted, r.Seconds)
	r.All = opStatsOf(append(writes, reads...), r.Seconds)
	r.Per1000 = r.NodesCPU / max(float64(r.All.Ops), 1) * 1000
	r.Series = l.recorder.Points()
}

// table returns the rows of the latency table.
func (r *benchReport) table() [][]string {
	rows := [][]string{{"", "OPS/S", "P50", "P90", "P99", "P99.9", "MAX", "OPS"}}
	add := func(name string, f opStats) {
		rows = append(rows, []string{
			name, thousands(int(f.PerS)), ms(f.P50), ms(f.P90), ms(f.P99), ms(f.P999), ms(f.Max), thousands(f.Ops),
		})
	}
	if r.Writes.Ops > 0 {
		add("writes", r.Writes)
	}
	if r.Reads.Ops > 0 {
		add("reads", r.Reads)
	}
	if len(rows) == 3 { // the header, writes and reads
		add("all", r.All)
	}
	return rows
}

// summaryLines returns the lines below the table.
func (r *benchReport) summaryLines() [][]string {
	facts := [][]string{{"failed", countText(r.Failed)}, {"repeated", countText(r.Retried)}}
	if r.NodesCPU > 0 {
		facts = append(facts, []string{
			"CPU of nodes",
			fmt.Sprintf("%.2f cores, %.3f s per 1,000 operations", r.NodesCPU/r.Seconds, r.Per1000),
		})
	}
	facts = append(facts, []string{"CPU of load", fmt.Sprintf("%.2f cores", r.LoadCPU/r.Seconds)})
	for _, f := range r.Faults {
		facts = append(facts, []string{
			f.Kind + " " + f.Node,
			fmt.Sprintf("at %.1f s, ready again at %.1f s, longest pause %s", f.At, f.Back, ms(f.Pause)),
		})
	}
	return append(facts, []string{"audit", r.Audit.String()})
}

// writePage writes the report to path as an HTML page with charts, in which each fault is marked.
func (r *benchReport) writePage(path string) error {
	file, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("write the page: %w", err)
	}
	defer file.Close()
	page := chart.Page{
		Title:   "todod bench",
		About:   []string{r.What, strings.Join(r.Nodes, " "), r.When.Format(time.RFC3339)},
		Points:  r.Series,
		Seconds: float64(len(r.Series)) / 10, // a point covers 100 ms
		Tables:  []chart.Table{{Title: "Latency", Rows: r.table()}, {Title: "Result", Rows: r.summaryLines()}},
	}
	for _, f := range r.Faults {
		page.Marks = append(page.Marks, chart.Mark{At: f.At, For: f.Back - f.At, Text: f.Kind + " " + f.Node})
	}
	return page.Write(file)
}

func (b *bench) print() error {
	r := &b.report
	fmt.Fprintf(b.out, "%s\n\n", r.What)
	if err := cli.Table(b.out, r.table()); err != nil {
		return err
	}
	fmt.Fprintln(b.out)
	return cli.Table(b.out, r.summaryLines())
}

// countText formats a total with its breakdown by kind.
func countText(kinds map[string]int) string {
	total, parts := 0, []string(nil)
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		total += kinds[kind]
		parts = append(parts, fmt.Sprintf("%s %d", kind, kinds[kind]))
	}
	if total == 0 {
		return "0"
	}
	return thousands(total) + " (" + strings.Join(parts, ", ") + ")"
}

// ms formats a latency with at least three significant digits.
func ms(v float64) string {
	if v >= 100 {
		return thousands(int(v+.5)) + " ms"
	}
	return fmt.Sprintf("%.3g ms", v)
}

// thousands formats n with thousands separators.
func thousands(n int) string {
	s := strconv.Itoa(n)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}
