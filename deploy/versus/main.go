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
	"flag"
	"fmt"
	"io"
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
	also := flag.String("also", "", "compare with this `PROGRAM`, another todod, in the same turns too")
	puts := flag.Bool("puts", false, "measure only puts by key at 256 connections, on new, aged and large clusters")
	size := flag.Int("size", maxKeys, "an aged cluster has had `N` puts, and the large one of -puts has N keys")
	aged := flag.Bool("aged", false, "measure only puts by key, on aged clusters; etcd compacts its history every minute")
	keys := flag.Int("keys", keyCount, "measure only puts by key, among `N` keys (at most 1,000,000)")
	only := regexp.MustCompile("")
	flag.Func("only", "run the workloads whose names match this `REGEXP`", func(text string) (err error) {
		only, err = regexp.Compile(text)
		return err
	})
	flag.Parse()
	if min(*keys, *size) < 1 || max(*keys, *size) > maxKeys {
		fmt.Fprintln(os.Stderr, "versus: -keys and -size must be 1 to 1000000")
		os.Exit(2)
	}

	anyTodod := func(name, exe string) side { return side{name, tododAt(*todod, exe, *dir), openTodod(exe)} }
	m := match{dir: *dir, length: *length, runs: *runs}
	m.sides = []side{anyTodod("todod", *todod), {"etcd", etcdIn(*dir), openEtcd}}
	if *against != "" {
		m.sides[1] = anyTodod("other", *against)
	}
	if *also != "" {
		m.sides = append(m.sides, anyTodod("also", *also))
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	var err error
	switch {
	case *puts:
		err = m.comparePuts(ctx, *size, only)
	case *aged:
		err = m.compareGrown(ctx, growth{keys: *keys, puts: *size}, putsAt("aged", 64, maxCallers))
	case *keys != keyCount:
		err = m.compareGrown(ctx, growth{keys: *keys}, putsAt("large", 64, maxCallers))
	default:
		err = m.compare(ctx, slices.DeleteFunc(workloads, func(w workload) bool { return !only.MatchString(w.name) }))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "versus:", err)
		os.Exit(1)
	}
}

// side is one of the compared systems.
type side struct {
	name    string
	measure program
	open    opener
}

// match is a comparison of todod, which is its first side, with each other side.
type match struct {
	sides  []side
	dir    string
	length time.Duration
	runs   int
}

// compare runs each workload on all sides in turns, and prints the median results and ratios.
func (m match) compare(ctx context.Context, workloads []workload) error {
	t := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(t, "WORK\tCONNS\tRIVAL\tTODOD/S\tRIVAL/S\tRATIO\t")
	fmt.Fprint(t, "TODOD P50\tRIVAL P50\tTODOD CPU\tRIVAL CPU\tRATIO\tFAILED\t\n")
	for _, w := range workloads {
		results := make([][]figures, len(m.sides))
		for range m.runs {
			for i, s := range m.sides {
				f, err := s.measure(ctx, w, m.length)
				if err != nil {
					return fmt.Errorf("%s at %d on %s: %w", w.name, w.conns, s.name, err)
				}
				results[i] = append(results[i], f)
			}
		}
		for i := 1; i < len(m.sides); i++ {
			printRow(t, w, m.sides[i].name, results[0], results[i])
		}
	}
	return t.Flush()
}

func printRow(to io.Writer, w workload, rival string, ours, theirs []figures) {
	if w == silentLeader {
		pause := func(f figures) float64 { return f.pause }
		fmt.Fprint(to, "\nFAULT\tRIVAL\tTODOD PAUSE\tRIVAL PAUSE\tRATIO\t\n")
		fmt.Fprintf(to, "%s\t%s\t%.0f ms\t%.0f ms\t%.2f\t\n",
			w.name, rival, median(ours, pause), median(theirs, pause), ratio(ours, theirs, pause))
		return
	}

	rate := func(f figures) float64 { return f.rate }
	p50 := func(f figures) float64 { return f.p50 }
	cpu := func(f figures) float64 { return f.cpu }
	fmt.Fprintf(to, "%s\t%d\t%s\t", w.name, w.conns, rival)
	fmt.Fprintf(to, "%.0f\t%.0f\t%.2f\t", median(ours, rate), median(theirs, rate), ratio(ours, theirs, rate))
	fmt.Fprintf(to, "%.2f ms\t%.2f ms\t", median(ours, p50), median(theirs, p50))
	fmt.Fprintf(to, "%.3f s\t%.3f s\t%.2f\t", median(ours, cpu), median(theirs, cpu), ratio(ours, theirs, cpu))
	fmt.Fprintf(to, "%d, %d\t\n", failures(ours), failures(theirs))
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
