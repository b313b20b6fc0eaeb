package cli

import (
	"bufio"
	"io"
	"strings"
	"testing"

	"github.com/creack/pty"
	"github.com/spf13/cobra"

	"todod/httpapi/api"
)

func TestRefusedConnectionSaysWhatToDoAtATerminal(t *testing.T) {
	screen, terminal, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer screen.Close()
	defer terminal.Close()

	root := &cobra.Command{Use: "todo", RunE: func(*cobra.Command, []string) error {
		return &api.Error{Problem: api.Problem{Code: string(api.CodeUnreachable), Detail: "connection refused"}}
	}}
	Program{Root: root, Out: io.Discard, Err: terminal, Env: func(string) string { return "" }}.Run(t.Context(), []string{})
	if line, err := bufio.NewReader(screen).ReadString('\n'); !strings.Contains(line, "--server") {
		t.Errorf("got %q, %v", line, err)
	}
}
