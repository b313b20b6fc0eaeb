//go:build !linux && !freebsd

package localnode

import "syscall"

// endWithParent does nothing, because this system has no parent-death signal. The child outlives a parent that is killed.
func endWithParent(*syscall.SysProcAttr) {}
