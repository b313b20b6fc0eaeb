package journal

import "os"

// Callers returns the ID of this process's parent.
func Callers() []int { return []int{os.Getppid()} }
