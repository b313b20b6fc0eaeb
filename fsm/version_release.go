//go:build !next

package fsm

import "todod/fsm/todo"

// MaxVersion is the highest version of a cluster that this program can belong to.
const MaxVersion = releaseVersion

func todoVersion(cmd *todo.Command) uint8 { return cmd.Since() }
