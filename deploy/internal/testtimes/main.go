// Command testtimes runs a go test command, and appends the duration of each test to a file. It prints what go test prints
// without -v, and its progress every 30 s. At the end it names the failed tests, and counts the passed, failed
// and skipped ones. It exits with 1 if the command fails.
//
//	go run ./deploy/internal/testtimes [-compile 'PACKAGE...'] FILE LABEL [WRAPPER] go test ./...
//
// Each line of the file has the seconds, the label, the package and the name of a test.
// The packages of -compile are compiled before the command starts.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

const progressInterval = 30 * time.Second

func main() {
	first := flag.String("compile", "", "compile these `PACKAGES` first")
	flag.Parse()
	if err := run(strings.Fields(*first), flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "testtimes:", err)
		os.Exit(1)
	}
}

func run(compileFirst, args []string) error {
	goAt := slices.Index(args, "go")
	if goAt < 2 || goAt == len(args)-1 {
		return errors.New("give a file, a label and a go test command")
	}
	times, err := os.OpenFile(args[0], os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	defer times.Close()

	var tests progress
	done := make(chan struct{})
	go tests.print(os.Stdout, done)
	compile(compileFirst)

	args = slices.Insert(args, goAt+2, "-json") // after "go test"
	cmd := exec.Command(args[2], args[3:]...)
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}

	total := report(events, os.Stdout, times, args[1], &tests)
	close(done)
	fmt.Println()
	for _, failure := range total.failures {
		fmt.Println("failed:", failure)
	}
	fmt.Printf("%d passed, %d failed, %d skipped\n", total.passed, len(total.failures), total.skipped)
	return cmd.Wait()
}

// compile puts packages into Go's build cache. It ignores a failure, because go test reports and counts that.
func compile(packages []string) {
	if len(packages) > 0 {
		_ = exec.Command("go", append([]string{"list", "-export"}, packages...)...).Run()
	}
}

// progress counts top-level tests.
type progress struct {
	started, finished atomic.Int64
}

// print prints a line at intervals, until done is closed. It says so if no test runs, because the compiler does then.
func (p *progress) print(out io.Writer, done <-chan struct{}) {
	began := time.Now()
	ticks := time.Tick(progressInterval)
	for {
		select {
		case <-done:
			return
		case <-ticks:
			finished := p.finished.Load()
			line := fmt.Sprintf("...\ttests finished after %v: %d", time.Since(began).Round(time.Second), finished)
			if p.started.Load() == finished {
				line += " (Go is compiling)"
			}
			fmt.Fprintln(out, line)
		}
	}
}

// event is a line of go test -json.
type event struct {
	Elapsed float64 // seconds
	Action  string
	Package string
	Test    string
	Output  string
}

// tally counts the results of top-level tests.
type tally struct {
	passed, skipped int
	failures        []string // each is a package and its failed test, or a package alone
	failedPackages  []string // those with a failure that was counted
}

// count adds the result that an event reports, if any. A package that fails without a failed test counts as one failure,
// so that a build error or a timeout never gives "0 failed".
func (t *tally) count(e event) {
	switch {
	case strings.Contains(e.Test, "/"): // a subtest
	case e.Test == "": // a package
		if e.Action == "fail" && !slices.Contains(t.failedPackages, e.Package) {
			t.failures = append(t.failures, e.Package)
		}
	case e.Action == "pass":
		t.passed++
	case e.Action == "skip":
		t.skipped++
	case e.Action == "fail":
		t.failures = append(t.failures, e.Package+" "+e.Test)
		t.failedPackages = append(t.failedPackages, e.Package)
	}
}

// isNoise reports whether a line of a package's output tells the reader nothing.
func isNoise(line string) bool {
	return line == "PASS\n" || strings.HasSuffix(line, "[no test files]\n")
}

// runningTest is a top-level test together with its subtests.
type runningTest struct {
	seconds  float64
	parallel []string // the names of the tests that have called t.Parallel
	output   strings.Builder
}

// countSubtest adds the duration of a parallel subtest, which go test leaves out of the duration of its parent.
func (t *runningTest) countSubtest(e event) {
	if e.Action == "pause" {
		t.parallel = append(t.parallel, e.Test)
	}
	if slices.Contains(t.parallel, e.Test) {
		t.seconds += e.Elapsed
	}
}

// report reads the events of go test. It prints the output of packages and of failed tests, records the durations,
// and returns the count of results. A duration includes the sum of the parallel subtests, but not their wait for a turn.
func report(events io.Reader, out, times io.Writer, label string, tests *progress) tally {
	var total tally
	running := map[[2]string]*runningTest{}
	for lines := bufio.NewReader(events); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return total
		}
		var e event
		if json.Unmarshal(line, &e) != nil {
			fmt.Fprint(out, string(line))
			continue
		}
		total.count(e)

		name, _, isSubtest := strings.Cut(e.Test, "/")
		key := [2]string{e.Package, name}
		if name != "" && running[key] == nil {
			running[key] = &runningTest{}
			tests.started.Add(1)
		}
		switch test := running[key]; {
		case name == "" && e.Action == "fail": // a panic or a timeout leaves tests unfinished
			for other, test := range running {
				if other[0] == e.Package {
					fmt.Fprint(out, test.output.String())
				}
			}
		case name == "" && !isNoise(e.Output):
			fmt.Fprint(out, e.Output)
		case name == "":
		case e.Action == "output" && !strings.HasPrefix(e.Output, "=== "):
			test.output.WriteString(e.Output)
		case isSubtest:
			test.countSubtest(e)
		case e.Action == "pass" || e.Action == "skip" || e.Action == "fail":
			if e.Action == "fail" {
				fmt.Fprint(out, test.output.String())
			}
			fmt.Fprintf(times, "%6.1f s  %-9s  %s  %s\n", test.seconds+e.Elapsed, label, e.Package, name)
			tests.finished.Add(1)
			delete(running, key)
		}
	}
}
