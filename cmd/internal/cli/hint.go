package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Hintf formats a hint. Each command for this node in format gets its NodeFlags. The arguments stay as they are, so
// users' text belongs there. A command for another machine stays bare if "there" or "on" follows it, as in
// "'todod token' on a member".
func Hintf(cmd *cobra.Command, format string, args ...any) string {
	withFlags := extendCommands(format, func(c advisedCommand) string {
		return strings.ReplaceAll(NodeFlags(cmd, c.line), "%", "%%")
	})
	return fmt.Sprintf(withFlags, args...)
}

// Hint is Hintf for a finished text, which must hold no text of users.
func Hint(cmd *cobra.Command, text string) string {
	return extendCommands(text, func(c advisedCommand) string { return NodeFlags(cmd, c.line) })
}

// CloseAdvice makes the quoted commands that a message suggests reach the node of cmd. It appends a sentence such as "For
// this node, add --server n2:5454 to 'todod status'." The text itself stays, because it may quote a user's words.
func CloseAdvice(cmd *cobra.Command, text string) string {
	var additions []string
	text = extendCommands(text, func(c advisedCommand) string {
		// A command for a member of the cluster that this node is to join must not be pointed at this node.
		if !c.quoted || c.isForAMember(cmd) {
			return ""
		}
		flags := NodeFlags(cmd, c.line)
		// The exception is a step of moving a node between clusters, which must be right when it is copied alone.
		if flags != "" && c.takesFlagsInPlace(cmd) {
			return flags
		}
		if c.needsUnknownFolder(cmd) { // the command works on the node's folder, but only its address is known
			flags = " its --data and --id"
		}
		addition := flags + " to '" + c.line + "'"
		if flags != "" && !slices.Contains(additions, addition) {
			additions = append(additions, addition)
		}
		return ""
	})

	if len(additions) == 0 {
		return text
	}
	return strings.TrimSuffix(text, ".") + ". For this node, add" + strings.Join(additions, ", and") + "."
}

// advisedCommand is a command line in a message.
type advisedCommand struct {
	line   string // such as "sudo todod remove n3"
	quoted bool
	after  string // the rest of the message
}

var (
	// commandInText matches a command in single quotes, or one between a colon and the end of the line. It also matches
	// text in double quotes, so that commands in a user's words are skipped.
	commandInText = regexp.MustCompile(`"(?:\\.|[^"\\\n])*"` +
		`|'((?:sudo )?todod? [a-z](?:\\.|[^'\\\n])*)'` +
		`|: ((?:sudo )?todod? [a-z][^'\n]*)(?m:$)`)
	// completeLine matches a line that needs no node, or names one.
	completeLine = regexp.MustCompile(` --(help|server|socket|data|id)\b`)
	// saysHere and saysElsewhere match the words after a command that say where it runs.
	saysHere      = regexp.MustCompile(`^ (here|on this)\b`)
	saysElsewhere = regexp.MustCompile(`^( again| without arguments)? (there|on)\b`)
)

// extendCommands finds the suggested commands in a message, as in "see 'todod status'", and appends suffix's result to
// each. It skips commands that are for another machine, name their node already, or ask for help.
func extendCommands(text string, suffix func(advisedCommand) string) string {
	var out strings.Builder
	copied := 0
	for _, match := range commandInText.FindAllStringSubmatchIndex(text, -1) {
		// Group 1, match[2:4], is a command in single quotes. Group 2, match[4:6], is one after a colon.
		start, end := max(match[2], match[4]), max(match[3], match[5]) // a group that did not match has -1
		if start < 0 {                                                 // the match is a user's text in double quotes
			continue
		}
		c := advisedCommand{line: text[start:end], quoted: match[2] >= 0, after: text[match[1]:]}
		if c.isForAnotherMachine() || completeLine.MatchString(c.line) {
			continue
		}
		out.WriteString(text[copied:end] + suffix(c))
		copied = end
	}
	return out.String() + text[copied:]
}

func (c advisedCommand) isForAnotherMachine() bool {
	return saysElsewhere.MatchString(c.after) && !saysHere.MatchString(c.after)
}

// runs reports whether the line runs one of these commands.
func (c advisedCommand) runs(names ...string) bool {
	_, name := commandOf(c.line)
	return slices.Contains(names, name)
}

// isForAMember reports whether the line asks the cluster that this node is to join. That cluster words its refusals
// from its own side, so they may not name the machine.
func (c advisedCommand) isForAMember(cmd *cobra.Command) bool {
	return actsOutsideCluster(cmd) && c.runs("token", "status", "remove") && !saysHere.MatchString(c.after)
}

// takesFlagsInPlace reports whether the line is a step of moving a node between clusters. Such a line must be right
// when it is copied alone, and its message quotes no users.
func (c advisedCommand) takesFlagsInPlace(cmd *cobra.Command) bool {
	return actsOutsideCluster(cmd) && c.runs("reset", "leave", "token", "status")
}

// needsUnknownFolder reports whether the line changes the folder of a node that the user has named by its address.
func (c advisedCommand) needsUnknownFolder(cmd *cobra.Command) bool {
	namedByAddress := isRepeated(cmd, "server") || isRepeated(cmd, "socket")
	return namedByAddress && cmd.Flag("data") == nil && c.runs("reset", "recover")
}
