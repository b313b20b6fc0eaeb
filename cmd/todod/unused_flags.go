package main

import (
	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
)

// remarkUnusedFlags runs before each command, and names the flags that are repeated, overruled or empty.
func remarkUnusedFlags(cmd *cobra.Command, _ []string) error {
	if cmd.Flag("log-format") != nil { // a node's standard error is its log, so package serve warns there
		return nil
	}

	cli.RemarkRepeated(cmd)
	if cli.Typed(cmd, "socket") && !isTypedEmpty(cmd, "socket") {
		cli.RemarkUnused(cmd, "--socket names the node", "server")
	}
	for _, name := range []string{"data", "id", "replace"} {
		if isTypedEmpty(cmd, name) {
			cli.RemarkUnused(cmd, "it is empty", name)
		}
	}
	return nil
}

// isTypedEmpty reports whether the command line has a flag with an empty value, as from a script's unset variable.
func isTypedEmpty(cmd *cobra.Command, name string) bool {
	return cli.Typed(cmd, name) && cmd.Flag(name).Value.String() == ""
}
