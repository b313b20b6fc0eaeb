package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// typedValues annotates a flag that takes one value with all values that the command line gives it.
const typedValues = "typed values"

// recordTypedValues parses a valid command line again, because a flag that takes one value keeps only the last.
func recordTypedValues(cmd *cobra.Command, args []string) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.AddFlagSet(cmd.Flags())
	flags.Usage = func() {}
	_ = flags.ParseAll(args, func(f *pflag.Flag, value string) error {
		if _, accumulates := f.Value.(pflag.SliceValue); accumulates {
			return nil
		}
		return flags.SetAnnotation(f.Name, typedValues, append(f.Annotations[typedValues], value))
	})
}

// LostValues returns the values of a flag that a different, later value has replaced. An empty value is no loss.
func LostValues(f *pflag.Flag) []string {
	typed := f.Annotations[typedValues]
	return slices.DeleteFunc(slices.Clone(typed), func(value string) bool {
		return value == "" || value == typed[len(typed)-1]
	})
}

// RepeatedFlags returns the names of the flags that have LostValues.
func RepeatedFlags(cmd *cobra.Command) (names []string) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if len(LostValues(f)) > 0 {
			names = append(names, f.Name)
		}
	})
	return names
}

// contentFlags seem to add up when they are repeated, so a replaced value is a lost tag or note.
var contentFlags = []string{"tag", "notes", "add-note"}

// RemarkRepeated prints a remark for each of the RepeatedFlags. It prints no value, which could be a secret.
// Only the contentFlags get one without a terminal: a script may override its wrapper, and cron would mail the remark.
func RemarkRepeated(cmd *cobra.Command) {
	for _, name := range RepeatedFlags(cmd) {
		if Terminal(cmd.ErrOrStderr()) || slices.Contains(contentFlags, name) {
			remark(cmd, "--"+name+" is given more than once, and only its last value counts")
		}
	}
}

// RemarkUnused prints a remark for each of these flags that is on the command line. reason follows "because".
// An empty --list names no list, and gets its remark only at a terminal.
func RemarkUnused(cmd *cobra.Command, reason string, names ...string) {
	for _, name := range names {
		if !Typed(cmd, name) {
			continue
		}
		isEmptyList := name == "list" && cmd.Flag(name).Value.String() == ""
		if !isEmptyList || Terminal(cmd.ErrOrStderr()) {
			remark(cmd, "--"+name+" has no effect, because "+reason)
		}
	}
}

// Typed reports whether a command has a flag of this name, and the command line sets it.
func Typed(cmd *cobra.Command, name string) bool {
	f := cmd.Flag(name)
	return f != nil && Given(f)
}

func remark(cmd *cobra.Command, text string) {
	fmt.Fprintf(cmd.ErrOrStderr(), "%s: %s\n", cmd.Root().Name(), Safe(text))
}
