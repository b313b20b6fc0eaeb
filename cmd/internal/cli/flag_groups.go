package cli

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// flagGroups annotates a command with the groups of its flags. Each is a line with a title, a colon and the names.
const flagGroups = "flag groups"

// addTemplateFuncs lets help templates call flagsByGroup and flagUsages. cobra has one table for the whole process.
var addTemplateFuncs = sync.OnceFunc(func() {
	cobra.AddTemplateFunc("flagsByGroup", flagsByGroup)
	cobra.AddTemplateFunc("flagUsages", flagUsages)
})

// AddGroup adds commands that the help lists under one title. Groups appear in the order of the calls.
func AddGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, cmd := range commands {
		cmd.GroupID = title
	}
	root.AddCommand(commands...)
}

// GroupFlags lists flags under a title in the command's help. Groups appear in the order of the calls.
func GroupFlags(cmd *cobra.Command, title string, names ...string) {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[flagGroups] += title + ":" + strings.Join(names, " ") + "\n"
}

// flagsByGroup returns the help for a command's own flags. Those without a group come last.
func flagsByGroup(cmd *cobra.Command, width int) string {
	var text strings.Builder
	var shown []string
	addSection := func(title string, has func(name string) bool) {
		set := pflag.NewFlagSet(title, pflag.ContinueOnError)
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if has(f.Name) && !slices.Contains(shown, f.Name) {
				set.AddFlag(f)
				shown = append(shown, f.Name)
			}
		})
		fmt.Fprintf(&text, "%s:\n%s\n", title, flagUsages(set, width))
	}
	lastTitle := "Flags"
	for line := range strings.Lines(cmd.Annotations[flagGroups]) {
		title, names, _ := strings.Cut(line, ":")
		addSection(title, func(name string) bool { return slices.Contains(strings.Fields(names), name) })
		lastTitle = "Other flags"
	}
	addSection(lastTitle, func(string) bool { return true })
	return text.String()
}

// flagUsages returns the help for a set of flags. It leaves out the "[=true|false]" that pflag writes after each switch.
func flagUsages(flags *pflag.FlagSet, width int) string {
	plain := pflag.NewFlagSet(flags.Name(), pflag.ContinueOnError)
	flags.VisitAll(func(f *pflag.Flag) {
		shown := *f
		if f.Value.Type() == "bool" {
			shown.Value = struct{ pflag.Value }{f.Value} // hides the method IsBoolFlag
		}
		plain.AddFlag(&shown)
	})
	return plain.FlagUsagesWrapped(width)
}
