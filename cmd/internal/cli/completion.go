package cli

import (
	"fmt"

	"github.com/spf13/cobra"
)

// completionCommand returns the command that prints a program's shell completion script.
func completionCommand(program string) *cobra.Command {
	return &cobra.Command{
		Use: "completion SHELL", Short: "print a completion script for bash, zsh or fish",
		Long: "Prints a completion script for bash, zsh or fish. The one for bash needs the package bash-completion.",
		Example: fmt.Sprintf("  source <(%[1]s completion bash)\n"+
			"  %[1]s completion fish > ~/.config/fish/completions/%[1]s.fish", program),
		ValidArgs: []string{"bash", "zsh", "fish"},
		Args:      cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch root, out := cmd.Root(), cmd.OutOrStdout(); args[0] {
			case "bash":
				return root.GenBashCompletionV2(out, true)
			case "zsh":
				return root.GenZshCompletion(out)
			default:
				return root.GenFishCompletion(out, true)
			}
		},
	}
}
