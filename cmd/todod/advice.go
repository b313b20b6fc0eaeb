package main

import (
	"errors"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
)

// folderAdvice returns a replacer that adds the --data and --id of cmd to the advice to reset a node. Without them, the
// advised line would mean another node on a machine that has several.
func folderAdvice(cmd *cobra.Command) *strings.Replacer {
	flags := ""
	for _, name := range []string{"data", "id"} {
		if value := cmd.Flag(name).Value.String(); cmd.Flag(name).Changed && value != "" {
			flags += " --" + name + " " + shellWord(value)
		}
	}
	return strings.NewReplacer("'todod reset'", "'todod reset"+flags+"'")
}

// nodeAdvice returns a replacer that adds the --server or --socket of conn to the advised lines that act on its node.
// The node's --data is unknown here, so the advice leaves the line for reset to the node.
func nodeAdvice(conn *cli.Connection) *strings.Replacer {
	name, value := conn.NodeFlag()
	if name == "" {
		return strings.NewReplacer()
	}

	flag := " --" + name + " " + shellWord(value)
	return strings.NewReplacer(
		"'todod leave' and 'todod reset' here", "'todod leave"+flag+"', then the 'todod reset' that the node logs as it stops",
		"'todod join --non-voter TOKEN' here", "'todod join --non-voter TOKEN"+flag+"'",
		"'todod status' here", "'todod status"+flag+"'",
		"'todod token' here", "'todod token"+flag+"'",
	)
}

// reword returns err with its advice replaced, and with the same exit code. An error without such advice stays as it is.
func reword(err error, advice *strings.Replacer) error {
	if err == nil {
		return nil
	}
	text := advice.Replace(err.Error())
	if text == err.Error() {
		return err
	}
	return &cli.Error{Code: cli.Code(err), Err: errors.New(text)}
}

var shellSpecial = regexp.MustCompile(`[^\pL\pN_./:,+@=-]`)

// shellWord escapes a word for a shell. It uses backslashes, because an advised line stands in quotes.
func shellWord(word string) string { return shellSpecial.ReplaceAllString(word, `\$0`) }
