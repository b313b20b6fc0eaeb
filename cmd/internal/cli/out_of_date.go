package cli

import (
	"fmt"
	"io"
)

// WarnOutOfDate says that a backup or an export comes from a node that yields to a newer cluster. file names which of the two.
func WarnOutOfDate(w io.Writer, file string) {
	fmt.Fprintf(w, "warning: this node's copy of the data is out of date, so the %[1]s may lack newer writes. "+
		"For a current %[1]s, name another node with --server.\n", file)
}
