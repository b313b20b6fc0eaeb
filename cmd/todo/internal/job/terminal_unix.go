//go:build unix

package job

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// terminal is the controlling terminal of this process. Only its foreground process group may read it, and gets Ctrl-C.
type terminal struct {
	fd   int  // -1 if there is no terminal
	lent bool // the command was given the foreground
}

func openTerminal() *terminal {
	fd, err := unix.Open("/dev/tty", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return &terminal{fd: -1}
	}
	return &terminal{fd: fd}
}

// isOurs reports whether this process is in the foreground.
func (t *terminal) isOurs() bool {
	foreground, err := unix.IoctlGetInt(t.fd, unix.TIOCGPGRP)
	return err == nil && foreground == syscall.Getpgrp()
}

// lendTo gives the foreground to a group. It returns false if this process does not have it, as in a background job.
func (t *terminal) lendTo(group processGroup) bool {
	if !t.isOurs() {
		return false
	}
	t.lent = true
	return unix.IoctlSetPointerInt(t.fd, unix.TIOCSPGRP, int(group)) == nil
}

// close takes the foreground back, so that a calling script can read the terminal again.
func (t *terminal) close() {
	if t.lent {
		_ = unix.IoctlSetPointerInt(t.fd, unix.TIOCSPGRP, syscall.Getpgrp()) // it fails if the terminal has hung up
	}
	if t.fd >= 0 {
		unix.Close(t.fd)
	}
}
