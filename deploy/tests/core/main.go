// Command core prints the arguments of go test that select one part of CI's core. Run it in the top folder.
//
//	go run ./deploy/tests/core slow       the slow tests
//	go run ./deploy/tests/core browser    the tests of the web app
//	go run ./deploy/tests/core race       the _Race_Slow tests of the packages server and httpapi
//
// The core has the tests of tests.txt, and those that have just changed. The choice depends only on the history and on the files,
// so every clone of a commit makes the same one.
package main

import (
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

//go:embed tests.txt
var fixedTests string

const browserPackage = "./httpapi/page/browser"

// parts says which tests can belong to each part of the core.
var parts = map[string]func(test) bool{
	"slow":    func(t test) bool { return strings.HasSuffix(t.name, "_Slow") && t.pkg != browserPackage },
	"browser": func(t test) bool { return t.pkg == browserPackage },
	"race": func(t test) bool {
		return strings.HasSuffix(t.name, "_Race_Slow") && slices.Contains([]string{"./server", "./httpapi"}, t.pkg)
	},
}

func main() {
	arguments, err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "core:", err)
		os.Exit(1)
	}
	fmt.Println(arguments)
}

func run(args []string) (string, error) {
	if len(args) != 1 || parts[args[0]] == nil {
		return "", errors.New("name one part: slow, browser or race")
	}
	chosen, err := choose(fixedTests)
	if err != nil {
		return "", err
	}

	isInPart := parts[args[0]]
	names := map[string]bool{}
	packages := map[string]bool{}
	for _, t := range chosen {
		if isInPart(t) {
			names[t.name] = true
			packages[t.pkg] = true
		}
	}
	pattern := "^(" + strings.Join(slices.Sorted(maps.Keys(names)), "|") + ")$"
	return "-run " + pattern + " " + strings.Join(slices.Sorted(maps.Keys(packages)), " "), nil
}

// choose returns the tests that a list names, and those that have just changed. It fails if a named test does not exist.
func choose(list string) (chosen []test, err error) {
	present, err := presentTests()
	if err != nil {
		return nil, err
	}
	chosen, err = changedTests(present)
	if err != nil {
		return nil, err
	}

	for line := range strings.Lines(list) {
		name := strings.TrimSpace(line)
		if name == "" || strings.HasPrefix(name, "#") {
			continue
		}
		countBefore := len(chosen)
		for t := range present {
			if t.name == name {
				chosen = append(chosen, t)
			}
		}
		if len(chosen) == countBefore {
			return nil, fmt.Errorf("there is no test %s: correct its name in deploy/tests/core/tests.txt", name)
		}
	}
	return chosen, nil
}
