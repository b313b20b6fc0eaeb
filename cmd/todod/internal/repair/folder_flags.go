// Package repair has the commands recover, reset and verify, which work on the files of a stopped node.
package repair

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"todod/cmd/todod/internal/operator"
	"todod/server/datadir"
)

// addFolderFlags adds the flags that name the folder of a stopped node. Pass data to findData.
func addFolderFlags(cmd *cobra.Command, data, id *string) {
	cmd.Flags().StringVar(data, "data", "", "the node's files are in `DIR`/ID (default ./data, or "+operator.PackageData+" if only that has a node)")
	cmd.Flags().StringVar(id, "id", "", "the node's `NAME` (default the only node in --data)")
}

// findData returns the value of --data. Its default is ./data, unless that has no node and the service's folder exists.
func findData(given, service string) string {
	if given != "" {
		return given
	}
	nodes, _ := filepath.Glob("data/*/" + datadir.LockFile) // the pattern is valid
	copies, _ := filepath.Glob("data/*/" + datadir.StateFile)
	if _, err := os.Lstat(service); err == nil && len(nodes)+len(copies) == 0 {
		return service
	}
	return "./data"
}
