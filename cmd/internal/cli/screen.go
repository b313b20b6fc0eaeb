package cli

import (
	"io"
	"os"
	"strings"
	"sync"

	"todod/server/advice"
)

// screen writes messages to a terminal. It lays them out, and erases a line of progress before each.
type screen struct {
	terminal *os.File

	mu            sync.Mutex
	progressWidth int // the columns of the line of progress, or 0 if none is shown
}

// Fit returns a writer that applies LayOut to each write, if w is a terminal. Otherwise it returns w, so that a file
// or a pipe gets whole lines. The standard error of every command is such a writer.
func Fit(w io.Writer) io.Writer {
	if file, ok := w.(*os.File); ok && Terminal(file) {
		return &screen{terminal: file}
	}
	return w
}

// LayOut wraps a message for a terminal of width columns, and gives each of its advice.Steps a line. A width of 0 leaves
// it as it is.
func LayOut(message string, width int) string {
	if width == 0 {
		return message
	}
	return Wrap(advice.Unfold(message), width, 0)
}

// Raw returns the writer that Fit was given. It is for a log, and for other programs.
func Raw(w io.Writer) io.Writer {
	if s, ok := w.(*screen); ok {
		return s.terminal
	}
	return w
}

func (s *screen) Write(message []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	text := s.eraseProgress() + LayOut(string(message), Columns(s.terminal))
	if _, err := s.terminal.WriteString(text); err != nil {
		return 0, err
	}
	return len(message), nil
}

// eraseProgress returns the text that erases the line of progress. It has no escape sequence, so it works with
// TERM=dumb too. The caller holds mu.
func (s *screen) eraseProgress() string {
	if s.progressWidth == 0 {
		return ""
	}
	blanks := strings.Repeat(" ", s.progressWidth)
	s.progressWidth = 0
	return "\r" + blanks + "\r"
}

// ShowProgress replaces the line of progress, if stderr is a command's standard error at a terminal. The line stays
// until the next message or EndProgress.
func ShowProgress(stderr io.Writer, text string) {
	s, ok := stderr.(*screen)
	if !ok {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	text = Cut(text, Columns(s.terminal)-1) // a full line would move the cursor to the next
	_, _ = s.terminal.WriteString(s.eraseProgress() + text)
	s.progressWidth = Width(text)
}

// EndProgress erases the line of progress. Call it before a result goes to standard output.
func EndProgress(stderr io.Writer) { ShowProgress(stderr, "") }

// endLine moves the cursor of a terminal to a new line. A line of progress stays above it.
func endLine(stderr io.Writer) {
	if s, ok := stderr.(*screen); ok {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.progressWidth = 0
		_, _ = s.terminal.WriteString("\n")
	}
}
