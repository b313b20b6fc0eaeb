package cli

import (
	"os"
	"slices"

	"github.com/spf13/cobra"
)

// unitFiles are where the package and an installation from source put the service unit.
var unitFiles = []string{"/usr/lib/systemd/system/todod.service", "/lib/systemd/system/todod.service", "/etc/systemd/system/todod.service"}

// meantForService reports whether an admin command names no node, on a machine that has the service.
func meantForService(cmd *cobra.Command) bool {
	socket, servers := cmd.Flag("socket"), cmd.Flag("server")
	if socket == nil || servers == nil || socket.Changed || servers.Changed {
		return false
	}
	return slices.ContainsFunc(unitFiles, func(path string) bool {
		_, err := os.Stat(path)
		return err == nil
	})
}
