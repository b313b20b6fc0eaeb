package lint_test

import (
	"bytes"
	"go/build"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
)

// testTargets are the targets of make that run tests, without those that only repeat them in another way.
const testTargets = "test lint slow-test browser household compat same-results " +
	"arm-test wine-test apps-test container-test home-test plug-test pictures"

// goTest is a call of go test in a recipe.
type goTest string

// goTestsOf returns the calls of go test that make would run.
func goTestsOf(t *testing.T, targets string) (calls []goTest) {
	t.Helper()
	need.Programs(t, "make")
	cmd := exec.Command("make", append([]string{"--dry-run"}, strings.Fields(targets)...)...)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "MAKEFLAGS=") // it has the variables of the make that runs this test
	recipes, err := cmd.Output()
	if err != nil {
		t.Fatalf("make --dry-run %s: %v", targets, err)
	}

	lines := strings.NewReplacer("\\\n", " ", "&&", "\n").Replace(string(recipes))
	for line := range strings.Lines(lines) {
		if strings.Contains(line, "go test ") {
			calls = append(calls, goTest(line))
		}
	}
	return calls
}

// flag returns the value of a flag, without its quotes.
func (g goTest) flag(name string) string {
	_, rest, _ := strings.Cut(string(g), " -"+name+" ")
	value, _, _ := strings.Cut(rest, " ")
	return strings.Trim(value, "'\n")
}

// runs reports whether the call runs a test.
func (g goTest) runs(test declaredTest) bool {
	dir, file := filepath.Split(test.path)
	dir = filepath.Clean(dir)
	words := strings.Fields(string(g))
	namesPackage := func(word string) bool { return word == "todod/"+dir || filepath.Clean(word) == dir }
	if !slices.ContainsFunc(words, namesPackage) {
		return false
	}
	if test.gate != "" && !strings.Contains(string(g), test.gate+"=") {
		return false
	}
	if skip := g.flag("skip"); skip != "" && regexp.MustCompile(skip).MatchString(test.name) {
		return false
	}
	if !regexp.MustCompile(g.flag("run")).MatchString(test.name) {
		return false
	}

	system := build.Context{GOOS: "linux", GOARCH: "amd64", BuildTags: []string{g.flag("tags")}}
	if slices.Contains(words, "GOOS=windows") {
		system.GOOS = "windows"
	}
	isBuilt, _ := system.MatchFile(filepath.Join(root, dir), file) // a file that cannot be read is not built
	return isBuilt
}

// declaredTest is a test function.
type declaredTest struct {
	path, name string
	gate       string // the environment variable without which it skips itself, if any
}

var (
	topLevelFunc = regexp.MustCompile(`(?m)^func (\w+)\(.*(?:\n(?:\t.*)?)*`)
	gateCheck    = regexp.MustCompile(`(?m)^\tif (?:\w+ := )?os\.Getenv\("(\w+)"\)(?:; \w+)? == "" \{\n\t\tt\.Skip`)
	calledFunc   = regexp.MustCompile(`(\w+)\(t\b`)
)

// declaredTests returns all tests. A test has a gate if it checks one, or calls a function of its package that does.
func declaredTests(t *testing.T) (tests []declaredTest) {
	bodies := map[declaredTest][]byte{}
	gates := map[string]string{} // by the folder and the name of the function
	walkFiles(t, func(path string, content []byte) {
		if !strings.HasSuffix(path, "_test.go") {
			return
		}
		for _, m := range topLevelFunc.FindAllSubmatch(content, -1) {
			name := string(m[1])
			if strings.HasPrefix(name, "Test") && name != "TestMain" {
				bodies[declaredTest{path: path, name: name}] = m[0]
			}
			if !bytes.Contains(m[0], []byte("os.Getenv")) {
				continue
			}
			if gate := gateCheck.FindSubmatch(m[0]); gate != nil {
				gates[filepath.Dir(path)+" "+name] = string(gate[1])
			}
		}
	})

	for test, body := range bodies {
		for _, call := range calledFunc.FindAllSubmatch(body, -1) { // the first match is the test's own head
			if gate := gates[filepath.Dir(test.path)+" "+string(call[1])]; gate != "" {
				test.gate = gate
			}
		}
		tests = append(tests, test)
	}
	return tests
}

// isChecker reports whether make planted runs a test. planted is the source of that program.
func isChecker(planted string, test declaredTest) bool {
	mention := `checker{"./` + filepath.Dir(test.path) + `", "` + test.name
	return strings.Contains(planted, mention+`"`) || strings.Contains(planted, mention+`/`)
}

func isRunBy(calls []goTest, test declaredTest) bool {
	return slices.ContainsFunc(calls, func(call goTest) bool { return call.runs(test) })
}

func TestTargetsCoverTheTests(t *testing.T) {
	tests := declaredTests(t)
	planted := readFile(t, "deploy/tests/planted/main.go")

	t.Run("every test has a target", func(t *testing.T) {
		calls := goTestsOf(t, testTargets)
		for _, test := range tests {
			isChildProcess := test.gate == "TESTSEED_CHILD"
			if !isRunBy(calls, test) && !isChecker(planted, test) && !isChildProcess {
				t.Errorf("%s: no target of make runs %s: check its name, its build tags and deploy/make", test.path, test.name)
			}
		}
	})

	t.Run("every checker of a planted bug is in the core", func(t *testing.T) {
		calls := goTestsOf(t, "test lint core")
		listed := strings.Split(readFile(t, "deploy/tests/core/tests.txt"), "\n")
		checkers := 0
		for _, test := range tests {
			isPartOfChaos := test.gate == "CHAOS_PLANTED" // make chaos runs the same checks
			if !isChecker(planted, test) || isPartOfChaos {
				continue
			}
			checkers++
			if !isRunBy(calls, test) && !slices.Contains(listed, test.name) {
				t.Errorf("%s finds a planted bug, so CI must run it: add it to deploy/tests/core/tests.txt", test.name)
			}
		}
		if checkers < 20 {
			t.Errorf("found only %d checkers, so the pattern that finds them must be wrong", checkers)
		}
	})
}

func TestWhichTestsACallRuns(t *testing.T) {
	quick := declaredTest{path: "fsm/version_test.go", name: "TestA"}
	slow := declaredTest{path: "fsm/version_test.go", name: "TestA_Slow"}
	tagged := declaredTest{path: "fsm/version_next_test.go", name: "TestA"}
	gated := declaredTest{path: "fsm/version_test.go", name: "TestA", gate: "PLUG"}
	for call, want := range map[goTest][]declaredTest{
		"go test todod/fsm":                    {quick, slow},
		"go test ./fsm/todo":                   nil,
		"go test -skip '_(Slow|Timed)$' ./fsm": {quick},
		"go test ./fsm/ -run '_Slow$'\n":       {slow},
		"go test -tags next ./fsm":             {quick, slow, tagged},
		"PLUG=1 go test ./fsm":                 {quick, slow, gated},
	} {
		for _, test := range []declaredTest{quick, slow, tagged, gated} {
			if got := call.runs(test); got != slices.Contains(want, test) {
				t.Errorf("%q runs %+v: %t, want the opposite", call, test, got)
			}
		}
	}
}
