//go:build unix

package journal

import "syscall"

// Callers returns the IDs of this process's parent and process group. Lines that are typed at one shell share the
// parent, and the commands of one script share the group.
func Callers() []int { return []int{syscall.Getppid(), syscall.Getpgrp()} }
