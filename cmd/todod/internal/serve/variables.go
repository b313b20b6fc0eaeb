package serve

import (
	"log/slog"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const variablePrefix = "TODOD_"

// warnOfUnknownVariables logs each TODOD_ variable that sets no flag of any command. A misspelled one would pass silently. The log
// gets no value, which may be a secret.
func warnOfUnknownVariables(log *slog.Logger, root *cobra.Command, environment []string) {
	known := map[string]bool{}
	addVariables(known, root)
	for _, variable := range environment {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, variablePrefix) && !known[name] {
			log.Warn("ignoring an unknown variable: compare it with the flags of 'todod serve --help'", "name", name)
		}
	}
}

// addVariables adds the variables for the flags of a command and of its subcommands.
func addVariables(known map[string]bool, cmd *cobra.Command) {
	add := func(f *pflag.Flag) {
		known[variablePrefix+strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))] = true
	}
	cmd.Flags().VisitAll(add)
	cmd.PersistentFlags().VisitAll(add)
	for _, sub := range cmd.Commands() {
		addVariables(known, sub)
	}
}
