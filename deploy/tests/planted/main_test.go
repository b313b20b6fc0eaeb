package main

import (
	"errors"
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
)

// Every patch still applies, and the result has no type error. Checking types is much cheaper than a build.
func TestPatchesApply_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "git")
	files, err := filepath.Glob("testdata/*.patch")
	if err != nil || len(files) != len(bugs) {
		t.Fatalf("%d patches for %d bugs, %v", len(files), len(bugs), err)
	}
	dir := tree{t.TempDir()}
	if err := dir.copy("../../.."); err != nil {
		t.Fatal(err)
	}
	set := token.NewFileSet()
	compiled := compiledPackages(t, set)
	for _, b := range bugs {
		patch, err := os.ReadFile("testdata/" + b.name + ".patch")
		if err := errors.Join(err, dir.apply(b.name)); err != nil {
			t.Error(err)
			continue
		}
		var folders []string
		for _, m := range regexp.MustCompile(`(?m)^\+\+\+ b/(.*)/[^/]*\.go$`).FindAllSubmatch(patch, -1) {
			folders = append(folders, string(m[1]))
		}
		slices.Sort(folders)
		patched := patchedPackages{compiled, map[string]*types.Package{}, func(path string) []*ast.File {
			return parseFolder(t, set, filepath.Join(dir.dir, strings.TrimPrefix(path, "todod/")))
		}, set}
		for _, folder := range slices.Backward(slices.Compact(folders)) { // a package imports those below it
			if _, err := patched.check("todod/" + folder); err != nil {
				t.Errorf("with %s: %v", b.name, err)
			}
		}
		if err := dir.apply(b.name, "-R"); err != nil {
			t.Fatal(err)
		}
	}
}

// patchedPackages imports the packages that a patch changes in their new form.
type patchedPackages struct {
	types.Importer
	checked map[string]*types.Package
	parse   func(path string) []*ast.File
	set     *token.FileSet
}

func (p patchedPackages) Import(path string) (*types.Package, error) {
	if pkg := p.checked[path]; pkg != nil {
		return pkg, nil
	}
	pkg, err := p.Importer.Import(path)
	if err == nil && slices.ContainsFunc(pkg.Imports(), func(i *types.Package) bool { return p.checked[i.Path()] != nil }) {
		return p.check(path) // its compiled form names the types from before the patch
	}
	return pkg, err
}

// check type-checks the source of a package.
func (p patchedPackages) check(path string) (pkg *types.Package, err error) {
	pkg, err = (&types.Config{Importer: p}).Check(path, p.set, p.parse(path), nil)
	p.checked[path] = pkg
	return pkg, err
}

// compiledPackages imports packages from the build cache, as they are without a patch.
func compiledPackages(t *testing.T, set *token.FileSet) types.Importer {
	out, err := exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}}={{.Export}}", "todod/server", "todod/httpapi", "todod/cmd/todo").Output()
	if err != nil {
		t.Fatal(err)
	}
	exports := map[string]string{}
	for line := range strings.FieldsSeq(string(out)) {
		path, file, _ := strings.Cut(line, "=")
		exports[path] = file
	}
	return importer.ForCompiler(set, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
}

func parseFolder(t *testing.T, set *token.FileSet, dir string) (files []*ast.File) {
	pkg, err := build.ImportDir(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range pkg.GoFiles {
		file, err := parser.ParseFile(set, filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	return files
}

// If a patch does not apply, the error explains how to fix it.
func TestStalePatchError(t *testing.T) {
	need.Programs(t, "git")
	dir := tree{t.TempDir()}
	if err := dir.copy("../../.."); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir.dir, "fsm/machine/apply.go"), []byte("package machine\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := dir.apply("clock_in_apply"); err == nil || !strings.Contains(err.Error(), "no longer fits the tree: make it again") {
		t.Errorf("a stale patch gave %v, want the advice to make it again", err)
	}
}

func TestFinding(t *testing.T) {
	for said, want := range map[string]string{
		"    seed_test.go:21: repeat with TESTSEED=7\n    simchecks_test.go:9: bob lost 3, which was acknowledged\n": "bob lost 3, which was acknowledged",
		"panic: log not found\n\ngoroutine 1": "panic: log not found",
		"FAIL\n":                              "it failed",
	} {
		if got := finding(said); got != want {
			t.Errorf("finding(%q) = %q, want %q", said, got, want)
		}
	}
}

// A test that was renamed would match nothing, and so find no bug.
func TestCheckersExist(t *testing.T) {
	for _, b := range bugs {
		name, _, _ := strings.Cut(b.by.test, "/")
		files, _ := filepath.Glob(filepath.Join("../../..", b.by.pkg, "*_test.go"))
		declares := func(path string) bool {
			source, err := os.ReadFile(path)
			return err == nil && strings.Contains(string(source), "\nfunc "+name+"(")
		}
		if !slices.ContainsFunc(files, declares) {
			t.Errorf("%s: %s has no test %s", b.name, b.by.pkg, name)
		}
	}
}
