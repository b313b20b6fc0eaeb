package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
)

func runGit(t *testing.T, args ...string) {
	t.Helper()
	identity := []string{"-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"}
	if out, err := exec.Command("git", append(identity, args...)...).CombinedOutput(); err != nil {
		t.Fatalf("git %v: %v\n%s", args, err, out)
	}
}

// write writes a file with tests. Each is a name, a space and a body.
func write(t *testing.T, file string, tests ...string) {
	t.Helper()
	source := "package p\n"
	for _, test := range tests {
		name, body, _ := strings.Cut(test, " ")
		source += "\nfunc " + name + "(t *testing.T) " + body + "\n"
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(source), 0o644); err != nil {
		t.Fatal(err)
	}
}

func commit(t *testing.T, date string) {
	t.Helper()
	t.Setenv("GIT_COMMITTER_DATE", date)
	runGit(t, "add", "--all")
	runGit(t, "commit", "--quiet", "--message", "change")
}

func wantChosen(t *testing.T, list, want string) {
	t.Helper()
	chosen, err := choose(list)
	var names []string
	for _, test := range chosen {
		names = append(names, test.name)
	}
	slices.Sort(names)
	if got := strings.Join(names, " "); err != nil || got != want {
		t.Errorf("the core has %q (%v), want %q", got, err, want)
	}
}

func TestCoreHasTheListedAndTheChangedTests(t *testing.T) {
	need.Programs(t, "git")
	origin := t.TempDir()
	t.Chdir(origin)
	runGit(t, "init", "--quiet")
	const long, longer = "{\n\tif a {\n\t\tb()\n\t}\n}", "{\n\tif a {\n\t\tb()\n\t}\n\tc()\n}"

	write(t, "a/a_test.go", "TestListed { a() }", "TestOld { a() }", "TestMoved "+long, "TestEdited "+long)
	commit(t, "2020-01-01T00:00:00Z")
	write(t, "a/a_test.go", "TestListed { a() }", "TestOld { b() }", "TestMoved "+long, "TestEdited "+long)
	commit(t, "2020-01-02T00:00:00Z") // 13 hours before the last commit
	write(t, "a/a_test.go", "TestListed { a() }", "TestOld { b() }", "TestEdited "+longer)
	write(t, "a/b_test.go", "TestMoved "+long)
	commit(t, "2020-01-02T02:00:00Z")
	write(t, "b/b_test.go", "TestNew "+long)
	commit(t, "2020-01-02T13:00:00Z")

	const list = "# A comment.\n\nTestListed\n"
	wantChosen(t, list, "TestEdited TestListed TestNew")

	// Neither a clone nor its time zone changes the choice.
	t.Chdir(t.TempDir())
	t.Setenv("TZ", "Pacific/Kiritimati")
	runGit(t, "clone", "--quiet", origin, ".")
	wantChosen(t, list, "TestEdited TestListed TestNew")

	write(t, "c/c_test.go", "TestUncommitted "+long)
	if err := os.Remove("b/b_test.go"); err != nil {
		t.Fatal(err)
	}
	wantChosen(t, list, "TestEdited TestListed TestUncommitted")

	if _, err := choose("TestMissing\n"); err == nil || !strings.Contains(err.Error(), "no test TestMissing") {
		t.Errorf("a list with an unknown test gave %v, want an error that names it", err)
	}

	t.Chdir(t.TempDir())
	runGit(t, "clone", "--quiet", "--depth=1", "file://"+origin, ".")
	if _, err := choose(list); err == nil || !strings.Contains(err.Error(), "git fetch --unshallow") {
		t.Errorf("a shallow clone gave %v, want the advice to fetch the history", err)
	}
}
