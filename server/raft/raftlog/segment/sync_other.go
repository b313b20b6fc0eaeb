//go:build !linux

package segment

import "os"

func fdatasync(file *os.File) error { return file.Sync() }

func allocate(file *os.File, size int64) error { return file.Truncate(size) }
