//go:build next

package fsm

import (
	"strings"

	"todod/fsm/todo"
)

// With -tags next this file simulates the next release, for tests with two releases in one cluster. That release has one
// more feature: titles that begin with "next:".

// MaxVersion is the highest version of a cluster that this program can belong to.
const MaxVersion = releaseVersion + 1

func todoVersion(cmd *todo.Command) uint8 {
	for i := range cmd.Ops {
		if strings.HasPrefix(cmd.Ops[i].Fields.Title, "next:") {
			return MaxVersion
		}
	}
	return cmd.Since()
}
