package main

import (
	"fmt"
	"io"
	"slices"
)

// columnsOf returns the headings of a workload's figures, and the function that prints them.
func columnsOf(w workload) (head string, printCells func(to io.Writer, ours, theirs []figures)) {
	switch {
	case w == silentLeader, w.kills:
		return "TODOD PAUSE\tRIVAL PAUSE\tRATIO\t", printPause
	case w.timesEvents():
		return "TODOD P50\tRIVAL P50\tRATIO\tTODOD P95\tRIVAL P95\tRATIO\t", printDelay
	}
	return loadHead, printLoad
}

// loadHead has the headings of the cells that printLoad prints.
const loadHead = "TODOD/S\tRIVAL/S\tRATIO\tTODOD P50\tRIVAL P50\tTODOD CPU\tRIVAL CPU\tRATIO\tFAILED\tMEMORY\tFILE\t"

func printPause(to io.Writer, ours, theirs []figures) {
	printPair(to, "%.0f ms", ours, theirs, func(f figures) float64 { return f.pause })
}

func printDelay(to io.Writer, ours, theirs []figures) {
	printPair(to, "%.2f ms", ours, theirs, func(f figures) float64 { return f.p50 })
	printPair(to, "%.2f ms", ours, theirs, func(f figures) float64 { return f.p95 })
}

func printLoad(to io.Writer, ours, theirs []figures) {
	p50 := func(f figures) float64 { return f.p50 }
	printPair(to, "%.0f", ours, theirs, func(f figures) float64 { return f.rate })
	fmt.Fprintf(to, "%.2f ms\t%.2f ms\t", median(ours, p50), median(theirs, p50))
	printPair(to, "%.3f s", ours, theirs, func(f figures) float64 { return f.cpu })
	fmt.Fprintf(to, "%d, %d\t", failures(ours), failures(theirs))
	printSizes(to, ours, theirs, func(f figures) float64 { return f.memory })
	printSizes(to, ours, theirs, func(f figures) float64 { return f.file })
}

// printPair prints three cells: the median of each side, and the ratio.
func printPair(to io.Writer, format string, ours, theirs []figures, of func(figures) float64) {
	fmt.Fprintf(to, format+"\t"+format+"\t%.2f\t", median(ours, of), median(theirs, of), ratio(ours, theirs, of))
}

// printSizes prints the median of each side in one cell. The cell is empty if the size was not measured.
func printSizes(to io.Writer, ours, theirs []figures, of func(figures) float64) {
	if median(ours, of) > 0 {
		fmt.Fprintf(to, "%.0f, %.0f MB", median(ours, of), median(theirs, of))
	}
	fmt.Fprint(to, "\t")
}

func failures(runs []figures) (sum int) {
	for _, f := range runs {
		sum += f.failed
	}
	return sum
}

func median(runs []figures, of func(figures) float64) float64 {
	var all []float64
	for _, f := range runs {
		all = append(all, of(f))
	}
	return middle(all)
}

// ratio returns the median ratio of paired runs.
func ratio(a, b []figures, of func(figures) float64) float64 {
	var all []float64
	for i := range a {
		all = append(all, of(a[i])/of(b[i]))
	}
	return middle(all)
}

// middle returns the median. For an even count, that is the mean of the two middle values.
func middle(all []float64) float64 {
	slices.Sort(all)
	return (all[(len(all)-1)/2] + all[len(all)/2]) / 2
}
