package chart

import (
	"fmt"
	"html/template"
	"io"
	"math"
	"strings"
)

// Page holds the data of the HTML report of a run.
type Page struct {
	Title   string
	About   []string // paragraphs below the title
	Seconds float64  // how long the run took
	Points  []Point
	Marks   []Mark
	Tables  []Table
}

// Mark is something that happened to the nodes during the run, such as a fault.
type Mark struct {
	At, For float64 // seconds
	Text    string
}

// Table is a table below the charts.
type Table struct {
	Title string
	Rows  [][]string
}

// The size of the plots.
const left, top, width, height = 70, 20, 1000, 200

// Write writes the page as well-formed HTML without scripts.
func (p Page) Write(w io.Writer) error {
	if err := page.Execute(w, p); err != nil {
		return fmt.Errorf("write the page: %w", err)
	}
	return nil
}

// plot is one chart: lines over time.
type plot struct {
	Title string
	Page
	Grid  []label
	Lines []line
}

type label struct {
	X, Y float64
	Text string
}

type line struct{ Class, Points string }

// X returns the x coordinate of a time in the run.
func (p Page) X(at float64) float64 { return left + width*min(max(at/max(p.Seconds, 1e-9), 0), 1) }

// Plots returns the two charts of the page: throughput on a linear axis, and latency on a logarithmic one.
func (p Page) Plots() []plot {
	maxRate := 1.0
	for _, at := range p.Points {
		maxRate = max(maxRate, at.Good, at.Failed)
	}

	rateY := func(v float64) float64 { return top + height*(1-v/maxRate) }
	ops := plot{Title: "Operations a second: answered (blue), failed (red)", Page: p, Lines: []line{
		p.line("failed", rateY, func(at Point) float64 { return at.Failed }),
		p.line("good", rateY, func(at Point) float64 { return at.Good }),
	}}
	for i := range 5 {
		v := maxRate * float64(i) / 4
		ops.Grid = append(ops.Grid, label{left, rateY(v), fmt.Sprintf("%.0f", v)})
	}

	const minExp, maxExp = -1.0, 4.0 // 0.1 ms to 10 s, as powers of ten
	latencyY := func(ms float64) float64 {
		exp := math.Log10(max(ms, 1e-3))
		exp = min(max(exp, minExp), maxExp)
		return top + height*(1-(exp-minExp)/(maxExp-minExp))
	}
	latency := plot{Title: "Latency: p50 (green), p99 (orange), longest (grey)", Page: p, Lines: []line{
		p.line("max", latencyY, func(at Point) float64 { return at.Max }),
		p.line("p99", latencyY, func(at Point) float64 { return at.P99 }),
		p.line("p50", latencyY, func(at Point) float64 { return at.P50 }),
	}}
	for exp := minExp; exp <= maxExp; exp++ {
		latency.Grid = append(latency.Grid, label{left, latencyY(math.Pow(10, exp)), fmt.Sprintf("%g ms", math.Pow(10, exp))})
	}
	return []plot{ops, latency}
}

func (p Page) line(class string, y func(float64) float64, of func(Point) float64) line {
	var points strings.Builder
	for _, at := range p.Points {
		fmt.Fprintf(&points, "%.1f,%.1f ", p.X(at.At), y(of(at)))
	}
	return line{class, points.String()}
}

// Times returns the labels of the time axis.
func (p Page) Times() (all []label) {
	for i := range 11 {
		at := p.Seconds * float64(i) / 10
		all = append(all, label{p.X(at), top + height + 18, fmt.Sprintf("%.3g s", at)})
	}
	return all
}

var page = template.Must(template.New("").Parse(`<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"/><title>{{.Title}}</title>
<style>
body { font: 15px/1.5 system-ui, sans-serif; max-width: 72em; margin: 2em auto; padding: 0 1em; color: #222; background: #fff }
td { padding: .1em 1em .1em 0; vertical-align: top } svg { width: 100%; height: auto } text { font-size: 12px; fill: #555 }
.grid { stroke: #ddd } .mark { fill: #c00; opacity: .12 } polyline { fill: none; stroke-width: 1.4 }
.good { stroke: #06c } .failed { stroke: #c00 } .p50 { stroke: #080 } .p99 { stroke: #c60 } .max { stroke: #aaa }
</style></head><body>
<h1>{{.Title}}</h1>
{{range .About}}<p>{{.}}</p>
{{end}}{{range .Plots}}{{$plot := .}}<h2>{{.Title}}</h2>
<svg viewBox="0 0 1090 250" role="img">
{{range .Marks}}<rect class="mark" x="{{$plot.X .At}}" y="20" width="{{$plot.Width .}}" height="200"><title>{{.Text}}</title></rect>
{{end}}{{range .Grid}}<line class="grid" x1="70" y1="{{.Y}}" x2="1070" y2="{{.Y}}"/><text x="64" y="{{.Y}}" text-anchor="end">{{.Text}}</text>
{{end}}{{range .Times}}<text x="{{.X}}" y="{{.Y}}" text-anchor="middle">{{.Text}}</text>
{{end}}{{range .Lines}}<polyline class="{{.Class}}" points="{{.Points}}"/>
{{end}}</svg>
{{end}}{{range .Tables}}<h2>{{.Title}}</h2>
<table>
{{range .Rows}}<tr>{{range .}}<td>{{.}}</td>{{end}}</tr>
{{end}}</table>
{{end}}</body></html>
`))

// Width returns the width of a mark in the plot.
func (p Page) Width(m Mark) float64 { return max(p.X(m.At+m.For)-p.X(m.At), 1) }
