package backups

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// The program for off-site copies gets the folder as its only argument, and the IDs but no join token in its
// environment. If it fails, the error is the last line of its output, with secrets masked.
func TestCommandReportsItsLastLine(t *testing.T) {
	t.Setenv("RESTIC_PASSWORD", "two\nlines")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "abcdef")
	t.Setenv("RESTIC_PASSWORD_FILE", "/etc/password")
	t.Setenv("TODOD_JOIN", "todod1-token")
	for text, want := range map[string]string{
		`echo "$# $1 $TODOD_CLUSTER_ID $TODOD_NODE_ID [$TODOD_JOIN]"`:            "1 a folder; $(id) c1 n1 []",
		`seq 100000; printf 'no\troom\n\n' >&2`:                                  "no room",
		`echo "$RESTIC_PASSWORD, $AWS_SECRET_ACCESS_KEY, $RESTIC_PASSWORD_FILE"`: "***, ***, /etc/password",
		`echo 'rest:https://ann:p@ss@host.example/x refuses mail to ann@host.example'`: "rest:https://***@host.example/x " +
			"refuses mail to ann@host.example",
	} {
		copyTo := Command(script(t, text+"\nexit 1"), "a folder; $(id)", "n1")
		if err := copyTo(t.Context(), "c1"); err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}

	// Without any output, the error says what happened to the program.
	for program, want := range map[string]string{script(t, "exit 3"): "exit status 3", t.TempDir() + "/gone": "cannot be started"} {
		if err := Command(program, "", "n1")(t.Context(), "c1"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}

	// Output on stderr alone is no failure.
	if err := Command(script(t, "echo a warning >&2"), "", "n1")(t.Context(), "c1"); err != nil {
		t.Error(err)
	}
}

// Cancelling an off-site copy also ends a child of its script that ignores SIGINT. That child holds a named pipe open,
// so the last read returns only when the child has exited.
func TestCommandIsStoppedWithItsChildren(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	copyTo := Command(script(t, `(trap '' INT; exec sleep 1000 >"$1" 2>&1) & wait`), pipe, "n1")
	result := make(chan error)
	go func() { result <- copyTo(ctx, "c1") }()
	child, err := os.Open(pipe) // blocks until the child runs
	cancel()
	if err != nil {
		t.Fatal(err)
	}
	defer child.Close()

	if <-result == nil {
		t.Error("a stopped program counts as a success")
	}
	if n, _ := child.Read(make([]byte, 1)); n != 0 {
		t.Error("the child wrote something")
	}
}
