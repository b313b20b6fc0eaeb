package clitest

import (
	"io"
	"os"
	"testing"

	"github.com/creack/pty"

	"todod/deploy/need"
)

// Screen calls run with a new terminal, and returns the text that run has written to it.
func Screen(t *testing.T, run func(terminal *os.File)) string {
	t.Helper()
	screen, terminal, err := pty.Open()
	if err != nil {
		need.Skip(t, need.Other("a pseudo-terminal", "mount /dev/pts"), err)
	}
	defer screen.Close()

	shown := make(chan []byte, 1)
	go func() {
		text, _ := io.ReadAll(screen) // Linux reports the closed terminal as an error
		shown <- text
	}()
	run(terminal)
	terminal.Close()
	return string(<-shown)
}
