//go:build linux || freebsd

package job

import "syscall"

// endWithParent lets the system kill the command if this process dies. It needs no shell, and acts before
// the watchdog has started, but does not reach the command's children.
func endWithParent(attr *syscall.SysProcAttr) { attr.Pdeathsig = syscall.SIGKILL }
