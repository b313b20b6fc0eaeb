package deploy_test

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/creack/pty"

	"todod/deploy/need"
)

// The programs ask questions only at a terminal, where a question would swallow the next pasted line.
func TestFirstPagesAtATerminal_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	needCurl(t)
	for _, path := range []string{"README.md", "deploy/docs/first-steps.md", "cmd/todo/README.md"} {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			lines := shellLines(t, filepath.Join("../..", path))
			lines = slices.DeleteFunc(lines, func(line string) bool { return line == "make demo" }) // it is in no block
			env, dir, moved := newReader(t)

			screen := runAtTerminal(t, env, dir, moved(markedScript(lines)))
			checkLines(t, screen, lines, moved)
		})
	}
}

// runAtTerminal runs a bash script at a pseudo-terminal, and returns the screen without colours. Questions get Ctrl-D,
// which makes their command fail.
func runAtTerminal(t *testing.T, env []string, dir, script string) string {
	t.Helper()
	cmd := exec.Command("bash", "-c", script)
	cmd.Dir = dir
	cmd.Env = slices.Concat(os.Environ(), env, []string{"TERM=xterm"})
	terminal, err := pty.StartWithSize(cmd, &pty.Winsize{Cols: 120, Rows: 50})
	if err != nil {
		need.Skip(t, need.Other("a pseudo-terminal", "mount /dev/pts"), err)
	}
	defer terminal.Close()

	// The nodes are in the shell's process group, and may keep the terminal open.
	killGroup := func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	defer killGroup()
	timeout := time.AfterFunc(3*time.Minute, killGroup)
	defer timeout.Stop()
	go func() {
		_ = cmd.Wait() // the screen has the exit code of each line
		killGroup()
	}()

	const ctrlD = "\x04"
	if _, err := io.WriteString(terminal, strings.Repeat(ctrlD, 20)); err != nil {
		t.Fatal(err)
	}
	screen, _ := io.ReadAll(terminal) // ends with an error when the last process does
	return regexp.MustCompile(`\x1b\[[0-9;]*m|\r`).ReplaceAllString(string(screen), "")
}

// At the prompt of a default zsh, # begins no comment, and a URL with ? needs quotes.
func TestFirstScreenInZsh(t *testing.T) {
	need.Programs(t, "bash", "curl", "zsh")
	t.Parallel()
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	firstScreen, _, _ := strings.Cut(string(readme), "<picture>")
	if strings.Contains(firstScreen, " # ") {
		t.Fatal("a line above the README's picture has a comment")
	}
	_, example, _ := strings.Cut(firstScreen, "```sh\n")
	example, _, _ = strings.Cut(example, "```")

	env, dir, moved := newReader(t)
	runLines(t, env, dir, []string{
		"make run",
		"zsh --no-rcs --interactive --err-exit <<'END'\n" + example + "END",
		"curl -s 127.0.0.1:5454/v1/lists/service/values/db/host    # 10.0.0.7",
		"bin/todo ls home    # ~ Buy milk",
		"bin/todo ls home    # ~ Bins",
	}, moved, 3*time.Minute)
}
