// Command typecheck checks the types of packages and their tests, for the system that its first argument names.
// It takes seconds, whereas go vet first compiles every dependency for that system.
//
//	go run ./deploy/internal/typecheck linux/arm ./...
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"

	"golang.org/x/tools/go/packages"
)

func main() {
	tests := flag.Bool("tests", true, "check the tests too")
	flag.Parse()
	if flag.NArg() < 2 {
		fmt.Fprintln(os.Stderr, "typecheck: give a system and packages, such as linux/arm ./...")
		os.Exit(2)
	}
	if err := check(flag.Arg(0), *tests, flag.Args()[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// check returns all type errors of the packages and their dependencies.
func check(system string, tests bool, patterns []string) error {
	goos, goarch, _ := strings.Cut(system, "/")
	config := packages.Config{
		// With NeedDeps and NeedTypes, the dependencies are read from source instead of being compiled.
		Mode:  packages.NeedImports | packages.NeedDeps | packages.NeedTypes | packages.NeedTypesSizes | packages.NeedSyntax,
		Env:   append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0"),
		Tests: tests,
	}
	loaded, err := packages.Load(&config, patterns...)
	if err != nil {
		return fmt.Errorf("load the packages for %s: %w", system, err)
	}

	var found []error
	for pkg := range packages.Postorder(loaded) {
		for _, err := range pkg.Errors {
			found = append(found, err)
		}
	}
	return errors.Join(found...)
}
