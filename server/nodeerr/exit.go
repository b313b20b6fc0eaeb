package nodeerr

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
	"syscall"

	"todod/fsm"
)

// The exit codes of a node that cannot continue. A restart does not help after 70, 73 and 78.
const (
	ExitFailed        = 1
	ExitFenced        = 70 // its data differs from that of the other nodes
	ExitFolderRefused = 73 // the data folder is foreign, wiped, removed or of a newer version
	ExitStorage       = 74 // the storage failed
	ExitUnknownEntry  = 78 // a log entry is damaged or of a newer version
)

// Exit is why a node stopped or did not start.
type Exit struct {
	Code   int    // exit code of the process
	Reason string // one human-readable sentence
}

func (e *Exit) Error() string { return e.Reason }

// Exitf returns an Exit with a code and a reason.
func Exitf(code int, format string, args ...any) *Exit {
	return &Exit{Code: code, Reason: fmt.Sprintf(format, args...)}
}

// StorageExit returns the Exit for a file error, with what as the message. A full disk, exhausted resources and a permission
// error get specific messages instead.
func StorageExit(err error, what string) *Exit {
	if file, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(file, fs.ErrPermission) {
		return Exitf(StorageCode(err), "start the node as the owner of its data folder (%v)", file)
	}
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		what = "the disk is full: free some room, then start the node again"
	case fsm.Exhausted(err):
		what = "this process has no file descriptors or no memory left: raise its limits"
	case errors.Is(err, syscall.EIO) && !strings.Contains(what, ":"): // it has no advice yet
		what += ": check the disk, then start the node again"
	}
	return Exitf(StorageCode(err), "%s (%v)", what, Cause(err))
}

// StorageCode returns the exit code for a file error. It is ExitStorage unless permissions or process limits are the cause.
func StorageCode(err error) int {
	if fsm.Exhausted(err) || errors.Is(err, fs.ErrPermission) {
		return ExitFailed
	}
	return ExitStorage
}

// AsExit returns the *Exit in err's chain, or wraps err with ExitFailed.
func AsExit(err error) *Exit {
	if e, ok := errors.AsType[*Exit](err); ok {
		return e
	}
	return &Exit{Code: ExitFailed, Reason: err.Error()}
}

// Cause returns a file or network error without the operation and the path or address, which the caller names.
func Cause(err error) error {
	file, isPathError := errors.AsType[*os.PathError](err)
	network, isOpError := errors.AsType[*net.OpError](err)
	switch {
	case isPathError:
		return file.Err
	case isOpError:
		return network.Err
	}
	return err
}
