package boltstore

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
)

var (
	// ErrStorage means that the file cannot be read or written.
	ErrStorage = errors.New("the storage of the replica failed")
	// ErrCorrupt means that a row or a page is not as it was written, or that reading it fails with EIO. It is an ErrStorage too.
	ErrCorrupt error = corrupt{}
	// ErrUnknown means that data was written by a newer version of this program.
	ErrUnknown = errors.New("of a newer version")
	// ErrForeign means that the file belongs to another cluster.
	ErrForeign = errors.New("the replica belongs to another cluster")

	// errReplacing aborts rescans and streams when the file is about to be replaced.
	errReplacing = errors.New("another replica is being put in place")
	errInUse     = errors.New("open the replica: another process uses it")
)

// Exhausted reports whether err means that the process or the machine ran out of file descriptors or memory. Such an
// error does not indicate a disk failure.
func Exhausted(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || errors.Is(err, syscall.ENOMEM)
}

type corrupt struct{}

func (corrupt) Error() string        { return "the replica is damaged" }
func (corrupt) Is(target error) bool { return target == ErrStorage }

// storageError is the panic value for a row that cannot be used. Guard turns it into an error.
type storageError struct{ error }

// PanicCorrupt panics with an ErrCorrupt that Guard recovers. The cause is kept as text only, so that the error
// does not match the errors of a damaged or newer log entry.
func PanicCorrupt(cause error) {
	panic(storageError{foundIn{fmt.Errorf("%v: %w", cause, ErrCorrupt), callers()}})
}

// foundIn is an error with the functions that found it. They tell which table has the damaged row.
type foundIn struct {
	error
	functions string
}

func (f foundIn) Unwrap() error   { return f.error }
func (f foundIn) FoundIn() string { return f.functions }

// callers returns the names of the nearest callers of PanicCorrupt.
func callers() string {
	var pcs [12]uintptr
	var names []string
	frames := runtime.CallersFrames(pcs[:runtime.Callers(3, pcs[:])])
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		names = append(names, strings.TrimPrefix(f.Function, "todod/"))
	}
	return strings.Join(names, " < ")
}

// Guard turns the panics of a damaged file into an error. Defer it in every function that reads the file:
//
//	defer boltstore.Guard(&err, debug.SetPanicOnFault(true))
//
// A damaged or truncated file shows as a wrong checksum, as a panic within bolt, or as a fault in mapped memory. Any
// other panic is a bug and is propagated.
func Guard(err *error, faults bool) {
	debug.SetPanicOnFault(faults)
	if p := recover(); p != nil {
		*err = AsError(p)
	}
}

// AsError returns the error for a recovered panic that a damaged file caused. It panics again for any other.
func AsError(p any) error {
	switch p := p.(type) {
	case storageError:
		return p.error
	case interface{ Addr() uintptr }: // the runtime's error for a fault at a non-nil address
		return fmt.Errorf("the file is unreadable, or shorter than it was: %w", ErrCorrupt)
	}
	if inBolt() {
		return fmt.Errorf("a page of the file is wrong: %w", ErrCorrupt)
	}
	panic(p)
}

// inBolt reports whether the panic being recovered began in bolt. Its origin is the first frame below runtime.gopanic
// that is not part of the runtime.
func inBolt() bool {
	var pcs [32]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(1, pcs[:])])
	belowPanic := false
	for {
		frame, more := frames.Next()
		switch {
		case frame.Function == "runtime.gopanic":
			belowPanic = true
		case belowPanic && !strings.HasPrefix(frame.Function, "runtime."):
			return strings.HasPrefix(frame.Function, "go.etcd.io/bbolt")
		}
		if !more {
			return false
		}
	}
}
