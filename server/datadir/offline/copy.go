package offline

import (
	"errors"
	"io"
	"os"

	"todod/server/internal/badblock"
)

// copyFile copies a file durably. It does nothing if the file does not exist.
func copyFile(from, to string) error {
	in, err := os.Open(from)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer in.Close()
	return writeFile(to, in)
}

// copyAroundBadBlocks copies what can be read of a file, durably.
func copyAroundBadBlocks(from, to string) error {
	return badblock.Read(from, func(r *badblock.Reader) error { return writeFile(to, io.NewSectionReader(r, 0, r.Size)) })
}

// keepFile copies a file that is about to be replaced. A file with a bad block gets a hard link instead, in case the
// disk can read it later.
func keepFile(from, to string) error {
	if err := os.RemoveAll(to); err != nil { // after a crash, it may be a second name of the original
		return err
	}
	if err := copyFile(from, to); !badblock.Is(err) {
		return err
	}
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	if os.Link(from, to) == nil {
		return nil
	}
	return copyAroundBadBlocks(from, to) // the file system has no hard links
}

func writeFile(path string, content io.Reader) error {
	out, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, content)
	return errors.Join(err, out.Sync(), out.Close())
}
