package deploy_test

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/deploy/need"
)

func needCurl(t *testing.T) {
	t.Helper()
	need.Programs(t, "bash", "curl")
}

var loopback = regexp.MustCompile(`127\.0\.0\.1:\d+`)

// withFreeAddrs consistently replaces the addresses in text with free ones, which it keeps in addrs.
func withFreeAddrs(t *testing.T, addrs map[string]string, text string) string {
	return loopback.ReplaceAllStringFunc(text, func(a string) string {
		if addrs[a] == "" {
			addrs[a] = freeAddr(t)
		}
		return addrs[a]
	})
}

// readmes returns the path of every README.md and page of the manual, relative to the root. It omits operatorPages, which have a
// separate test.
func readmes(t *testing.T) []string {
	t.Helper()
	var found []string
	err := fs.WalkDir(os.DirFS("../.."), ".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".git", "bin", "data", "testdata"}, path):
			return fs.SkipDir
		case d.Name() == "README.md", filepath.Dir(path) == "deploy/docs" && !slices.Contains(operatorPages, d.Name()):
			found = append(found, path)
		}
		return nil
	})
	if err != nil || !slices.Contains(found, "README.md") {
		t.Fatalf("found %v, %v", found, err)
	}
	return found
}

// shellLines returns the lines of all sh blocks of a page, and those that it hides in comments: <!-- run: LINE -->.
func shellLines(t *testing.T, path string) (lines []string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile("(?s)```sh\n(.*?)```|<!-- run: (.*?) -->").FindAllSubmatch(text, -1) {
		lines = append(lines, strings.Split(strings.TrimSpace(string(m[1])+string(m[2])), "\n")...)
	}
	return lines
}

// TestReadmes_Slow runs the sh blocks of every README. Each README gets its own shell, folder and free ports. A comment after four
// spaces is the expected output: "# this" for all of it, with | for a newline, or "# ~ this" for a substring. The main README writes
// that as "# ... this ...". A comment with ## only explains the line.
func TestReadmes_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	needCurl(t)
	for _, path := range readmes(t) {
		t.Run(path, func(t *testing.T) {
			lines := shellLines(t, filepath.Join("../..", path))
			if path == "README.md" && len(lines) < 4 {
				t.Fatalf("only %d lines to try", len(lines))
			}
			if slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, "jq ") }) {
				need.Programs(t, "jq")
			}
			t.Parallel()
			env, dir, moved := newReader(t)
			runLines(t, env, dir, lines, moved, 3*time.Minute)
		})
	}
}

// newReader returns the environment and the folder of a reader who has built the programs. The function moved gives
// an example free ports, and replaces its parts that need a person.
func newReader(t *testing.T) (env []string, dir string, moved func(string) string) {
	t.Helper()
	dir = t.TempDir()
	if err := os.Symlink(filepath.Dir(program(t, "todo")), filepath.Join(dir, "bin")); err != nil {
		t.Fatal(err)
	}
	env = []string{"HOME=" + dir, "XDG_CONFIG_HOME=", "XDG_STATE_HOME=", "XDG_CACHE_HOME="}
	addrs := map[string]string{}
	return env, dir, func(text string) string { return withFreeAddrs(t, addrs, unattended.Replace(text)) }
}

// yearLike2031 returns a year with the calendar of 2031, which the examples use. It is at least two years ahead.
func yearLike2031() string {
	begins := func(year int) time.Weekday { return time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC).Weekday() }
	year := time.Now().Year() + 2
	for begins(year) != begins(2031) || begins(year+1) != begins(2032) {
		year++
	}
	return fmt.Sprint(year)
}

// unattended replaces the parts of examples that need a person or the internet. A node refuses to send reminders to loopback.
var unattended = strings.NewReplacer(
	" 2031", " "+yearLike2031(), "2031-", yearLike2031()+"-",
	"bin/todod user add ann ", "bin/todod user add ann >link ",
	"'http://.../welcome#...'", `"$(cat link)" <<<'plums in the icebox'`,
	"remind-to https://ntfy.sh/", "remind-to --kind ntfy https://127.0.0.1:443/",
	"remind-to https://ntfy.example/", "remind-to --kind ntfy https://127.0.0.1:443/",
	"https://ntfy.example/", "https://127.0.0.1:443/",
	"https://hook.example/", "https://127.0.0.1:443/",
)

// makeTargets maps the make commands that examples may use to the substitutes that the test runs. TestMakeRun tests the real make
// run.
var makeTargets = map[string]string{
	"make build": "true", // bin already exists
	"make demo":  "bin/todod demo --no-pause",
	"make run": "export TODO_SERVER=127.0.0.1:5454 TODOD_SERVER=127.0.0.1:5454; " +
		"bin/todod serve --data data --http 127.0.0.1:5454 --raft 127.0.0.1:7454 >run.log 2>&1 & " +
		"curl -sf --retry 20 --retry-delay 1 --retry-connrefused http://127.0.0.1:5454/readyz",
}

// runLines runs the lines in one shell, with their addresses moved, and checks what each printed.
func runLines(t *testing.T, env []string, dir string, lines []string, moved func(string) string, most time.Duration) {
	t.Helper()
	r := start(t, env, dir, "bash", "-c", moved(markedScript(lines)))
	r.wait(most)
	checkLines(t, r.output(), lines, moved)
}

// outputComment separates a command from its expected output.
const outputComment = "    # "

// markedScript returns a script that runs the lines, and marks the output and the exit code of each for checkLine.
func markedScript(lines []string) string {
	var script strings.Builder
	for i, line := range lines {
		command, _, _ := strings.Cut(line, outputComment)
		if target, ok := makeTargets[command]; ok {
			command = target
		}
		fmt.Fprintf(&script, "printf '\\n@%d@'\n%s\nprintf '\\n@%d=%%d@' $?\n", i, command, i)
	}
	return script.String()
}

// checkLines compares the output of a marked script with the comments of its lines.
func checkLines(t *testing.T, out string, lines []string, moved func(string) string) {
	t.Helper()
	for i, line := range lines {
		_, want, _ := strings.Cut(line, outputComment)
		if part, ok := strings.CutPrefix(want, "... "); ok {
			want = "~ " + strings.TrimSuffix(part, " ...")
		}
		checkLine(t, out, i, line, moved(strings.ReplaceAll(want, "|", "\n")))
	}
}

// checkLine checks the output and exit code of one line of the script.
func checkLine(t *testing.T, out string, i int, line, want string) {
	t.Helper()
	_, rest, _ := strings.Cut(out, fmt.Sprintf("\n@%d@", i))
	printed, rest, ended := strings.Cut(rest, fmt.Sprintf("\n@%d=", i))
	code, _, _ := strings.Cut(rest, "@")
	switch {
	case !ended:
		t.Errorf("%s\ndid not end", line)
	// wait returns the exit status of the killed node, which is 137 after SIGKILL.
	case code != "0" && !(strings.HasPrefix(line, "kill -9") && code == "137"):
		t.Errorf("%s\nended with %s:\n%s", line, code, printed)
	case strings.HasPrefix(want, "~ ") && strings.Contains(printed, want[2:]): // "# ~ this" matches a substring
	case want != "" && strings.TrimSpace(printed) != want:
		t.Errorf("%s\nprinted %q, want %q", line, printed, want)
	}
}

// A flag would override the address in the environment, or the one that todod setup has stored.
func TestMakeRunPassesNoDefaultAddress(t *testing.T) {
	need.Programs(t, "make")
	commands := mustRun(t, "../..", "env", "TODOD_HTTP=127.0.0.1:5555", "make", "--dry-run", "run")
	if strings.Contains(commands, "--http") || !strings.Contains(commands, "http://127.0.0.1:5555/") {
		t.Errorf("want make run to print the address of TODOD_HTTP, and to pass no --http:\n%s", commands)
	}
}

func TestMakeFormatFormatsGo(t *testing.T) {
	need.Programs(t, "make")
	makefile, err := filepath.Abs("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	mustRun(t, dir, "sh", "-c", "mkdir -p cmd deploy fsm httpapi/page server && echo 'package   fsm' >fsm/a.go")

	mustRun(t, dir, "make", "-f", makefile, "format", "BIOME=true")
	if got := mustRun(t, dir, "cat", "fsm/a.go"); got != "package fsm\n" {
		t.Errorf("make format left %q, want one space", got)
	}
}

// make run serves at the address in HTTP, and each command that it prints works.
func TestMakeRun_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	needCurl(t)
	need.Programs(t, "make")
	addr := freeAddr(t)
	env := []string{"TODOD_HTTP=" + freeAddr(t), "TODOD_RAFT=" + freeAddr(t), "TODOD_DATA=" + filepath.Join(t.TempDir(), "data")}
	top, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}

	// Under make test, these are the Makefile's own settings. Under a plain go test, they save compiling everything again.
	cgo := "CGO_ENABLED=" + strings.TrimSpace(mustRun(t, top, "go", "env", "CGO_ENABLED"))
	flags := "GOFLAGS=" + strings.TrimSpace(mustRun(t, top, "go", "env", "GOFLAGS"))
	mustRun(t, top, "make", "build", cgo, flags) // with an empty build cache, this takes longer than waitReady waits
	r := start(t, env, top, "make", "--no-print-directory", "run", "HTTP="+addr, cgo, flags)
	waitReady(t, addr)
	tried := 0
	for line := range strings.Lines(r.output()) {
		line = strings.TrimSpace(line)
		if !strings.HasPrefix(line, "curl ") && !strings.HasPrefix(line, "bin/") || !strings.Contains(line, addr) {
			continue
		}
		cmd := exec.Command("bash", "-c", line)
		cmd.Dir = top
		out, err := cmd.CombinedOutput()
		if err != nil || len(out) == 0 {
			t.Errorf("%s ended with %v, want success and some output:\n%s", line, err, out)
		}
		if strings.Contains(line, "/add_entry?") && !strings.HasSuffix(string(out), "OK") {
			t.Errorf("%s printed %q", line, out)
		}
		tried++
	}
	if tried < 4 {
		t.Errorf("make run printed %d lines to try:\n%s", tried, r.output())
	}
}
