package e2e_test

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

// wantSentence checks that a node that cannot start prints one sentence without internal details. It ignores log lines,
// and the user's own flags in the advice.
func wantSentence(t *testing.T, stderr, says string, never ...string) {
	t.Helper()
	line := strings.TrimSpace(logLine.ReplaceAllString(stderr, ""))
	line = resetFlags.ReplaceAllString(line, "'todod reset --join TOKEN'")
	line = closingFlags.ReplaceAllString(line, "")
	if line == "" || strings.Contains(line, "\n") || len(line) > 400 {
		t.Errorf("stderr should be one sentence:\n%s", stderr)
	}
	if !strings.Contains(strings.ToLower(line), says) {
		t.Errorf("%q should say %q", line, says)
	}
	for _, bad := range append(never, "panic", "goroutine", ".go:") {
		if strings.Contains(line, bad) {
			t.Errorf("%q should not say %q", line, bad)
		}
	}
}

var (
	logLine      = regexp.MustCompile(`(?m)^time=\S+ level=.*\n`)
	closingFlags = regexp.MustCompile(`\. For this node, add --.*'\.$`)
	resetFlags   = regexp.MustCompile(`'todod reset --join TOKEN --data \S+ --id \w+'`)
)

func TestE2ECannotStart(t *testing.T) {
	skipInShortRace(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, []byte("not a folder"), 0o600); err != nil {
		t.Fatal(err)
	}
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	port := taken.Addr().String()
	fresh := filepath.Join(dir, "fresh")
	two := filepath.Join(dir, "two")
	for _, id := range []string{"a", "b"} {
		os.MkdirAll(filepath.Join(two, id), 0o700)
		os.WriteFile(filepath.Join(two, id, "node.json"), []byte("{}"), 0o600)
	}
	broken := filepath.Join(dir, "broken")
	os.MkdirAll(filepath.Join(broken, "n1"), 0o700)
	os.WriteFile(filepath.Join(broken, "n1", "node.json"), []byte("{"), 0o600)
	newer := filepath.Join(dir, "newer")
	os.MkdirAll(filepath.Join(newer, "n1"), 0o700)
	os.WriteFile(filepath.Join(newer, "n1", "node.json"), []byte(`{"format":99,"id":"n1","folder":"x"}`), 0o600)

	for _, c := range []struct {
		name string
		args []string
		code int
		says string
	}{
		{"data is a file", []string{"--data", file}, 1, "data folder"},
		{"raft port taken", []string{"--data", fresh, "--raft", port}, 1, "in use"},
		{"http port taken", []string{"--data", fresh, "--http", port}, 1, port},
		{"unknown flag", []string{"--bogus"}, 2, "bogus"},
		{"an argument", []string{"extra"}, 2, "extra"},
		{"bad duration", []string{"--expiry", "soon"}, 2, "expiry"},
		{"bad address", []string{"--data", fresh, "--http", "nonsense"}, 2, "http"},
		{"bad id", []string{"--data", fresh, "--id", "../up"}, 2, "id"},
		{"advertises an unspecified address", []string{"--data", fresh, "--advertise-raft", "0.0.0.0:7454"}, 2, "--advertise-raft"},
		{"advertises no port", []string{"--data", fresh, "--advertise-http", "n1:0"}, 2, "--advertise-http"},
		{"bad level", []string{"--log-level", "loud"}, 2, "log-level"},
		{"expect without join", []string{"--data", fresh, "--bootstrap-expect", "3"}, 2, "--join"},
		{"two nodes in the folder", []string{"--data", two, "--id", ""}, 1, "--id"},
		{"damaged identity", []string{"--data", broken}, 73, "damaged"},
		{"newer folder", []string{"--data", newer}, 73, "has format 99"},
	} {
		t.Run(c.name, func(t *testing.T) {
			args := []string{"serve", "--id", "n1", "--data", fresh, "--http", freeAddr(t), "--raft", freeAddr(t)}
			_, stderr, code := command(t, append(args, c.args...)...)
			if code != c.code {
				t.Errorf("exit code %d, want %d", code, c.code)
			}
			if c.says == "damaged" && !strings.Contains(stderr, "'todod reset --join TOKEN --data "+c.args[1]+" --id n1'") {
				t.Errorf("%q should advise a reset with the same --data and --id", stderr)
			}
			wantSentence(t, stderr, c.says, dir)
		})
	}
	if _, _, code := command(t, "frobnicate"); code != 2 {
		t.Errorf("an unknown command: exit code %d, want 2", code)
	}
	if _, stderr, _ := command(t, "leader"); !strings.Contains(stderr, "did you mean status?") {
		t.Errorf("todod leader printed %q, want it to suggest only status", stderr)
	}
	if _, _, code := command(t, "status", "--server", freeAddr(t), "--timeout", "1s"); code != 5 {
		t.Errorf("an unreachable node: exit code %d, want 5", code)
	}
}

// Root can write anywhere, so the program runs as an unprivileged user.
func TestE2EUnwritableDataFolder(t *testing.T) {
	dir := t.TempDir()
	locked := filepath.Join(dir, "locked")
	if err := os.Mkdir(locked, 0o500); err != nil {
		t.Fatal(err)
	}
	bin := program(t, "todod")
	cmd := exec.Command(bin, "serve", "--id", "n1", "--data", locked, "--http", freeAddr(t), "--raft", freeAddr(t))
	if os.Getuid() == 0 {
		// Other users cannot access the build folder.
		program, err := os.ReadFile(bin)
		if err != nil {
			t.Fatal(err)
		}
		cmd.Path = filepath.Join(dir, "todod")
		if err := os.WriteFile(cmd.Path, program, 0o755); err != nil {
			t.Fatal(err)
		}
		for _, d := range []string{dir, filepath.Dir(dir), locked} {
			if err := os.Chmod(d, 0o755); err != nil {
				t.Fatal(err)
			}
		}
		cmd.Dir = dir
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	}
	_, stderr, code := runCommand(t, cmd)
	if code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	wantSentence(t, stderr, strings.ToLower(locked)+"/n1: permission denied: give the folder to user ")
}

func TestE2EFullDiskAtStart(t *testing.T) {
	skipInShortRace(t)
	dir := newSmallDisk(t, "16k").dir
	_, stderr, code := command(t, "serve", "--id", "n1", "--data", dir, "--http", freeAddr(t), "--raft", freeAddr(t))
	if code != 74 {
		t.Errorf("exit code %d, want 74", code)
	}
	wantSentence(t, stderr, "no space", dir)
}

// fill writes until there is no room.
func fill(t *testing.T, path string) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for block := make([]byte, 4096); ; {
		if _, err := f.Write(block); err != nil {
			return
		}
	}
}
