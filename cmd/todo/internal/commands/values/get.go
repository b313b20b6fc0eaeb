package values

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/terminal"
	"todod/httpapi/api"
)

// GetCommand returns 'todo get', which prints the value of a key, or all values with a prefix.
func GetCommand(a *app.App) *cobra.Command {
	var opt api.ReadOptions
	var prefix string
	cmd := &cobra.Command{
		Use: "get LIST KEY | get LIST --prefix TEXT", Short: "print the value of a key, or all values with a prefix",
		Long: `Prints a value exactly as it was put. At a terminal, it escapes hidden characters and ends the last line.
It writes no binary value to a terminal: redirect that to a file.
With -o json it also prints the etag, for 'todo put --if-match'. A value that is not UTF-8 is in bytes.base64 there.

--prefix prints the keys as they were at one moment. Each has a line, with a tab before the value. That line escapes
line breaks, and only describes a binary or large value. -o json and -o ndjson have the exact values.
'todo import' reads the output of -o json, and 'todo watch --since' goes on from its position.`,
		Example: `  todo get app db/host
  todo get app hosts > hosts
  todo get app --prefix db/
  todo get app --prefix '' -o ndjson   # all keys`,
		ValidArgsFunction: a.ListNames,
	}
	cmd.Flags().StringVar(&prefix, "prefix", "", "all keys that begin with `TEXT`")

	// TODO_PREFIX is ignored, because scripts set it for 'todo lists'.
	hasPrefix := func() bool { return cli.Given(cmd.Flag("prefix")) }
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if hasPrefix() {
			return checkWords(cmd, args, "get LIST --prefix TEXT", 1)
		}
		return checkWords(cmd, args, "get LIST KEY", 2)
	}

	return a.ReadCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		if hasPrefix() {
			return getPrefix(ctx, a, c, cmd, args[0], prefix, opt)
		}
		return getKey(ctx, a, c, cmd, args[0], args[1], opt)
	})
}

// getKey prints the value of one key.
func getKey(
	ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command, list, key string, opt api.ReadOptions,
) error {
	value, meta, err := c.GetValue(ctx, list, key, opt)
	if err != nil {
		return withSharedListAdvice(ctx, a, c, list, err)
	}
	if meta.Note != "" {
		const onlyNotes = "the title of this to-do is not its key, and the value is only its notes"
		terminal.PrintHint(cmd, "todo: %s: 'todo show %s %s' has both",
			onlyNotes, terminal.ShellWord(list), terminal.ShellWord("key:"+key))
	}
	if a.Output == "csv" && !utf8.ValidString(value) {
		terminal.PrintHint(cmd, onlyDescribedInCSV)
	}

	return printValue(a, cmd, key, value, meta, func(w io.Writer) error {
		if cli.Terminal(w) && isBinary(value) {
			return fmt.Errorf("the value is binary and has %s: to save it, add > FILE to the command",
				cli.Count(len(value), "byte", "bytes"))
		}
		if cli.Terminal(w) {
			value = valueForTerminal(value)
		}
		_, err := io.WriteString(w, value)
		return err
	})
}

// isBinary reports whether a value is no text. A text may have control characters, such as those for colours.
func isBinary(value string) bool { return !utf8.ValidString(value) || strings.ContainsRune(value, 0) }

// textOrReturn matches all parts of a value but tabs and bare line feeds.
var textOrReturn = regexp.MustCompile(`\r\n|[^\t\r\n]+|\r`)

// valueForTerminal escapes hidden characters other than tabs and line ends, and adds a missing line feed. A carriage return
// alone is escaped, because it would hide the text before it.
func valueForTerminal(value string) string {
	shown := textOrReturn.ReplaceAllStringFunc(value, func(part string) string {
		if part == "\r\n" {
			return part
		}
		return cli.Safe(part)
	})
	return strings.TrimSuffix(shown, "\n") + "\n"
}
