// Command testtimes runs a go test command, and appends the duration of each test to a file. It prints what go test prints
// without -v, and the number of finished tests every 30 s. It exits with 1 if the command fails.
//
//	go run ./deploy/internal/testtimes FILE LABEL go test ./...
//
// Each line of the file has the seconds, the label, the package and the name of a test.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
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
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "testtimes:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) < 4 {
		return errors.New("give a file, a label and a go test command")
	}
	times, err := os.OpenFile(args[0], os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	defer times.Close()

	cmd := exec.Command(args[2], slices.Insert(args[3:], 1, "-json")...)
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}

	var finished atomic.Int64
	done := make(chan struct{})
	go printProgress(os.Stdout, &finished, done)
	report(events, os.Stdout, times, args[1], &finished)
	close(done)
	return cmd.Wait()
}

// printProgress prints the number of finished tests at intervals, until done is closed.
func printProgress(out io.Writer, finished *atomic.Int64, done <-chan struct{}) {
	began := time.Now()
	ticks := time.Tick(progressInterval)
	for {
		select {
		case <-done:
			return
		case <-ticks:
			fmt.Fprintf(out, "...\ttests finished after %v: %d\n", time.Since(began).Round(time.Second), finished.Load())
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

// report reads the events of go test. It prints the output of packages and of failed tests, and records the durations.
// A duration includes the sum of the parallel subtests, but not their wait for a turn.
func report(events io.Reader, out, times io.Writer, label string, finished *atomic.Int64) {
	running := map[[2]string]*runningTest{}
	for lines := bufio.NewReader(events); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return
		}
		var e event
		if json.Unmarshal(line, &e) != nil {
			fmt.Fprint(out, string(line))
			continue
		}

		name, _, isSubtest := strings.Cut(e.Test, "/")
		key := [2]string{e.Package, name}
		if name != "" && running[key] == nil {
			running[key] = &runningTest{}
		}
		switch test := running[key]; {
		case name == "" && e.Action == "fail": // a panic or a timeout leaves tests unfinished
			for other, test := range running {
				if other[0] == e.Package {
					fmt.Fprint(out, test.output.String())
				}
			}
		case name == "" && e.Output != "PASS\n":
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
			finished.Add(1)
			delete(running, key)
		}
	}
}
