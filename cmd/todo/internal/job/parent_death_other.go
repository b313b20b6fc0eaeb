//go:build unix && !linux && !freebsd

package job

import "syscall"

// endWithParent does nothing, because this system has no signal for the death of a parent.
func endWithParent(*syscall.SysProcAttr) {}
