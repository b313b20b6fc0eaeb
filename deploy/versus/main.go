// Command versus compares todod with etcd on one machine. It alternates between three-node clusters of each, with fsync, default
// settings and the same load.
//
//	cd deploy/versus && go run . -todod ../../bin/todod
//
// It is a separate module to keep etcd out of todod's dependencies. Compare the nodes' CPU time rather than throughput. The load
// generator shares the machine, and clientv3 uses more CPU than todod bench.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

// asNode is the first argument that makes this program run as an etcd node.
const asNode = "etcd-node"

// workloads are the loads to measure: a write adds 100 bytes, a read returns the five entries of one list and date.
var workloads = []workload{
	{name: "durable writes", conns: 1, writes: 100},
	{name: "durable writes", conns: 64, writes: 100},
	{name: "durable writes", conns: 256, writes: 100},
	{name: "linearizable reads", conns: 64},
	{name: "linearizable reads", conns: 256},
	{name: "stale reads", conns: 256, stale: true},
	{name: "90 % reads, 10 % writes", conns: 64, writes: 10},
	{name: "90 % reads, 10 % writes", conns: 256, writes: 10},
	{name: "puts by key", conns: 64, writes: 100, byKey: true},
	{name: "puts by key", conns: 256, writes: 100, byKey: true},
	{name: "linearizable gets by key", conns: 64, byKey: true},
	{name: "linearizable gets by key", conns: 256, byKey: true},
	silentLeader,
}

type workload struct {
	name   string
	conns  int
	writes int // percent
	stale  bool
	byKey  bool // it replaces and gets single values of 100 bytes, under keyCount keys
}

// figures are the results of one run.
type figures struct {
	rate   float64 // operations a second
	cpu    float64 // CPU seconds of all nodes per 1,000 operations
	p50    float64 // ms
	pause  float64 // ms without an acknowledged write, for silentLeader
	failed int     // operations that got an error
}

// program measures one workload on todod or etcd.
type program func(ctx context.Context, w workload, length time.Duration) (figures, error)

func main() {
	if len(os.Args) > 1 && os.Args[1] == asNode {
		etcdmain.Main(slices.Delete(slices.Clone(os.Args), 1, 2))
		return
	}
	todod := flag.String("todod", "../../bin/todod", "the `PROGRAM` of todod")
	dir := flag.String("dir", "", "a folder on the disk to measure (default the system's temporary folder)")
	length := flag.Duration("time", 4*time.Second, "how long each run is measured")
	runs := flag.Int("runs", 5, "how often each is run")
	against := flag.String("against", "", "compare with this `PROGRAM`, another todod, instead of etcd")
	aged := flag.Bool("aged", false, "measure only puts by key, after 1,000,000 puts; etcd compacts its history every minute")
	keys := flag.Int("keys", keyCount, "measure only puts by key, among `N` keys (at most 1,000,000)")
	flag.Func("only", "run the workloads whose names match this `REGEXP`", func(text string) error {
		only, err := regexp.Compile(text)
		if err == nil {
			workloads = slices.DeleteFunc(workloads, func(w workload) bool { return !only.MatchString(w.name) })
		}
		return err
	})
	flag.Parse()
	if *keys < 1 || *keys > maxKeys {
		fmt.Fprintln(os.Stderr, "versus: -keys must be 1 to 1000000")
		os.Exit(2)
	}

	name, other, otherStore := "ETCD", etcdIn(*dir), opener(openEtcd)
	if *against != "" {
		name, other, otherStore = "OTHER", tododAt(*todod, *against, *dir), openTodod(*against)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	var err error
	if *aged || *keys != keyCount {
		grown := grownRun{dir: *dir, keys: *keys, aged: *aged, length: *length, runs: *runs}
		err = grown.compare(ctx, openTodod(*todod), otherStore, name)
	} else {
		err = compare(ctx, workloads, tododAt(*todod, *todod, *dir), other, name, *length, *runs)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "versus:", err)
		os.Exit(1)
	}
}

// compare runs each workload alternately on both systems and prints the median results and ratios.
func compare(ctx context.Context, workloads []workload, todod, other program, name string, length time.Duration, runs int) error {
	t := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintf(t, "WORK\tCONNS\tTODOD/S\t%[1]s/S\tRATIO\tTODOD P50\t%[1]s P50\tTODOD CPU\t%[1]s CPU\tRATIO\tFAILED\t\n", name)
	for _, w := range workloads {
		var ours, theirs []figures
		for range runs {
			a, errA := todod(ctx, w, length)
			b, errB := other(ctx, w, length)
			if err := errors.Join(errA, errB); err != nil {
				return fmt.Errorf("%s at %d: %w", w.name, w.conns, err)
			}
			ours, theirs = append(ours, a), append(theirs, b)
		}
		if w == silentLeader {
			pause := func(f figures) float64 { return f.pause }
			fmt.Fprintf(t, "\nFAULT\tTODOD PAUSE\t%s PAUSE\tRATIO\t\n", name)
			fmt.Fprintf(t, "%s\t%.0f ms\t%.0f ms\t%.2f\t\n", w.name, median(ours, pause), median(theirs, pause), ratio(ours, theirs, pause))
			continue
		}
		rate, p50, cpu := func(f figures) float64 { return f.rate }, func(f figures) float64 { return f.p50 }, func(f figures) float64 { return f.cpu }
		fmt.Fprintf(t, "%s\t%d\t%.0f\t%.0f\t%.2f\t%.2f ms\t%.2f ms\t%.3f s\t%.3f s\t%.2f\t%d, %d\t\n", w.name, w.conns,
			median(ours, rate), median(theirs, rate), ratio(ours, theirs, rate),
			median(ours, p50), median(theirs, p50), median(ours, cpu), median(theirs, cpu), ratio(ours, theirs, cpu), failures(ours), failures(theirs))
	}
	return t.Flush()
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

var title = strings.Repeat("x", 100)

// middle returns the median. For an even count, that is the mean of the two middle values.
func middle(all []float64) float64 {
	slices.Sort(all)
	return (all[(len(all)-1)/2] + all[len(all)/2]) / 2
}
