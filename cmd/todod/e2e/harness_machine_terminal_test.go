package e2e_test

import (
	"io"

	"github.com/creack/pty"
)

// runAtTerminal runs a line in a pseudo-terminal, expects it to succeed, and returns its output.
func (m *machine) runAtTerminal(line string) string {
	m.t.Helper()
	cmd := m.command(line)
	terminal, err := pty.Start(cmd)
	if err != nil {
		m.t.Fatal(err)
	}
	defer terminal.Close()
	screen, _ := io.ReadAll(terminal) // ends with an error when the program exits
	if err := cmd.Wait(); err != nil {
		m.t.Fatalf("%s failed: %v\n%s", line, err, screen)
	}
	return string(screen)
}
