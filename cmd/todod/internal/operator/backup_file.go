package operator

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/fsm"
)

// A terminal changes line ends, which ruins a backup.
var errBackupFromTerminal = cli.UsageError("a backup cannot be read from a terminal: " +
	"name a file or redirect the input, and leave out -t if you use docker, kubectl or ssh")

// EntriesOf formats the number of to-dos and lists in a backup.
func EntriesOf(entries, lists uint64) string {
	return cli.Count(entries, "to-do", "to-dos") + " in " + cli.Count(lists, "list", "lists")
}

// DescribeBackup says what a backup holds, and how large it is.
func DescribeBackup(b fsm.BackupInfo) string {
	return fmt.Sprintf("%s at rev %d, %s", EntriesOf(b.Entries, b.Lists), b.Rev, BytesText(b.Size))
}

// OpenBackup opens a backup and returns its size. For "-" it returns standard input and -1.
func OpenBackup(cmd *cobra.Command, name string) (io.ReadCloser, int64, error) {
	if name == "-" {
		if cli.Terminal(cmd.InOrStdin()) {
			return nil, 0, errBackupFromTerminal
		}
		return io.NopCloser(cli.Input(cmd)), -1, nil
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, 0, err
	}
	if cli.Terminal(f) {
		return nil, 0, errors.Join(errBackupFromTerminal, f.Close())
	}
	info, err := f.Stat()
	if err != nil || info.IsDir() {
		return nil, 0, errors.Join(err, f.Close(), fmt.Errorf("%s is not a file", name))
	}
	return f, info.Size(), nil
}

// Progress returns a writer that shows the number of bytes written, if stderr is a terminal.
func Progress(cmd *cobra.Command, size int64) io.Writer {
	if !cli.Terminal(cmd.ErrOrStderr()) {
		return io.Discard
	}
	return &ProgressMeter{out: cmd.ErrOrStderr(), size: size}
}

// ProgressMeter is a line at a terminal that shows the progress of a copy.
type ProgressMeter struct {
	out        io.Writer
	size, done int64
	printedAt  time.Time
}

// Write counts the bytes and redraws the progress line, at most ten times a second. It erases the line once the copy is
// complete.
func (m *ProgressMeter) Write(b []byte) (int, error) {
	m.done += int64(len(b))
	switch {
	case m.done == m.size:
		cli.EndProgress(m.out)
	case time.Since(m.printedAt) > 100*time.Millisecond:
		m.printedAt = time.Now()
		text := BytesText(m.done)
		if m.size > 0 {
			text += fmt.Sprintf(" of %s, %d %%", BytesText(m.size), 100*m.done/m.size)
		}
		cli.ShowProgress(m.out, text)
	}
	return len(b), nil
}

// Restart counts from 0 again, for a copy that is repeated.
func (m *ProgressMeter) Restart() { m.done = 0 }
