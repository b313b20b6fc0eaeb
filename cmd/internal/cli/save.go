package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// SaveFile writes a file, following symbolic links. An existing file keeps its mode and is replaced only if write succeeds. A new
// file is readable only by its owner. Devices, pipes and other special files are written in place.
func SaveFile(path string, write func(io.Writer) error) (err error) {
	path, err = followLinks(path)
	if err != nil {
		return err
	}

	mode := os.FileMode(0o600)
	if info, err := os.Stat(path); err == nil {
		mode = info.Mode()
		if !mode.IsRegular() || isProcPath(path) {
			return writeInto(path, write)
		}
	}

	tmp, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+"-*.tmp")
	if err != nil {
		return fmt.Errorf("create %s: %w", path, errors.Unwrap(err))
	}

	err = write(tmp)
	if err == nil {
		err = errors.Join(tmp.Chmod(mode.Perm()), tmp.Sync())
	}
	err = errors.Join(err, tmp.Close())
	if err == nil {
		err = os.Rename(tmp.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(tmp.Name()))
	}

	if dir, err := os.Open(filepath.Dir(path)); err == nil { // best effort: some file systems cannot sync a folder
		_ = dir.Sync()
		_ = dir.Close()
	}
	return nil
}

// followLinks returns the path that a chain of symbolic links leads to, whether or not it exists.
func followLinks(path string) (string, error) {
	for range 40 { // the limit of Linux
		to, err := os.Readlink(path)
		if err != nil || isProcPath(path) {
			return path, nil
		}
		if !filepath.IsAbs(to) {
			dir, _ := filepath.Split(path)
			to = dir + to // not cleaned: a folder before ".." may be a link too
		}
		path = to
	}
	return "", errors.New(path + ": too many levels of symbolic links")
}

// isProcPath reports whether path is under /proc. A path such as /proc/self/fd/1 (/dev/stdout) refers to an open file.
func isProcPath(path string) bool { return strings.HasPrefix(path, "/proc/") }

func writeInto(path string, write func(io.Writer) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Close())
}
