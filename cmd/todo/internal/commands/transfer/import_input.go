package transfer

import (
	"bytes"
	"io"
	"os"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
)

// input is the file or pipe of an import. It keeps the beginning that was read to recognise its form.
type input struct {
	from io.Reader
	file *os.File // nil for standard input

	head bytes.Buffer // what Read has returned
	err  error        // with which Read has ended. A terminal reports its end only once
}

// openImport opens a file, or standard input for "-".
func openImport(cmd *cobra.Command, name string) (*input, error) {
	if name == "-" {
		return &input{from: cli.Input(cmd)}, nil
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	in := &input{from: file, file: file}
	if info, err := file.Stat(); err == nil && !info.Mode().IsRegular() {
		in.from = cli.Interruptible(cmd, file)
	}
	return in, nil
}

func (in *input) close() {
	if in.file != nil {
		in.file.Close()
	}
}

// Read reads and keeps the beginning of the input.
func (in *input) Read(p []byte) (n int, err error) {
	if in.err == nil {
		n, in.err = in.from.Read(p)
		in.head.Write(p[:n])
	}
	return n, in.err
}

// whole returns the input from its beginning, to be read once.
func (in *input) whole() (io.Reader, error) {
	if in.err == io.EOF {
		return &in.head, nil
	}
	return io.MultiReader(&in.head, in.from), in.err
}

// seekable returns the input from its beginning, to be sent several times. A pipe is read into memory.
func (in *input) seekable() (io.ReadSeeker, error) {
	if file, isRegular := in.from.(*os.File); isRegular {
		_, err := file.Seek(0, io.SeekStart)
		return file, err
	}
	whole, err := in.whole()
	if err != nil {
		return nil, err
	}
	all, err := io.ReadAll(whole)
	return bytes.NewReader(all), err
}
