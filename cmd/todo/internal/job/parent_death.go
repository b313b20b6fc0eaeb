//go:build linux || freebsd

package job

import "syscall"

// endWithParent lets the system kill the command if this process dies. The command's children are not killed.
func endWithParent(attr *syscall.SysProcAttr) { attr.Pdeathsig = syscall.SIGKILL }
