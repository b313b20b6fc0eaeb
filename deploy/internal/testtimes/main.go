// Command testtimes runs a go test command, and appends the duration of each test to a file. It prints what go test prints
// without -v, and exits with 1 if the command fails.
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
	"time"
)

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
	report(events, os.Stdout, times, args[1])
	return cmd.Wait()
}

// event is a line of go test -json.
type event struct {
	Time    time.Time
	Action  string
	Package string
	Test    string
	Output  string
}

// runningTest is a top-level test together with its subtests.
type runningTest struct {
	began  time.Time
	output strings.Builder
}

// report reads the events of go test. It prints the output of packages and of failed tests, and records the durations.
// A duration includes parallel subtests, unlike the one that go test reports.
func report(events io.Reader, out, times io.Writer, label string) {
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
			running[key] = &runningTest{began: e.Time}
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
		case e.Action == "cont":
			test.began = e.Time
		case e.Action == "pass" || e.Action == "skip" || e.Action == "fail":
			if e.Action == "fail" {
				fmt.Fprint(out, test.output.String())
			}
			fmt.Fprintf(times, "%6.1f s  %-9s  %s  %s\n", e.Time.Sub(test.began).Seconds(), label, e.Package, name)
			delete(running, key)
		}
	}
}
